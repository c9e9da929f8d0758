using Redoubt.Control.Resources;
using Redoubt.Control.Status;

namespace Redoubt.Gateway;

/// <summary>A snapshot of all pools of all routes.</summary>
/// <param name="Pools">One for each route, database and role.</param>
/// <param name="Pinned">In no order.</param>
internal sealed record PoolStatus(bool IsOn, List<PoolReport> Pools, List<PinnedSession> Pinned)
{
    /// <summary>Adds the busiest pools and the longest-pinned sessions to a report.</summary>
    public GatewayReport AddTo(GatewayReport report)
    {
        var ordered = Pools.OrderByDescending(pool => (pool.Waiting, pool.Sessions)).ToList();
        return !IsOn ? report : report with
        {
            Pools = [.. ordered.Take(GatewayReport.MaxListed)],
            Pinned = [.. Pinned.OrderBy(session => session.Since).Take(GatewayReport.MaxListed)],
            OtherPools = ordered.Count <= GatewayReport.MaxListed ? null
                : ordered.Skip(GatewayReport.MaxListed).Aggregate(new PoolReport(), GatewayTotals.Sum),
        };
    }
}
