using Redoubt.Storage.Tenants;

namespace Redoubt.Storage.Hosting;

/// <summary>Counts the connections of peers that have said who they are, raw streams and gRPC together.</summary>
internal sealed class ServedConnections(int most, NodeMetrics metrics)
{
    private readonly Dictionary<Tenant, int> _ofTenants = [];
    private int _count;

    /// <summary>One more, unless there are as many as may be. A tenant of a pool gets a quarter of them. Branches leave the last quarter to the root.</summary>
    public bool TryAdd(Tenant? tenant, bool forBranch)
    {
        lock (_ofTenants)
        {
            if (IsReached(_count, most) || (tenant?.Options.Share is not null && IsReached(_ofTenants.GetValueOrDefault(tenant), most / 4)))
            {
                return false;
            }

            Count(tenant, 1);
            return true;
        }

        bool IsReached(int count, int limit) => count >= (forBranch ? limit - (limit / 4) : limit);
    }

    /// <summary>One has ended.</summary>
    public void Remove(Tenant? tenant) => Count(tenant, -1);

    private void Count(Tenant? tenant, int change)
    {
        lock (_ofTenants)
        {
            metrics.Connections(_count += change);
            if (tenant is not null && (_ofTenants[tenant] = _ofTenants.GetValueOrDefault(tenant) + change) == 0)
            {
                _ofTenants.Remove(tenant);
            }
        }
    }
}
