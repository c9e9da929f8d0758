using Npgsql;

namespace Redoubt.Tools.Bench.Gateway;

/// <summary>Times a client's first answer from a sleeping database, against a stock server's start.</summary>
internal sealed class WakeBench(BenchRun run, BenchCluster cluster, int wakes, int slowRounds) : Measurement(run)
{
    /// <summary>Creates the table that the clients read.</summary>
    public const string Table = "CREATE TABLE notes AS SELECT i, md5(i::text) AS body FROM generate_series(1, 1000) i; "
        + "ALTER TABLE notes ADD PRIMARY KEY (i); ANALYZE notes";

    private const string Query = "SELECT body FROM notes WHERE i = 500";

    private readonly string _gateway = GatewayBench.ConnectionString(GatewayBench.PortOf(cluster));

    public async Task RunAsync()
    {
        await using var stock = await StartStockAsync();
        await ExecuteAsync(stock, Table);
        await using var session = new NpgsqlConnection(_gateway);
        await session.OpenAsync(Cancellation);
        await using var statement = new NpgsqlCommand(Query, session);
        await statement.PrepareAsync(Cancellation);

        Say($"wake: {wakes} rounds of a new connection, a kept session, and a stock server's start");
        List<double> fresh = [], kept = [], started = [], replaced = [];
        for (int round = 0; round < wakes; round++)
        {
            await cluster.Supervisor.Host.SleepAsync();
            fresh.Add(await TimeAsync(() => ExecuteAsync(_gateway, Query)));
            await cluster.Supervisor.Host.SleepAsync();
            kept.Add(await TimeAsync(() => statement.ExecuteScalarAsync(Cancellation)));
            await stock.Primary.StopAsync(fast: true, Cancellation);
            started.Add(await TimeAsync(async () =>
            {
                await stock.StartPrimaryAsync(Cancellation, waitForConnections: false);
                await UntilDoneAsync(stock, Query, TimeSpan.FromMinutes(1));
            }));
        }

        Say($"wake: {slowRounds} rounds without the agent and its directory");
        for (int round = 0; round < slowRounds; round++)
        {
            await cluster.Supervisor.Host.SleepAsync();
            await cluster.Supervisor.Drills.RunAsync("stop", "compute", 0);
            await cluster.WipeAsync("compute");
            replaced.Add(await TimeAsync(() => Task.WhenAll(
                ExecuteAsync(_gateway, Query), cluster.Supervisor.Drills.RunAsync("start", "compute", 0))));
        }

        string peer = $"start of stock {Options.Postgres}";
        GatewayBench.AddTimes(Report, "wake to first answer, new connection", fresh, started, peer);
        GatewayBench.AddTimes(Report, "wake to first answer, kept session", kept, started, peer);
        GatewayBench.AddTimes(Report, "first answer with a new agent and an empty directory", replaced, started, peer);
        Report.Notes.Add("A new agent with an empty directory stands in for a deleted pod. Kubernetes adds the time to start the pod.");
    }

    private static async Task<double> TimeAsync(Func<Task> work) => 1000 * await SecondsAsync(work);
}
