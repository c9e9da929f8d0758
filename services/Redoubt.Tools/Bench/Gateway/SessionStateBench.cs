using System.Diagnostics;
using Npgsql;

namespace Redoubt.Tools.Bench.Gateway;

/// <summary>Measures the cost of handing a pooled backend from session to session, when they have much or different state.</summary>
internal sealed class SessionStateBench(BenchRun run, BenchCluster cluster) : Measurement(run)
{
    private const int Texts = 1500;
    private const int Many = 1000;
    private const int Few = 10;
    private const int ClientsInTurn = 8;
    private const int Tenants = 200;
    private const int Backends = 20;

    private static readonly string Schema = $"""
        DO $$ BEGIN FOR n IN 0..{Tenants - 1} LOOP
          EXECUTE format('CREATE SCHEMA tenant%s CREATE TABLE account (id int PRIMARY KEY, amount numeric(10, 2))', n);
          EXECUTE format('INSERT INTO tenant%s.account SELECT generate_series(1, 100), %s', n, n);
        END LOOP; END $$;
        SET search_path = tenant0;
        CREATE FUNCTION public.balance(wanted int) RETURNS numeric STABLE LANGUAGE plpgsql
          AS 'DECLARE v account.amount%TYPE; BEGIN SELECT amount INTO v FROM account WHERE id = wanted; RETURN v; END';
        RESET search_path
        """;

    private readonly List<NpgsqlConnection> _clients = [];

    public async Task RunAsync()
    {
        await ExecuteAsync(cluster, Schema);
        var plain = cluster.Supervisor.Host.Spec;
        try
        {
            await cluster.Supervisor.Host.SetGatewayAsync(plain.WithOption("gateway.pool.size", 1));
            await CompareStatementsAsync();
            await cluster.Supervisor.Host.SetGatewayAsync(plain.WithOption("gateway.pool.size", Backends));
            await CompareTenantsAsync();
        }
        finally
        {
            _clients.ForEach(client => client.Dispose());
        }

        await cluster.Supervisor.Host.SetGatewayAsync(plain);
    }

    private async Task<NpgsqlCommand> PrepareAsync(NpgsqlConnection client, string sql)
    {
        var command = new NpgsqlCommand(sql, client) { Parameters = { new NpgsqlParameter<int> { TypedValue = 1 } } };
        await command.PrepareAsync(Cancellation);
        return command;
    }

    private async Task<double> MedianMsAsync(List<NpgsqlCommand[]> clients)
    {
        List<double> times = [];
        for (var clock = Stopwatch.StartNew(); clock.Elapsed.TotalSeconds < 1;)
        {
            var statements = clients[times.Count % clients.Count];
            long began = Stopwatch.GetTimestamp();
            await statements[Random.Shared.Next(statements.Length)].ExecuteScalarAsync(Cancellation);
            times.Add(Stopwatch.GetElapsedTime(began).TotalMilliseconds);
        }

        return LatencyFigures.Of(times).MedianMs;
    }

    private async Task<double> RateAsync(NpgsqlCommand[] clients)
    {
        int done = 0;
        var clock = Stopwatch.StartNew();
        await Task.WhenAll(clients.Select(async statement =>
        {
            while (clock.Elapsed.TotalSeconds < 1)
            {
                await statement.ExecuteScalarAsync(Cancellation);
                Interlocked.Increment(ref done);
            }
        }));
        return done / clock.Elapsed.TotalSeconds;
    }

    private async Task CompareStatementsAsync()
    {
        Say("state: preparing statements");
        List<NpgsqlCommand[]> many = [], few = [];
        for (int i = 0; i < 2 * ClientsInTurn; i++)
        {
            var client = await OpenAsync(tenant: 0);
            List<NpgsqlCommand> statements = [];
            foreach (int text in Enumerable.Range(0, Texts).Shuffle().Take(i < ClientsInTurn ? Many : Few))
            {
                statements.Add(await PrepareAsync(client, $"SELECT amount AS c{text} FROM account WHERE id = $1"));
            }

            (i < ClientsInTurn ? many : few).Add([.. statements]);
        }

        var rounds = await AlternateAsync(() => MedianMsAsync(many), () => MedianMsAsync(few));
        Report.Add($"read with {Many} prepared statements, p50", "ms", rounds, $"the same with {Few}");
    }

    private async Task CompareTenantsAsync()
    {
        Say("state: opening the tenants' clients");
        List<NpgsqlConnection> clients = [];
        while (clients.Count < 2 * Tenants)
        {
            clients.Add(await OpenAsync(clients.Count < Tenants ? clients.Count : 0));
        }

        foreach (var (name, sql) in new[] { ("read", "SELECT amount FROM account WHERE id = $1"), ("PL/pgSQL call", "SELECT balance($1)") })
        {
            var all = await Task.WhenAll(clients.Select(client => PrepareAsync(client, sql)));
            var rounds = await AlternateAsync(() => RateAsync(all[..Tenants]), () => RateAsync(all[Tenants..]));
            Report.Add($"{Tenants} tenants on {Backends} backends, {name}", "tps", rounds, "the same with one schema");
        }
    }

    // Runs a round for each of --seconds, after one round of warm-up whose result is dropped.
    private async Task<List<(double, double)>> AlternateAsync(Func<Task<double>> own, Func<Task<double>> baseline) =>
        (await Turns.AlternateAsync(1 + Options.Seconds, own, baseline))[1..];

    private async Task<NpgsqlConnection> OpenAsync(int tenant)
    {
        var client = new NpgsqlConnection(
            $"{GatewayBench.ConnectionString(GatewayBench.PortOf(cluster))};Pooling=false;Search Path=tenant{tenant},public");
        _clients.Add(client);
        await client.OpenAsync(Cancellation);
        return client;
    }
}
