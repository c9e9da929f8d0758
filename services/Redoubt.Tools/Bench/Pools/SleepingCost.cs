using Redoubt.Local.Clusters;
using Redoubt.Tools.Bench.Usage;

namespace Redoubt.Tools.Bench.Pools;

/// <summary>Measures what a pool's nodes use for sleeping databases, against as many idle sets of stock servers.</summary>
internal sealed class SleepingCost(BenchRun run) : Measurement(run)
{
    private const int MostSets = 5;

    /// <summary>In periods of <c>--seconds</c>. Storage collects a minute after the writer has left, and polls every two.</summary>
    private const int SettlePeriods = 8, IdlePeriods = 8;

    public async Task MeasureAsync(IReadOnlyList<ClusterStatus.Member> nodes, int databases)
    {
        Say($"sleeping for {(SettlePeriods + IdlePeriods) * Options.Seconds} s");
        var settled = Task.Delay(TimeSpan.FromSeconds(SettlePeriods * Options.Seconds), Cancellation);
        List<StockCluster> sets = [];
        List<ProcessRoot> servers = [];
        try
        {
            while (sets.Count < Math.Min(databases, MostSets))
            {
                sets.Add(await StartStockAsync(Options with { Settings = new Dictionary<string, string>() }));
                await sets[^1].AddStandbysAsync(Cancellation);
                servers.AddRange(await sets[^1].ProcessesAsync());
            }

            await settled;
            var sides = await Task.WhenAll(
                CostAsync([.. nodes.Select(node => new ProcessRoot(node.Pid!.Value, _ => Roles.Storage))], nodes.Select(n => n.DataDir)),
                CostAsync(servers, sets.Select(set => set.Folder)));
            foreach (var (i, (name, unit)) in new[] { ("memory", "MiB"), ("disk", "MiB"), ("CPU time", "ms/s") }.Index())
            {
                Report.Add(
                    $"{databases} sleeping databases: {name} of all nodes", unit, sides[0][i], sides[1][i] * databases / sets.Count,
                    $"three idle stock servers each, from {sets.Count} sets");
            }
        }
        finally
        {
            await Task.WhenAll(sets.Select(set => set.DisposeAsync().AsTask()));
        }
    }

    /// <returns>The memory (proportional set size) in MiB, the disk space in MiB, and the CPU time in ms per second.</returns>
    private async Task<double[]> CostAsync(IReadOnlyList<ProcessRoot> roots, IEnumerable<string> folders)
    {
        var before = UsageSnapshot.Take(roots);
        int seconds = IdlePeriods * Options.Seconds;
        await Task.Delay(TimeSpan.FromSeconds(seconds), Cancellation);
        var after = UsageSnapshot.Take(roots);
        double memory = after.MemoryMiB();
        long disk = await Programs.DiskUsageAsync(folders, Cancellation) >> 10;
        return [memory, disk / 1024.0, UsageSnapshot.Between(before, after).Values.Sum(use => use.CpuSeconds) * 1000 / seconds];
    }
}
