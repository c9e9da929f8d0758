using Redoubt.Local.Children;
using Redoubt.Local.Clusters;
using Redoubt.Local.Pools;
using Redoubt.Tools.Bench.Gateway;
using Redoubt.Tools.Bench.Sizes;

namespace Redoubt.Tools.Bench.Pools;

/// <summary>Databases of three copies in a pool of three nodes, beside dedicated storage and stock servers.</summary>
internal sealed class StoragePoolBench(BenchOptions options, CancellationToken cancellation)
{
    public const int Copies = 3;
    private const int Rounds = 3, Clients = 8, Scale = 8;
    private const string Dedicated = "dedicated storage";

    private readonly BenchReport _report = new("storage-pool");
    private readonly PoolPaths _pool = PoolPaths.Of($"bench-{Environment.ProcessId}", null);
    private readonly List<BenchCluster> _clusters = [];

    /// <param name="databases">So many sleep.</param>
    public async Task<BenchReport> RunAsync(int databases)
    {
        var life = new PoolLife(_pool, cancellation);
        await life.PrepareAsync("bench", Copies, overcommit: null);
        using var stop = new CancellationTokenSource();
        var supervising = new PoolSupervisor(_pool).RunAsync(stop.Token);
        try
        {
            var nodes = (await life.AwaitNodesAsync()).Processes;
            await CreateSleepersAsync(databases);
            await new SleepingCost(options, _report, cancellation).MeasureAsync(nodes, databases);
            _report.Notes.Add($"Copies that were not parked at the end of the sleep: {await CountUnparkedAsync()}.");
            await CompareAsync(await StartAsync(_pool.Folder), await StartAsync(null));
            _report.Notes.Add("A sleeping local cluster also has a supervisor, a gateway and an agent, which are not counted.");
            return _report;
        }
        finally
        {
            await Task.WhenAll(_clusters.Select(cluster => cluster.DisposeAsync().AsTask()));
            await stop.CancelAsync();
            await supervising;
            _ = Folders.Delete(_pool.Folder);
        }
    }

    private async Task<BenchCluster> StartAsync(string? pool)
    {
        var own = options with { StoragePool = pool, History = new LocalHistorySpec(TimeSpan.MillisecondsPerDay) };
        _clusters.Add(await BenchCluster.StartAsync(own, cancellation, hasGateway: true, suffix: $"-{_clusters.Count}"));
        await BenchSql.ExecuteAsync(_clusters[^1].ConnectionString, "CREATE TABLE first AS SELECT 1 AS n", cancellation);
        return _clusters[^1];
    }

    private async Task CreateSleepersAsync(int databases)
    {
        options.Say($"creating {databases} databases");
        List<double?> seconds = [];
        while (seconds.Count < databases)
        {
            seconds.Add(await SizeBench.SecondsAsync(() => StartAsync(_pool.Folder)));
            var supervisor = _clusters[^1].Supervisor;
            _ = await supervisor.SleepAsync();
            _ = await Task.WhenAll(supervisor.DrillAsync("stop", "primary", 0), supervisor.DrillAsync("stop", "gateway", 0));
        }

        _report.Add("a new database, to its first commit", "s", BenchReport.Median(seconds)!.Value);
    }

    private async Task<int> CountUnparkedAsync() => (await PoolStatus.ReadAsync(_pool, cancellation)).Tenants.Count(copy => !copy.Parked);

    private async Task CompareAsync(BenchCluster pooled, BenchCluster dedicated)
    {
        options.Say("wakes and commits");
        List<int> unparked = [];
        await AddAsync("a wake, to its first answer", "s", async cluster =>
        {
            _ = await cluster.Supervisor.SleepAsync();
            await Task.Delay(TimeSpan.FromSeconds(options.Seconds), cancellation);
            unparked.AddRange(cluster == pooled ? [await CountUnparkedAsync()] : []);
            string gateway = GatewayBench.ConnectionString(GatewayBench.PortOf(cluster));
            return await SizeBench.SecondsAsync(() => BenchSql.QueryAsync<int>(gateway, "SELECT n FROM first", cancellation));
        });
        _report.Notes.Add($"The same before each wake: {string.Join(", ", unparked)}.");
        await new PgBench(pooled.ConnectionString).InitializeAsync(Scale, cancellation);
        await new PgBench(dedicated.ConnectionString).InitializeAsync(Scale, cancellation);
        await AddAsync($"pgbench, {Clients} clients", "tps", async cluster =>
        {
            await Task.WhenAll(pooled.SettleAsync(cancellation), dedicated.SettleAsync(cancellation));
            return (await new PgBench(cluster.ConnectionString).TransactionsAsync(Clients, options.Seconds, cancellation)).Tps;
        });

        async Task AddAsync(string name, string unit, Func<BenchCluster, Task<double>> measure)
        {
            List<(double, double)> rounds = [];
            while (rounds.Count < Rounds)
            {
                rounds.Add(await (options with { Round = rounds.Count }).InTurnAsync(() => measure(pooled), () => measure(dedicated)));
            }

            _report.Add(name, unit, rounds, Dedicated);
        }
    }
}
