using Redoubt.Processes;
using Redoubt.Tools.Bench.Disks;

namespace Redoubt.Tools.Bench.Costs;

/// <summary>Writes at full speed to data that is larger than memory, through several checkpoints.</summary>
internal sealed class SustainedBench(BenchOptions options, int megabytes, CancellationToken cancellation)
{
    /// <summary>Its <c>--part</c> of <c>bench commit</c>.</summary>
    public const string Part = "sustained";

    public const int UsualSeconds = 180, UsualClients = 32;

    /// <summary>For each server's sessions and file cache.</summary>
    private const int FreeMemoryMiB = 384;

    private const int Checkpoints = 3, ShortestCheckpointSeconds = 30, WarmUpSeconds = 20;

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
            if ((our.Applied, their.Applied) is ({ } storage, { } standby))
            {
                report.Add($"{name}, a copy applies on one core", "records/s", storage.All, standby.All, peer);
                report.Add($"{name}, with a core for each thread", "records/s", storage.Busiest, standby.Busiest, peer);
            }
        }

        report.Notes.Add($"sysbench's oltp_write_only over {megabytes} MB for {options.Seconds} s, with a checkpoint due every {every} s. "
            + $"After the load, each server has {FreeMemoryMiB} MiB more for sessions and file cache.");
        return report;
    }

    private async Task<List<Result>> MeasureAsync(IBenchSide side)
    {
        var sysbench = new Sysbench(side.ConnectionString, megabytes, cancellation);
        options.Say("loading");
        await sysbench.LoadAsync();
        await side.SettleAsync(cancellation);

        // A slow disk would take minutes to fill the file cache, and the run would measure that.
        options.Say("warming up");
        side.Disks.LimitMemory(await side.ProcessesAsync(), FreeMemoryMiB);
        await sysbench.WriteAsync(options.Clients[0], Math.Min(WarmUpSeconds, options.Seconds), rate: 0);
        await side.SettleAsync(cancellation);
        side.Disks.Limit(await side.ProcessesAsync());
        List<Result> rows = [];
        foreach (int clients in options.Clients)
        {
            options.Say($"writing with {Plural.Of(clients, "client")}");
            var run = await sysbench.WriteAsync(clients, Math.Max(1, options.Seconds / Checkpoints), rate: 0);
            var before = await AppliedAsync(side);
            var cost = await WorkCost.OfAsync(
                side, async () => (run = await sysbench.WriteAsync(clients, options.Seconds, rate: 0)).Transactions, cancellation);
            rows.Add(new(run.Tps, run.P99Ms, cost, before is null ? null : (await AppliedAsync(side))!.RatesSince(before)));
        }

        return rows;
    }

    /// <returns>Null on limited disks, where standbys take minutes to catch up.</returns>
    private async Task<ApplyProgress?> AppliedAsync(IBenchSide side)
    {
        if (options.Disks is { } limits && limits != DiskLimits.None)
        {
            return null;
        }

        await side.CatchUpAsync(cancellation);
        return await ApplyProgress.NowAsync(side, cancellation);
    }

    private sealed record Result(double Tps, double P99Ms, WorkCost Cost, (double Busiest, double All)? Applied);
}
