namespace Redoubt.Storage.Pools;

/// <summary>A tenant's share of a pool node.</summary>
/// <param name="Node">The node's settings, with the copy's name and the few that a tenant may choose.</param>
/// <param name="QuotaBytes">The size of its volume now; 0: it has no quota.</param>
internal sealed record PoolShare(NodeOptions Node, Func<long> QuotaBytes);
