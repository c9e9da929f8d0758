using Npgsql;
using Redoubt.Local.Clusters;

namespace Redoubt.Tools.Bench.Gateway;

/// <summary>What the gateway and sleep cost, against stock PostgreSQL, PgBouncer, and a client without the gateway.</summary>
internal static class GatewayBench
{
    /// <summary>The values of <c>--part</c>.</summary>
    public static readonly string[] Parts = [Wake, Idle, Throughput, Connections, Pool, State, Reads, Switchover];

    private const string Wake = "wake";
    private const string Idle = "idle";
    private const string Throughput = "throughput";
    private const string Connections = "connections";
    private const string Pool = "pool";
    private const string State = "state";
    private const string Reads = "reads";
    private const string Switchover = "switchover";

    public static async Task<BenchReport> RunAsync(BenchOptions options, GatewayBenchOptions own, CancellationToken cancellation)
    {
        var report = new BenchReport("gateway");
        await using var cluster = await BenchCluster.StartAsync(options, cancellation, hasGateway: true);
        await BenchSql.ExecuteAsync(cluster.ConnectionString, WakeBench.Table, cancellation);

        // The switchover comes last: it gives the primary another name.
        (string Name, Func<Task> Run)[] parts =
        [
            (Wake, () => new WakeBench(cluster, options, own).RunAsync(report, cancellation)),
            (Idle, () => IdleCost.RunAsync(report, cluster, options, cancellation)),
            (Throughput, () => ProxyThroughput.RunAsync(report, cluster, options, cancellation)),
            (Connections, () => IdleConnections.RunAsync(report, cluster, options, own.Connections, cancellation)),
            (Pool, () => new PoolBench(cluster, options, own.Connections).RunAsync(report, cancellation)),
            (State, () => new SessionStateBench(cluster, options).RunAsync(report, cancellation)),
            (Reads, () => new ReplicaReadsBench(cluster, options).RunAsync(report, cancellation)),
            (Switchover, () => SwitchoverPause.RunAsync(report, cluster, options, own.SlowRounds, cancellation)),
        ];
        foreach (var (_, run) in parts.Where(part => own.Part is null || part.Name == own.Part))
        {
            await cluster.Supervisor.WakeAsync();
            await run();
        }

        if (own.Part is null or Throughput or Connections or Pool && PgBouncer.Program is null)
        {
            report.Notes.Add("PgBouncer is missing, so throughput and memory have no baseline; install it: apt-get install pgbouncer");
        }

        return report;
    }

    /// <summary>The port on which the cluster's gateway takes clients.</summary>
    public static int PortOf(BenchCluster cluster) => new Uri(cluster.Status.Endpoints!.Gateway!).Port;

    /// <summary>Gives the gateway a new process, and returns its id. One that has served before would fill memory that it has.</summary>
    public static async Task<int> RestartAsync(BenchCluster cluster, bool usesTls, CancellationToken cancellation)
    {
        await cluster.KillAsync(ClusterPaths.GatewayRole);
        await BenchSql.UntilDoneAsync(ConnectionString(PortOf(cluster), usesTls), "SELECT 1", TimeSpan.FromMinutes(1), cancellation);
        return (await cluster.StatusAsync()).Processes.Single(p => p.Name == ClusterPaths.GatewayRole).Pid!.Value;
    }

    /// <summary>Npgsql's connection string to a port of this machine.</summary>
    public static string ConnectionString(int port, bool usesTls = false) =>
        new NpgsqlConnectionStringBuilder(LocalDatabase.ConnectionString(port))
        {
            SslMode = usesTls ? SslMode.Require : SslMode.Disable,
            GssEncryptionMode = GssEncryptionMode.Disable,
            Timeout = 60,
        }.ConnectionString;

    /// <summary>Adds the median and the longest of some times, with those of the baseline.</summary>
    public static void AddTimes(BenchReport report, string name, List<double> ms, List<double> peerMs, string peerName)
    {
        var (own, peer) = (LatencyFigures.Of(ms), LatencyFigures.Of(peerMs));
        report.Add($"{name}, p50", "ms", own.MedianMs, peer.MedianMs, peerName);
        report.Add($"{name}, max", "ms", own.LongestMs, peer.LongestMs, peerName);
    }
}
