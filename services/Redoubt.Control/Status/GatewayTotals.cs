using Redoubt.Control.Gateway;
using Redoubt.Control.Resources;

namespace Redoubt.Control.Status;

/// <summary>Combines the reports of a cluster's gateways into the cluster's status of pooling and of reads.</summary>
public static class GatewayTotals
{
    /// <param name="size">The size that is asked for.</param>
    /// <param name="gateways">The reports of those that answer.</param>
    /// <param name="most">The most entries of each list.</param>
    public static PoolingStatus Pooling(int size, IReadOnlyList<GatewayReport> gateways, int most)
    {
        var pools = gateways.SelectMany(gateway => gateway.Pools ?? []).GroupBy(pool => (pool.Branch, pool.Database, pool.Role))
            .Select(same => same.Aggregate(Sum)).OrderByDescending(pool => (pool.Waiting, pool.Sessions)).ToList();
        var all = pools.Concat(gateways.Select(gateway => gateway.OtherPools).OfType<PoolReport>()).Aggregate(new PoolReport(), Sum);
        return new PoolingStatus
        {
            Size = size,
            Waiting = all.Waiting,
            Pinned = all.Pinned,
            Pools = [.. pools.Take(most)],
            PinnedSessions = [.. gateways.SelectMany(gateway => gateway.Pinned ?? []).OrderBy(session => session.Since).Take(most)],
        };
    }

    /// <summary>Sums the reads of all gateways; null if the mode is <see cref="GatewayReads.Primary"/>.</summary>
    /// <param name="gateways">The reports of the gateways that answer.</param>
    /// <param name="remedy">For a cluster without a replica, the advice on how to add one; null if the cluster has a replica.</param>
    public static ReadsStatus? Reads(GatewayReads mode, IReadOnlyList<GatewayReport> gateways, string? remedy)
    {
        var reports = gateways.Select(gateway => gateway.Reads).OfType<ReadsReport>().ToList();
        List<string> replicas = [.. reports.SelectMany(report => report.Replicas ?? []).Distinct().Order(StringComparer.Ordinal)];
        var reasons = reports.SelectMany(report => report.Reasons?.AsEnumerable() ?? []).GroupBy(reason => reason.Key)
            .ToDictionary(same => same.Key, same => same.Sum(reason => reason.Value));
        string what = mode == GatewayReads.Auto ? "Single read-only statements"
            : "Read-only transactions of one request, or with redoubt.replica_transactions,";
        return mode == GatewayReads.Primary ? null : new ReadsStatus
        {
            Mode = mode.ToString(),
            Replicas = replicas,
            OnReplicas = reports.Sum(report => report.OnReplicas),
            OnPrimary = reports.Sum(report => report.OnPrimary),
            Reasons = reasons.Count > 0 ? reasons : null,
            Message = (remedy, replicas) switch
            {
                (not null, _) => $"All reads go to the primary, because the cluster has no replica; {remedy}",
                (_, []) => "All reads go to the primary until a replica is ready for them",
                _ => $"{what} go to {string.Join(", ", replicas)}",
            },
        };
    }

    public static PoolReport Sum(PoolReport one, PoolReport other) => one with
    {
        Sessions = one.Sessions + other.Sessions,
        Backends = one.Backends + other.Backends,
        Busy = one.Busy + other.Busy,
        Waiting = one.Waiting + other.Waiting,
        LongestWaitMs = Math.Max(one.LongestWaitMs, other.LongestWaitMs),
        Pinned = one.Pinned + other.Pinned,
    };
}
