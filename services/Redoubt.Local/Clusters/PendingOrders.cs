using Grpc.Core;
using Redoubt.Local.Children;
using Redoubt.Protocol.V1;

namespace Redoubt.Local.Clusters;

/// <summary>
/// Orders to stop or delete a tenant, which wait in the pool's folder until their node has carried them out. So a cluster can be stopped,
/// moved or destroyed while a node is down. Each names one run or one placement, and may be delivered late or twice.
/// </summary>
internal sealed class PendingOrders(PoolPaths pool)
{
    private const string Stopping = ".stop", Deleting = ".delete";

    public bool IsEmpty => Files().Count == 0;

    public void Stop(TenantClaim claim) => Add($"{claim.Run}{Stopping}", claim);

    public void Delete(TenantClaim claim)
    {
        string placed = pool.PlacedOn(claim.Placement.Node).Of(claim.Id);
        if (Directory.Exists(placed))
        {
            Directory.Delete(placed);
        }

        Add(DeletionOf(claim.Id), claim);
    }

    /// <summary>The tenants of a node that nobody has given up, whether it runs and has its disk or not.</summary>
    public IEnumerable<TenantId> Remaining(string node)
    {
        // In this order: an order is removed after its tenant.
        var ordered = Files().Select(Path.GetFileName).ToHashSet();
        return pool.TenantsOf(node).List().Union(pool.PlacedOn(node).List()).Where(id => !ordered.Contains(DeletionOf(id)));
    }

    /// <summary>Tries each order once, and removes those that are carried out.</summary>
    /// <param name="send">Gets the claim, and whether its tenant is to be deleted. It throws if the node does not do that.</param>
    public Task DeliverAsync(Func<TenantClaim, bool, Task> send) => Task.WhenAll(Files().Select(async file =>
    {
        try
        {
            if (PoolJson.Read(file, PoolJson.Default.TenantClaim) is { } claim)
            {
                await send(claim, Path.GetExtension(file) == Deleting);
                File.Delete(file);
            }
        }
        catch (Exception e) when (e is RpcException or CliException)
        {
            // The pool's supervisor tries again.
        }
    }));

    private static string DeletionOf(TenantId id) => $"{id.Volume}.{id.Placement}{Deleting}";

    private List<string> Files() => !Directory.Exists(pool.Orders) ? []
        : [.. Directory.EnumerateFiles(pool.Orders).Where(file => Path.GetExtension(file) is Stopping or Deleting)];

    private void Add(string name, TenantClaim claim)
    {
        if (File.Exists(pool.Spec))
        {
            PoolJson.Write(Path.Combine(pool.Orders, name), claim, PoolJson.Default.TenantClaim);
        }
    }
}
