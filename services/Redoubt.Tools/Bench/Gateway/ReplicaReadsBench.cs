using Redoubt.Control.Gateway;

namespace Redoubt.Tools.Bench.Gateway;

/// <summary>Reads through the gateway beside a steady stream of commits: with <c>--reads auto</c>, and all on the primary.</summary>
internal sealed class ReplicaReadsBench(BenchRun run, BenchCluster cluster) : Measurement(run)
{
    private const int WritesPerSecond = 500;
    private const int ReadsPerSecond = 500;
    private const int Clients = 8;
    private const int Rounds = 3;
    private const string Read = "\\set aid random(1, 100000)\nSELECT abalance FROM pgbench_accounts WHERE aid = :aid;\n";
    private const string Baseline = "the gateway with --reads primary";
    private static readonly TimeSpan LinkTimeout = TimeSpan.FromMinutes(1);

    public async Task RunAsync()
    {
        await new PgBench(cluster.ConnectionString).InitializeAsync(scale: 1, Cancellation);

        // The primary has the rows in its buffers. The scan below puts them into the replica's buffers too.
        string replica = await cluster.AddReplicaAsync();
        await ExecuteAsync(replica, "SELECT sum(abalance) FROM pgbench_accounts");
        List<(Figures Auto, Figures Primary)> rounds = await Turns.AlternateAsync(
            Rounds,
            () => MeasureAsync(GatewayReads.Auto),
            () => MeasureAsync(GatewayReads.Primary),
            announce: round => Say($"reads: round {round + 1} of {Rounds}"));
        await SetAsync(GatewayReads.Primary);
        await cluster.RemoveReplicasAsync();
        Report.Add("reads on the replica", "%", 100.0 * rounds.Sum(r => r.Auto.OnReplica) / rounds.Sum(r => r.Auto.Reads));
        Report.Add("read, p50", "ms", rounds.Select(r => (r.Auto.Latencies.MedianMs, r.Primary.Latencies.MedianMs)), Baseline);
        Report.Add("read, p99", "ms", rounds.Select(r => (r.Auto.Latencies.P99Ms, r.Primary.Latencies.P99Ms)), Baseline);
        Report.Add("writes beside the reads", "tps", rounds.Select(r => (r.Auto.WriteRate, r.Primary.WriteRate)), Baseline);
    }

    private async Task<Figures> MeasureAsync(GatewayReads mode)
    {
        await SetAsync(mode);
        var before = await CountsAsync();

        // The writes run two seconds longer, to cover the reads and their second of warm-up.
        var writing = new PgBench(cluster.ConnectionString)
            .WriteRowsAsync(Clients, Options.Seconds + 2, WritesPerSecond, scale: 1, Cancellation);
        var reading = new PgBench(GatewayBench.ConnectionString(GatewayBench.PortOf(cluster), usesTls: !Options.WithoutTls))
            .RunAtRateAsync(Read, Clients, Options.Seconds, ReadsPerSecond, Cancellation);
        await Task.WhenAll(writing, reading);
        var (whole, latencies) = await reading;

        // With --reads primary the gateway counts no reads, so pgbench's own count is used if it is higher.
        var after = await CountsAsync();
        long reads = Math.Max(whole.Transactions, after.All - before.All);
        return new Figures(reads, after.OnReplica - before.OnReplica, latencies, (await writing).Tps);
    }

    private async Task SetAsync(GatewayReads mode)
    {
        await cluster.Supervisor.Host.SetGatewayAsync(cluster.Supervisor.Host.Spec.WithOption("gateway.reads", $"{mode}"));
        async Task<bool> TakesReadsAsync() => (await cluster.StatusAsync()).Reads is not { Replicas: [] };
        Require(
            await Polling.UntilAsync(TakesReadsAsync, TimeSpan.FromMilliseconds(50), LinkTimeout, Cancellation),
            "The replica took no reads from the gateway within a minute");
    }

    private async Task<(long OnReplica, long All)> CountsAsync() =>
        (await cluster.StatusAsync()).Reads is { } reads ? (reads.OnReplicas, reads.OnReplicas + reads.OnPrimary) : (0L, 0L);

    private sealed record Figures(long Reads, long OnReplica, LatencyFigures Latencies, double WriteRate);
}
