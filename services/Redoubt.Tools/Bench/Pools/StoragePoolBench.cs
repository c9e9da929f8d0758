using System.Diagnostics;
using Redoubt.Local.Children;
using Redoubt.Local.Clusters;
using Redoubt.Local.Pools;
using Redoubt.Processes;
using Redoubt.Tools.Bench.Gateway;
using Redoubt.Tools.Bench.Usage;

namespace Redoubt.Tools.Bench.Pools;

/// <summary>Measures databases of three copies in a pool of three nodes, against dedicated storage and stock servers.</summary>
internal sealed class StoragePoolBench(BenchRun run) : Measurement(run)
{
    private const int Copies = 3;
    private const int Rounds = 3, Clients = 8, Scale = 8, Awake = 5, CopyBytes = 16 << 20;
    private const string Dedicated = "dedicated storage";

    private static readonly NumberOption Databases = new("--databases", "Number of databases that sleep.", 100, Most: 300);

    private readonly PoolPaths _pool = PoolPaths.Of($"bench-{Environment.ProcessId}", null);
    private readonly List<BenchCluster> _clusters = [];

    public static Benchmark Declaration => new("storage-pool", run => new StoragePoolBench(run).RunAsync())
    {
        Summary = "Measure sleeping databases in a pool against stock servers, and wakes and commits against dedicated storage.",
        Example = "--databases 20",
        Options = [Databases, NumberOption.Seconds(15)],
        HasOwnLayouts = true,
        Copies = Copies,
    };

    public async Task RunAsync()
    {
        if (Options.WithoutTls)
        {
            throw CliException.Usage("A storage pool needs TLS", "leave --tls off out.");
        }

        int databases = Value(Databases);
        var lifecycle = new PoolLife(_pool, Cancellation);
        await lifecycle.PrepareAsync("bench", Copies, overcommit: null);
        using var stop = new CancellationTokenSource();
        var supervising = new PoolSupervisor(_pool).RunAsync(stop.Token);
        try
        {
            var nodes = (await lifecycle.AwaitNodesAsync()).Processes;
            await CreateSleepersAsync(databases);
            await new SleepingCost(Run).MeasureAsync(nodes, databases);
            Report.Notes.Add($"Copies that were not parked at the end of the sleep: {await CountUnparkedAsync()}.");
            await CompareAsync(nodes);
            Report.Notes.Add("A sleeping local cluster also has a supervisor, a gateway and an agent, which are not counted.");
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
        var own = Options with { StoragePool = pool, History = new() { Window = "1d" } };
        _clusters.Add(await StartRedoubtAsync(own, hasGateway: true, suffix: $"-{_clusters.Count}"));
        await ExecuteAsync(_clusters[^1], "CREATE TABLE first AS SELECT 1 AS n");
        return _clusters[^1];
    }

    private async Task CreateSleepersAsync(int databases)
    {
        Say($"creating {databases} databases");
        List<double> seconds = [];
        while (seconds.Count < databases)
        {
            seconds.Add(await SecondsAsync(() => StartAsync(_pool.Folder)));
            var supervisor = _clusters[^1].Supervisor;
            _ = await supervisor.Host.SleepAsync();
            _ = await Task.WhenAll(supervisor.Drills.RunAsync("stop", "primary", 0), supervisor.Drills.RunAsync("stop", "gateway", 0));
        }

        Report.Add("a new database, to its first commit", "s", Median(seconds));
    }

    private async Task<int> CountUnparkedAsync(Guid? volume = null) => (await PoolStatus.ReadAsync(_pool, Cancellation)).Tenants
        .Count(copy => !copy.Parked && (volume is null || copy.Volume == $"{volume}"));

    private async Task CompareAsync(IReadOnlyList<ClusterStatus.Member> nodes)
    {
        Say("wakes and commits");
        var sides = new Sides(await StartAsync(_pool.Folder), await StartAsync(null));
        await CompareWakesAsync("a wake, to its first answer", sides);
        await CompareCommitsAsync(sides, new Sides(await StartAsync(_pool.Folder), await StartAsync(null)));
        await MeasureAwakeAsync(nodes);

        // The pool's supervisor would restart a node that is only killed. An empty node.json keeps the node from starting.
        await File.WriteAllTextAsync(Path.Combine(nodes[0].DataDir, "node.json"), "", Cancellation);
        ProcessTree.Kill(nodes[0].Pid!.Value);
        _ = await sides.Dedicated.Supervisor.Drills.RunAsync("stop", "storage-0", 0);
        await CompareWakesAsync("a wake with a node down", sides);
    }

    private async Task CompareWakesAsync(string name, Sides sides)
    {
        List<int> unparked = [];
        await AddAsync(name, "s", sides, async cluster =>
        {
            _ = await cluster.Supervisor.Host.SleepAsync();
            await Task.Delay(TimeSpan.FromSeconds(Options.Seconds), Cancellation);
            unparked.AddRange(cluster == sides.Pooled ? [await CountUnparkedAsync(cluster.Volume)] : []);
            string gateway = GatewayBench.ConnectionString(GatewayBench.PortOf(cluster));
            return await SecondsAsync(() => QueryAsync<int>(gateway, "SELECT n FROM first"));
        });
        Report.Notes.Add($"Its own copies that were not parked before {name}: {string.Join(", ", unparked)}.");
    }

    private async Task CompareCommitsAsync(Sides sides, Sides neighbours)
    {
        await new PgBench(sides.Pooled.ConnectionString).InitializeAsync(Scale, Cancellation);
        await new PgBench(sides.Dedicated.ConnectionString).InitializeAsync(Scale, Cancellation);
        await AddAsync($"pgbench, {Clients} clients", "tps", sides, async cluster =>
        {
            await sides.SettleAsync(Cancellation);
            return await CommitAsync(cluster);
        });

        List<double> pooled = [], dedicated = [];
        await AddAsync("pgbench beside a neighbour's COPY", "tps", sides, async cluster =>
        {
            await Task.WhenAll(sides.SettleAsync(Cancellation), neighbours.SettleAsync(Cancellation));
            var (neighbour, rates) = cluster == sides.Pooled ? (neighbours.Pooled, pooled) : (neighbours.Dedicated, dedicated);
            var commits = CommitAsync(cluster);
            rates.Add(await CopyAsync(neighbour, until: commits));
            return await commits;
        });
        Report.Add("that COPY", "MB/s", pooled.Zip(dedicated), Dedicated);
    }

    private async Task<double> CommitAsync(BenchCluster cluster) =>
        (await new PgBench(cluster.ConnectionString).TransactionsAsync(Clients, Options.Seconds, Cancellation)).Tps;

    /// <returns>MB a second.</returns>
    private async Task<double> CopyAsync(BenchCluster cluster, Task until)
    {
        await ExecuteAsync(cluster, $"DROP TABLE IF EXISTS load; {CopyRows.Table}");
        long bytes = 0;
        var clock = Stopwatch.StartNew();
        do
        {
            await CopyRows.SendAsync(cluster.ConnectionString, CopyBytes, Cancellation);
            bytes += CopyBytes;
        }
        while (!until.IsCompleted);
        return bytes / 1e6 / clock.Elapsed.TotalSeconds;
    }

    private async Task MeasureAwakeAsync(IReadOnlyList<ClusterStatus.Member> nodes)
    {
        List<BenchCluster> awake = [];
        while (awake.Count < Awake)
        {
            awake.Add(await StartAsync(_pool.Folder));
            await new PgBench(awake[^1].ConnectionString).InitializeAsync(1, Cancellation);
        }

        _ = await Task.WhenAll(awake.Select(CommitAsync));
        Report.Add($"pgbench on {Awake} more: memory of the largest node", "MiB", nodes.Max(n => ProcFile.MemoryMiB(n.Pid, "VmRSS")));
        _ = await Task.WhenAll(awake.Select(cluster => cluster.Supervisor.Host.SleepAsync()));
    }

    private async Task AddAsync(string name, string unit, Sides sides, Func<BenchCluster, Task<double>> measure)
    {
        var rounds = await Turns.AlternateAsync(Rounds, () => measure(sides.Pooled), () => measure(sides.Dedicated));
        Report.Add(name, unit, rounds, Dedicated);
    }

    private sealed record Sides(BenchCluster Pooled, BenchCluster Dedicated)
    {
        public Task SettleAsync(CancellationToken cancellation) =>
            Task.WhenAll(Pooled.SettleAsync(cancellation), Dedicated.SettleAsync(cancellation));
    }
}
