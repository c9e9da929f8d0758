using k8s.Models;
using Redoubt.Control.Resources;
using Redoubt.Operator.Tests.Upgrades;

namespace Redoubt.Operator.Tests.Pools;

/// <summary>A cluster's StorageClass may encrypt, and its zones may be a rule. A pool that differs does not get its data.</summary>
public sealed class PoolPlacementTests
{
    [Theory]
    [InlineData("encrypted", "a,b,c", "does not use the StorageClass encrypted")]
    [InlineData(null, "a,b", "has nodes in c")]
    public void No_copy_enters_a_pool_against_the_spec(string? storageClass, string zones, string reason)
    {
        var world = new UpgradeWorld();
        var pool = new StoragePool
        {
            Metadata = new V1ObjectMeta { Name = "p", NamespaceProperty = world.Cluster.Namespace() },
            Status = new() { Nodes = [], Zones = ["a", "b", "c"] },
        };
        world.Vary = seen => seen with { Pools = [pool] };
        world.Change(spec =>
        {
            spec.Storage.Pool = "p";
            spec.Storage.StorageClassName = storageClass;
            spec.Storage.Zones = zones.Split(',');
        });
        world.Settle(3);

        Assert.Contains(reason, world.Status.Message, StringComparison.Ordinal);
        Assert.Empty(world.All<PoolClaim>());
    }
}
