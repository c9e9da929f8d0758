using Redoubt.Operator.Planning;

namespace Redoubt.Operator.Tests.Plans;

/// <summary>The node of demo-storage-4 was deleted, and the scheduler names only the pod's affinity.</summary>
public sealed class LostZoneTests
{
    private const string ZoneKey = "topology.kubernetes.io/zone";

    [Fact]
    public void A_copy_is_replaced_when_its_zone_has_no_node_left()
    {
        var (seen, zone) = Unschedulable();

        Assert.Equal("demo-storage-4", DeletedClaims(WithoutNodesIn(seen, zone)).Single());
    }

    [Fact]
    public void A_copy_is_kept_while_its_zone_has_a_node_even_a_cordoned_one()
    {
        var (seen, zone) = Unschedulable();
        Assert.Empty(DeletedClaims(seen));

        seen.Nodes.Single(n => n.Metadata.Labels[ZoneKey] == zone).Spec.Unschedulable = true;
        Assert.Empty(DeletedClaims(seen));
    }

    [Fact]
    public void A_copy_is_kept_when_its_replacement_would_go_to_the_same_empty_zone()
    {
        var (seen, zone) = Unschedulable();
        seen.Cluster.Spec.Storage.Zones = [.. seen.Nodes.Select(n => n.Metadata.Labels[ZoneKey])];

        Assert.Empty(DeletedClaims(WithoutNodesIn(seen, zone)));
    }

    private static (ClusterSnapshot Seen, string Zone) Unschedulable()
    {
        var seen = Observations.Of("repair-node-gone");
        seen.Pods.Single(p => p.Metadata.Name == "demo-storage-4").Status.Conditions.Single(c => c.Type == "PodScheduled").Message =
            "0/2 nodes are available: 2 node(s) didn't match Pod's node affinity/selector.";
        seen.Claims[5].Metadata.Annotations.Clear();
        return (seen, seen.Claims[4].Metadata.Labels[Names.ZoneLabel]);
    }

    private static ClusterSnapshot WithoutNodesIn(ClusterSnapshot seen, string zone) =>
        seen with { Nodes = [.. seen.Nodes.Where(n => n.Metadata.Labels[ZoneKey] != zone)] };

    private static IEnumerable<string> DeletedClaims(ClusterSnapshot seen) => ClusterPlanner.Plan(seen).Steps.OfType<PlanStep.Delete>()
        .Where(s => s.Type.Kind == "PersistentVolumeClaim").Select(s => s.Key.Name);
}
