using Redoubt.Processes;

namespace Redoubt.Tools.Bench.Costs;

/// <summary>Writes at full speed to data that is larger than memory, through several checkpoints.</summary>
internal sealed class SustainedBench(BenchOptions options, int megabytes, CancellationToken cancellation)
{
    /// <summary>Its <c>--part</c> of <c>bench commit</c>.</summary>
    public const string Part = "sustained";

    public const int UsualSeconds = 180, UsualClients = 32;

    /// <summary>For each server's sessions and file cache.</summary>
    private const int FreeMemoryMiB = 384;

    private const int Checkpoints = 3, ShortestCheckpointSeconds = 30;

    public async Task<BenchReport> RunAsync()
    {
        int every = Math.Max(ShortestCheckpointSeconds, options.Seconds / Checkpoints);
        var (ours, theirs, peer) =
            await AgainstThreeServers.MeasureAsync(options.With("checkpoint_timeout", $"{every}s"), MeasureAsync, cancellation);
        var report = new BenchReport("commit");
        foreach (var (clients, our, their) in options.Clients.Zip(ours, theirs))
        {
            string name = $"{Plural.Of(clients, "client")}, {Part}";
            report.Add(name, "tps", our.Tps, their.Tps, peer);
            report.Add($"{name}, p99", "ms", our.P99Ms, their.P99Ms, peer);
            WorkCost.Report(report, $"{Plural.Of(clients, "client")}, a transaction", our.Cost, their.Cost, peer);
        }

        report.Notes.Add($"sysbench's oltp_write_only over {megabytes} MB for {options.Seconds} s, with a checkpoint due every {every} s. "
            + $"After the load, each server has {FreeMemoryMiB} MiB more for sessions and file cache.");
        return report;
    }

    private async Task<List<(double Tps, double P99Ms, WorkCost Cost)>> MeasureAsync(IBenchSide side)
    {
        var sysbench = new Sysbench(side.ConnectionString, megabytes, cancellation);
        options.Say("loading");
        await sysbench.LoadAsync();
        await side.SettleAsync(cancellation);
        side.Disks.Limit(await side.ProcessesAsync(), FreeMemoryMiB);
        List<(double, double, WorkCost)> rows = [];
        foreach (int clients in options.Clients)
        {
            options.Say($"writing with {Plural.Of(clients, "client")}");
            var run = await sysbench.WriteAsync(clients, Math.Max(1, options.Seconds / Checkpoints), rate: 0);
            var cost = await WorkCost.OfAsync(
                side, async () => (run = await sysbench.WriteAsync(clients, options.Seconds, rate: 0)).Transactions, cancellation);
            rows.Add((run.Tps, run.P99Ms, cost));
        }

        return rows;
    }
}
