using Grpc.Core;
using Redoubt.Local.Children;
using Redoubt.Protocol.V1;

namespace Redoubt.Local.Clusters;

/// <summary>
/// Orders to stop or delete a tenant. They are files in the pool's folder until the node has carried them out, so a cluster can be stopped,
/// moved or destroyed while a node is down. An order names one run or placement, so late or repeated delivery is safe.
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

    /// <summary>A node's tenants that have no deletion order. The node need not run, nor have its disk.</summary>
    public IEnumerable<TenantId> Remaining(string node)
    {
        // The orders are listed before the tenants, because an order is removed only after its tenant is deleted.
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
