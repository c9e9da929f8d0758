using k8s.Models;
using Redoubt.Control.Resources;
using Redoubt.Control.Status;
using Redoubt.Operator.Planning;
using Redoubt.Operator.Tests.Gateways;
using Redoubt.Operator.Tests.Golden;

namespace Redoubt.Operator.Tests.Moves;

/// <summary>What drains and node autoscalers meet.</summary>
public sealed class DisruptionTests
{
    [Theory]
    [InlineData("karpenter.sh/disrupted", "w2 w3")]
    [InlineData("example.com/upgrade", "w2 w3")]
    [InlineData("ToBeDeletedByClusterAutoscaler", "w1 w2 w3")]
    [InlineData("cordon", "w1 w2 w3")]
    public void The_budget_keeps_the_quorum_however_many_nodes_are_drained(string how, string nodes)
    {
        var cloud = new CloudWorld();
        cloud.Close(how, nodes.Split(' '));

        Assert.Equal((2, 1), (cloud.MinAvailable("-storage"), cloud.MinAvailable("-gateway")));
    }

    [Fact]
    public void A_ready_pod_whose_copy_is_being_rebuilt_does_not_count()
    {
        var cloud = new CloudWorld
        {
            VaryReport = (name, report) =>
                name.EndsWith('0') ? report with { Segments = [new() { State = SegmentStates.Repairing }] } : report,
        };
        cloud.World.Settle(1);

        Assert.Equal((3, Losses.Nothing), (cloud.MinAvailable("-storage"), cloud.World.Status.Survives));
    }

    [Fact]
    public void A_copy_that_the_primary_does_not_reach_does_not_count()
    {
        var cloud = new CloudWorld();
        var seen = cloud.World.Observe();
        var reports = seen.Reports.ToDictionary();
        var primary = reports[cloud.Primary.Name()];
        reports[cloud.Primary.Name()] = primary with { Compute = primary.Compute! with { Segments = [new() { Name = "storage-0" }] } };

        Assert.Equal(Losses.Zone, cloud.World.Status.Survives);
        Assert.Equal(Losses.Nothing, ClusterPlanner.Plan(seen with { Reports = reports }).Status!.Survives);
    }

    [Fact]
    public void Of_two_drains_that_find_no_other_node_the_first_one_ends()
    {
        var cloud = new CloudWorld(6);
        cloud.Close("cordon", "w2", "w3");
        cloud.World.Remove(o => o is V1Pod && o.Name().EndsWith("-storage-2", StringComparison.Ordinal));
        cloud.World.Settle(6);

        Assert.Equal([null, null, "w1", "w1", "w2", "w2"], cloud.World.Pods(Names.Storage).Select(pod => pod.Spec.NodeName).Order());
        Assert.InRange(cloud.MinAvailable("-storage"), 4, 5);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public void The_primary_is_switched_over_to_a_stand_in_before_it_may_be_evicted(int replicas)
    {
        var cloud = new CloudWorld(arrange: spec => spec.Replicas = replicas);
        var (world, old) = (cloud.World, cloud.Primary);
        Assert.Equal(replicas, cloud.MinAvailable("-replica"));

        cloud.Close("karpenter.sh/disrupted", "w1");
        Assert.Equal(replicas + 2, cloud.MinAvailable("-replica"));
        world.RunUntil(old.IsTerminating);
        var standIn = Assert.Single(world.Pods(Names.Replica), pod => pod.IsReady() && pod.Spec.NodeName == "w2");
        world.Settle(8);

        Assert.Same(standIn, cloud.Primary);
        Assert.Equal((replicas, replicas), (world.Pods(Names.Replica).Count, cloud.MinAvailable("-replica")));
        Assert.Contains(world.Pods(Names.Gateway), pod => pod.Spec.NodeName == "w2");
    }

    [Fact]
    public void No_stand_in_takes_over_from_a_primary_with_unlogged_tables()
    {
        var cloud = new CloudWorld();
        var (world, old, vary) = (cloud.World, cloud.Primary, cloud.World.Vary);
        world.Vary = seen =>
            vary(seen).Reporting(r => r.Compute is null ? r : r with { Compute = r.Compute with { UnsavedUnlogged = true } });
        cloud.Close("cordon", "w1");
        Assert.Equal(0, cloud.MinAvailable("-replica"));
        cloud.OpenAll();

        cloud.Nodes.ForEach(node => node.Status.Allocatable = new Dictionary<string, ResourceQuantity> { ["cpu"] = new("4") });
        world.Change(
            spec => spec.Compute.Resources = new() { Requests = new Dictionary<string, ResourceQuantity> { ["cpu"] = new("16") } });
        world.Settle(5);
        var standIn = Assert.Single(world.Pods(Names.Replica));
        cloud.Nodes.Add(new NodeCase("large", "a").Build());
        world.Settle(12);

        Assert.DoesNotContain(cloud.Primary, (V1Pod[])[old, standIn]);
        Assert.Empty(world.Pods(Names.Replica));
    }

    [Fact]
    public void Copies_leave_a_node_after_the_primary()
    {
        var cloud = new CloudWorld { HasLocalDisks = true };
        var old = cloud.Primary;
        cloud.Nodes.Add(new NodeCase("w4", "a").Build());
        cloud.Close("karpenter.sh/disrupted", "w1");

        cloud.World.RunUntil(() => cloud.Claims.Count > 3);

        Assert.DoesNotContain(old, cloud.World.All<V1Pod>());
    }

    [Fact]
    public void A_drain_does_not_wait_for_ever_for_a_stand_in()
    {
        var cloud = new CloudWorld();
        cloud.Close("cordon", "w1", "w2", "w3");
        cloud.World.Settle(3);
        Assert.Equal(2, cloud.MinAvailable("-replica"));

        cloud.World.Now += TimeSpan.FromMinutes(5);

        Assert.Equal(0, cloud.MinAvailable("-replica"));
    }

    [Fact]
    public void A_compute_that_has_outgrown_all_nodes_has_a_pending_pod_and_serves_until_that_one_runs()
    {
        var cloud = new CloudWorld();
        var (world, old) = (cloud.World, cloud.Primary);
        cloud.Nodes.ForEach(node => node.Status.Allocatable = new Dictionary<string, ResourceQuantity> { ["cpu"] = new("4") });
        world.Change(
            spec => spec.Compute.Resources = new() { Requests = new Dictionary<string, ResourceQuantity> { ["cpu"] = new("16") } });
        world.Settle(5);
        var standIn = Assert.Single(world.Pods(Names.Replica));
        Assert.Equal((null, true, null), (standIn.Spec.NodeName, old.IsLiving(), world.Condition(ConditionTypes.Stalled)));

        cloud.Nodes.Add(new NodeCase("large", "a").Build());
        world.Settle(8);

        Assert.Same(standIn, cloud.Primary);
        Assert.Empty(world.Pods(Names.Replica));
    }

    [Fact]
    public void Nothing_that_a_major_upgrade_needs_is_evicted()
    {
        var cloud = new CloudWorld();
        cloud.World.Change(spec => spec.Postgres.Version = 18);
        cloud.World.RunTo(UpgradePhases.Preparing);

        Assert.Equal((1, 2, 1), (cloud.MinAvailable("-replica"), cloud.MinAvailable("-gateway"), cloud.MinAvailable(".upgrade")));
        Assert.Equal("true", cloud.World.Made.Find(pod => pod.Role() == Names.Upgrade).GetAnnotation("karpenter.sh/do-not-disrupt"));
        Assert.Equal("true", cloud.Primary.GetAnnotation("cluster-autoscaler.kubernetes.io/safe-to-evict"));
    }

    [Theory]
    [InlineData(false, "False", "Degraded: placement")]
    [InlineData(true, "True", "Ready")]
    public void Copies_in_one_zone_are_degraded_unless_the_spec_accepts_that(bool accepts, string condition, string phase)
    {
        var cloud = new CloudWorld(6);
        cloud.Nodes.ForEach(node => node.SetLabel("topology.kubernetes.io/zone", "a"));
        cloud.World.Change(spec => spec.Storage.Zones = accepts ? ["a"] : null);
        cloud.World.Settle(2);

        var status = cloud.World.Status;
        Assert.Equal((Losses.Node, condition, phase), (status.Survives, cloud.World.Condition("FaultTolerant")!.Status, status.Phase));
    }

    [Fact]
    public void A_cluster_on_one_node_is_ready_and_can_be_drained()
    {
        var cloud = new CloudWorld(6);
        cloud.Nodes.RemoveRange(1, 2);
        cloud.World.All<V1Pod>().ForEach(pod => pod.Spec.NodeName = "w1");
        cloud.World.Settle(2);

        Assert.Equal(("Ready", Losses.Copy, 0), (cloud.World.Status.Phase, cloud.World.Status.Survives, cloud.MinAvailable("-storage")));
    }
}
