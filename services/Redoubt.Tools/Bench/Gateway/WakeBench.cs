using System.Diagnostics;
using Npgsql;

namespace Redoubt.Tools.Bench.Gateway;

/// <summary>The time from a client's request to its first answer while the database sleeps, against a stock server's start.</summary>
internal sealed class WakeBench(BenchCluster cluster, BenchOptions options, GatewayBenchOptions own)
{
    /// <summary>Creates what the clients read.</summary>
    public const string Table = "CREATE TABLE notes AS SELECT i, md5(i::text) AS body FROM generate_series(1, 1000) i; "
        + "ALTER TABLE notes ADD PRIMARY KEY (i); ANALYZE notes";

    private const string Query = "SELECT body FROM notes WHERE i = 500";

    private readonly string _gateway = GatewayBench.ConnectionString(GatewayBench.PortOf(cluster));

    public async Task RunAsync(BenchReport report, CancellationToken cancellation)
    {
        await using var stock = await StockCluster.StartAsync(options, cancellation);
        await BenchSql.ExecuteAsync(stock.ConnectionString, Table, cancellation);
        await using var session = new NpgsqlConnection(_gateway);
        await session.OpenAsync(cancellation);
        await using var statement = new NpgsqlCommand(Query, session);
        await statement.PrepareAsync(cancellation);

        options.Say($"wake: {own.Wakes} rounds of a new connection, a kept session, and a stock server's start");
        List<double> fresh = [], kept = [], started = [], replaced = [];
        for (int round = 0; round < own.Wakes; round++)
        {
            await cluster.Supervisor.SleepAsync();
            fresh.Add(await TimeAsync(() => BenchSql.ExecuteAsync(_gateway, Query, cancellation)));
            await cluster.Supervisor.SleepAsync();
            kept.Add(await TimeAsync(() => statement.ExecuteScalarAsync(cancellation)));
            await stock.Primary.StopAsync(fast: true, cancellation);
            started.Add(await TimeAsync(async () =>
            {
                await stock.StartPrimaryAsync(cancellation, waitForConnections: false);
                await BenchSql.UntilDoneAsync(stock.ConnectionString, Query, TimeSpan.FromMinutes(1), cancellation);
            }));
        }

        options.Say($"wake: {own.SlowRounds} rounds without the agent and its directory");
        for (int round = 0; round < own.SlowRounds; round++)
        {
            await cluster.Supervisor.SleepAsync();
            await cluster.Supervisor.DrillAsync("stop", "compute", 0);
            await cluster.WipeAsync("compute");
            replaced.Add(await TimeAsync(() => Task.WhenAll(
                BenchSql.ExecuteAsync(_gateway, Query, cancellation), cluster.Supervisor.DrillAsync("start", "compute", 0))));
        }

        string peer = $"start of stock {options.Postgres}";
        GatewayBench.AddTimes(report, "wake to first answer, new connection", fresh, started, peer);
        GatewayBench.AddTimes(report, "wake to first answer, kept session", kept, started, peer);
        GatewayBench.AddTimes(report, "first answer with a new agent and an empty directory", replaced, started, peer);
        report.Notes.Add("A new agent with an empty directory stands in for a deleted pod. Kubernetes adds the time to start the pod.");
    }

    private static async Task<double> TimeAsync(Func<Task> work)
    {
        long began = Stopwatch.GetTimestamp();
        await work();
        return Stopwatch.GetElapsedTime(began).TotalMilliseconds;
    }
}
