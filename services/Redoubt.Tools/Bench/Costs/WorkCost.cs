using Redoubt.Local.Clusters;
using Redoubt.Tools.Bench.Disks;
using Redoubt.Tools.Bench.Usage;

namespace Redoubt.Tools.Bench.Costs;

/// <summary>The CPU time, disk I/O, network traffic and memory that all servers of one side have used for some work.</summary>
/// <param name="Units">The amount of work, such as transactions, MB or seconds. The report divides each cost by it.</param>
/// <param name="Roles">CPU time by role.</param>
/// <param name="Disks">The counters of each server's disk, the primary's first.</param>
/// <param name="NetworkBytes">Bytes sent between the servers.</param>
/// <param name="ZoneBytes">The part of those bytes that went between zones.</param>
/// <param name="MemoryMiB">Memory at the end of the work.</param>
internal sealed record WorkCost(
    double Units, Dictionary<string, RoleUsage> Roles, DiskCounters[] Disks, long NetworkBytes, long ZoneBytes, double MemoryMiB)
{
    /// <summary>Runs the work and measures its cost. The work returns its amount, which becomes <see cref="Units"/>.</summary>
    public static async Task<WorkCost> OfAsync(IBenchSide side, Func<Task<double>> work, CancellationToken cancellation)
    {
        var servers = await side.ProcessesAsync();

        // A stock primary is the first copy. A compute is beside it.
        int firstCopy = side is StockCluster ? 0 : 1;
        var zoned = servers.Select((server, i) => server with { Role = _ => ClusterDefinition.ZoneOf(Math.Max(0, i - firstCopy)) })
            .ToList();
        var traffic = await TrafficAsync();
        var disks = side.Disks.Count();
        var usage = UsageSnapshot.Take(servers);
        double units = await work();
        var used = UsageSnapshot.Take(servers);
        var sent = await TrafficAsync();
        return new WorkCost(
            units, UsageSnapshot.Between(usage, used), [.. side.Disks.Count().Zip(disks, (now, then) => now - then)],
            sent.BytesSince(traffic, onlyBetweenZones: false), sent.BytesSince(traffic, onlyBetweenZones: true), used.MemoryMiB());

        Task<ServerTraffic> TrafficAsync() => ServerTraffic.NowAsync(
            UsageSnapshot.Take(zoned).Pids.SelectMany(zone => zone.Select(pid => (pid, zone.Key))).ToDictionary(), cancellation);
    }

    /// <summary>Adds the rows of one unit of work.</summary>
    public static void ReportTotals(BenchReport report, string of, WorkCost ours, WorkCost theirs, string peer)
    {
        Add("CPU time", "ms", cost => cost.Roles.Values.Sum(role => role.CpuSeconds) * 1000);
        Add("written to all disks", "KB", cost => cost.Disks.Sum(disk => disk.BytesWritten) / 1e3);
        Add("written to the primary's disk", "KB", cost => cost.Disks[0].BytesWritten / 1e3);
        Add("on the network", "KB", cost => cost.NetworkBytes / 1e3);
        Add("between zones", "KB", cost => cost.ZoneBytes / 1e3);

        void Add(string name, string unit, Func<WorkCost, double> total) =>
            report.Add($"{of}, {name}", unit, total(ours) / ours.Units, total(theirs) / theirs.Units, peer);
    }

    /// <summary>Adds the rows of <see cref="ReportTotals"/>, and their breakdown by role and by disk.</summary>
    public static void Report(BenchReport report, string of, WorkCost ours, WorkCost theirs, string peer)
    {
        ReportTotals(report, of, ours, theirs, peer);
        RoleParts.Add(report, of, "CPU time", "ms", roles => CpuMs(ours, roles), roles => CpuMs(theirs, roles));
        AddRequests("reads", disk => disk.Reads);
        AddRequests("writes", disk => disk.Writes);

        static double? CpuMs(WorkCost cost, ReadOnlySpan<string> roles) =>
            RoleParts.Sum(cost.Roles, role => role.CpuSeconds * 1000 / cost.Units, roles);

        void AddRequests(string name, Func<DiskCounters, long> count)
        {
            foreach (var (whose, disks) in new[] { ("the primary's", ..1), ("the busiest other", 1..) })
            {
                report.AddPart(of, $"{name} of {whose} disk", "", Most(ours), Most(theirs));

                double? Most(WorkCost cost) => cost.Disks[disks].Max(disk => (double?)count(disk)) / cost.Units;
            }
        }
    }
}
