using k8s.Models;
using Redoubt.Control.Resources;
using Redoubt.Operator.Planning;
using Redoubt.Operator.Planning.Adoption;
using Redoubt.Operator.Tests.Plans;
using Redoubt.Operator.Tests.Upgrades;

namespace Redoubt.Operator.Tests.Pools;

/// <summary>A cluster without <c>spec.storage.copies</c> gets a number that fits its pool, and keeps it once it has data.</summary>
public sealed class DefaultCopiesTests
{
    [Theory]
    [InlineData(2, null, 0)]
    [InlineData(3, null, 3)]
    [InlineData(5, 3, 3)]
    [InlineData(5, 6, 0)]
    [InlineData(6, null, 6)]
    public void A_new_cluster_gets_the_copies_that_fit_its_pool_or_a_refusal(int nodes, int? pageCopies, int claims)
    {
        var seen = Observations.Of("create-minimal") with { Pools = [Pool(nodes)] };
        seen.Cluster.Spec.Storage = new() { Pool = "p", PageCopies = pageCopies };
        var plan = ClusterPlanner.Plan(seen);
        Assert.Equal(claims, plan.Steps.Count(step => step is PlanStep.Create { Object: PooledClaim }));
        Assert.Equal(claims == 0, plan.Status!.Message!.Contains($"has {nodes} nodes for", StringComparison.Ordinal));
        Assert.Null(plan.Status.Copies);
    }

    [Theory]
    [InlineData(3, "with its status")]
    [InlineData(3, "from a backup")]
    [InlineData(3, "on retained claims")]
    [InlineData(6, "with the status of 0.4.0")]
    [InlineData(6, "from a backup")]
    [InlineData(6, "on retained claims")]
    public void A_cluster_with_data_keeps_its_number_without_the_field(int copies, string how)
    {
        var world = new UpgradeWorld(spec => spec.Storage.Copies = copies);
        var cluster = world.Cluster;
        string[] claims = world.NamesOf<V1PersistentVolumeClaim>();
        int made = world.Made.Count;
        cluster.Spec.Storage.KnownCopies = null;
        if (how == "with the status of 0.4.0")
        {
            world.Status.Copies = null;
        }
        else if (how != "with its status")
        {
            string record = k8s.KubernetesJson.Serialize(ObjectRecord.For(cluster));
            cluster.SetAnnotation(RecordAnnotation.Key, how == "from a backup" ? record : RecordAnnotation.New);
            cluster.Metadata.Uid = Guid.NewGuid().ToString();
            cluster.Status = null;
            world.Remove(value => value is V1Pod);
        }

        // The pool that it now asks for would give a new cluster the other number, and admits no copy.
        cluster.Spec.Storage.Pool = "p";
        world.Vary = seen => seen with { Pools = [Pool(copies == 3 ? 6 : 3)], ResolvesPooledCopies = false };
        world.Settle(10);

        Assert.Equal((copies, "True"), (world.Status.Copies!.Value, world.Condition(ConditionTypes.Ready)!.Status));
        Assert.Equal(claims, world.NamesOf<V1PersistentVolumeClaim>());
        Assert.Equal(how.StartsWith("with", StringComparison.Ordinal), world.Made.Count == made);
    }

    [Fact]
    public void A_retained_single_copy_is_not_taken_by_default()
    {
        var world = new UpgradeWorld();
        world.Cluster.Metadata.Uid = Guid.NewGuid().ToString();
        world.Cluster.Status = null;
        world.Cluster.Spec.Storage.KnownCopies = null;
        world.Remove(value => value is V1Pod);
        world.Settle(3);
        Assert.Equal(("Waiting: old volumes", null), (world.Status.Phase, world.Status.Copies));
    }

    [Theory]
    [InlineData("nothing", 1)]
    [InlineData("a disk", 0)]
    [InlineData("an earlier cluster", 0)]
    public void A_correction_deletes_only_claims_of_its_own_that_have_never_had_a_disk(string behindTheClaim, int deleted)
    {
        var seen = Observations.Of("create-minimal");
        var made = ClusterPlanner.Plan(seen).Steps.OfType<PlanStep.Create>().Select(step => step.Object).ToList();
        var claim = made.OfType<V1PersistentVolumeClaim>().Single();
        claim.Spec.VolumeName = behindTheClaim == "a disk" ? "pv-1" : null;
        seen.Cluster.Metadata.Uid = behindTheClaim == "an earlier cluster" ? Guid.NewGuid().ToString() : seen.Cluster.Uid();
        seen.Cluster.Spec.Storage.Copies = 3;

        seen = seen with { Claims = [claim], Pods = [.. made.OfType<V1Pod>()] };
        Assert.Equal(Enumerable.Repeat("Pod", deleted), Deleted());
        seen = seen with { Pods = [] };
        Assert.Equal(Enumerable.Repeat("PersistentVolumeClaim", deleted), Deleted());

        IEnumerable<string> Deleted() => ClusterPlanner.Plan(seen).Steps.OfType<PlanStep.Delete>().Select(step => step.Type.Kind);
    }

    private static StoragePool Pool(int nodes) => new()
    {
        Metadata = new() { Name = "p", NamespaceProperty = "default" },
        Spec = new() { Nodes = nodes },
        Status = new() { Nodes = [], Zones = ["a", "b", "c"] },
    };
}
