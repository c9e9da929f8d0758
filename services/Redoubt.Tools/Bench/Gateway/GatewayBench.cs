using Npgsql;
using Redoubt.Local.Clusters;

namespace Redoubt.Tools.Bench.Gateway;

/// <summary><c>bench gateway</c>: measures the gateway and sleep against stock PostgreSQL, PgBouncer, and a direct client.</summary>
internal sealed class GatewayBench(BenchRun run) : Measurement(run)
{
    private const string Wake = "wake";
    private const string Idle = "idle";
    private const string Throughput = "throughput";
    private const string Connections = "connections";
    private const string Pool = "pool";
    private const string State = "state";
    private const string Reads = "reads";
    private const string Switchover = "switchover";

    private static readonly NumberOption Wakes = new(
        "--wakes", "Number of wakes of each kind. A new agent and a switchover are measured a quarter as often.", 20, Most: 1000,
        Parts: [Wake, Switchover]);

    private static readonly NumberOption ConnectionCount = new(
        "--connections",
        "Number of idle connections, without TLS and then with it. In the part pool, a fifth of them are active.",
        10_000,
        Most: 20_000,
        Parts: [Connections, Pool]);

    private static readonly ChoiceOption Part = ChoiceOption.OnePart(
        [Wake, Idle, Throughput, Connections, Pool, State, Reads, Switchover],
        "wake: the time to the first answer; idle: memory and CPU time while the database sleeps; "
            + "throughput: pgbench -S; connections: memory per idle connection; pool: many clients on 20 backends; "
            + "state: pooled clients with 1,000 prepared statements, or with a schema each; "
            + "reads: reads on a replica at 500 writes a second; switchover: a client's longest pause.");

    public static Benchmark Declaration => new("gateway", run => new GatewayBench(run).RunAsync())
    {
        Summary = "Measure the time to wake and the cost of sleep, and the gateway's throughput and memory against PgBouncer.",
        Example = "--part wake",
        Options = [NumberOption.Seconds(3, Idle, Throughput, Pool, State, Reads), Wakes, ConnectionCount, Part],
    };

    public async Task RunAsync()
    {
        await using var cluster = await StartRedoubtAsync(hasGateway: true);
        await ExecuteAsync(cluster, WakeBench.Table);
        int connections = Value(ConnectionCount), slowRounds = Math.Max(1, Value(Wakes) / 4);

        // The switchover comes last, because the primary has another name afterwards.
        (string Name, Func<Task> RunAsync)[] parts =
        [
            (Wake, new WakeBench(Run, cluster, Value(Wakes), slowRounds).RunAsync),
            (Idle, new IdleCost(Run, cluster).RunAsync),
            (Throughput, new ProxyThroughput(Run, cluster).RunAsync),
            (Connections, new IdleConnections(Run, cluster, connections).RunAsync),
            (Pool, new PoolBench(Run, cluster, connections).RunAsync),
            (State, new SessionStateBench(Run, cluster).RunAsync),
            (Reads, new ReplicaReadsBench(Run, cluster).RunAsync),
            (Switchover, new SwitchoverPause(Run, cluster, slowRounds).RunAsync),
        ];
        foreach (var part in parts.Where(part => Has(part.Name)))
        {
            await cluster.Supervisor.Host.WakeAsync();
            await part.RunAsync();
        }

        if (Has(Throughput, Connections, Pool) && PgBouncer.Program is null)
        {
            Report.Notes.Add("PgBouncer is missing, so throughput and memory have no baseline; install it: apt-get install pgbouncer");
        }
    }

    /// <summary>The values of <c>usesTls</c> to measure: without TLS, and then with it unless it is off.</summary>
    public static bool[] TlsModes(BenchOptions options) => options.WithoutTls ? [false] : [false, true];

    /// <summary>The port on which the cluster's gateway takes clients.</summary>
    public static int PortOf(BenchCluster cluster) => new Uri(cluster.Status.Endpoints!.Gateway!).Port;

    /// <summary>Restarts the gateway and returns its process ID. A process that has served before would reuse memory that it has.</summary>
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

    /// <summary>Adds two rows to the report: the median and the maximum of the times, each beside the baseline's.</summary>
    public static void AddTimes(BenchReport report, string name, List<double> ms, List<double> peerMs, string peerName)
    {
        var (own, peer) = (LatencyFigures.Of(ms), LatencyFigures.Of(peerMs));
        report.Add($"{name}, p50", "ms", own.MedianMs, peer.MedianMs, peerName);
        report.Add($"{name}, max", "ms", own.LongestMs, peer.LongestMs, peerName);
    }
}
