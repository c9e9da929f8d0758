using k8s.Models;
using Redoubt.Control.Resources;
using Redoubt.Control.Status;
using Redoubt.Operator.Planning;
using Redoubt.Operator.Tests.Golden;

namespace Redoubt.Operator.Tests.Moves;

/// <summary>Copies move to other volumes while the old ones serve.</summary>
public sealed class MoveTests
{
    private const string Karpenter = "karpenter.sh/disrupted";

    [Theory]
    [InlineData(3, null)]
    [InlineData(3, 1)]
    [InlineData(6, 2)]
    public void Copies_move_to_another_class_and_size_one_at_a_time_and_no_other_pod_is_replaced(int copies, int? killedAfter)
    {
        var cloud = new CloudWorld(copies);
        var world = cloud.World;
        cloud.Claims.ForEach(claim => claim.SetAnnotation("delete.redoubt.dev/branch-x", "yes"));
        var hosts = world.Pods(Names.Storage).ConvertAll(pod => pod.Spec.Hostname);
        world.Made.Clear();

        world.Change(spec => (spec.Storage.StorageClassName, spec.Storage.Size) = ("fast", "5Gi"));
        for (int round = 0; round < 14 * copies; round++)
        {
            world.Round(round % 2 == 0 ? killedAfter : null);
        }

        Assert.Equal(hosts.Select(host => $"{host}-m1"), world.NamesOf<V1PersistentVolumeClaim>());
        Assert.All(cloud.Claims, claim => Assert.Equal(
            ("fast", "5Gi", "yes"),
            (claim.Spec.StorageClassName, $"{claim.Spec.Resources.Requests["storage"]}",
                claim.GetAnnotation("delete.redoubt.dev/branch-x"))));
        Assert.Equal(hosts, world.Made.Select(pod => pod.Spec.Hostname));
        Assert.Equal((1, "Ready", "5Gi"), (cloud.MostAway, world.Status.Phase, world.Status.StorageSize));
    }

    [Fact]
    public void A_change_that_is_taken_back_leaves_the_old_volumes()
    {
        var cloud = new CloudWorld { Copies = false };
        string[] before = cloud.World.NamesOf<V1PersistentVolumeClaim>();
        cloud.World.Change(spec => spec.Storage.StorageClassName = "fast");
        cloud.World.Settle(5);
        Assert.Single(cloud.World.Pods(Names.Successor));
        Assert.Equal(3, cloud.MinAvailable("-storage"));

        cloud.World.Change(spec => spec.Storage.StorageClassName = "standard");
        cloud.World.Settle(8);

        Assert.Equal(before, cloud.World.NamesOf<V1PersistentVolumeClaim>());
        Assert.Equal((0, 2), (cloud.MostAway, cloud.MinAvailable("-storage")));
    }

    [Theory]
    [InlineData(SegmentReport.FormerMember, false)]
    [InlineData("commits may be lost", true)]
    public void A_moving_copy_warns_of_a_rollback_but_not_of_its_own_replacement(string warning, bool isShown)
    {
        string? moving = null;
        var cloud = new CloudWorld
        {
            Copies = false,
            VaryReport = (name, report) =>
                $"{name}-m1" == moving ? report with { Segments = [report.Segments[0] with { Rollback = warning }] } : report,
        };
        cloud.World.Change(spec => spec.Storage.StorageClassName = "fast");
        cloud.World.Settle(5);
        moving = cloud.Claims.Single(claim => claim.Spec.StorageClassName == "fast").Name();
        cloud.World.Settle(2);

        Assert.Equal(isShown, cloud.World.Status.Conditions!.Any(condition => condition.Type == ConditionTypes.StorageRolledBack));
    }

    [Fact]
    public void The_old_volume_stays_until_the_new_one_has_every_branch()
    {
        var cloud = new CloudWorld
        {
            VaryReport = (name, report) =>
                name.EndsWith("-m1", StringComparison.Ordinal) ? report with { Branches = new(1, 0, 1, 0) } : report,
        };
        cloud.World.Change(spec => spec.Storage.StorageClassName = "fast");
        cloud.World.Settle(20);

        Assert.Equal(["fast", "standard", "standard", "standard"], cloud.Claims.Select(claim => claim.Spec.StorageClassName).Order());
    }

    [Theory]
    [InlineData("none", "10Gi", "StorageClassMissing")]
    [InlineData("standard", "5Gi", "VolumeTooSmall")]
    public void No_copy_moves_to_a_volume_that_cannot_hold_it(string className, string size, string reason)
    {
        var cloud = new CloudWorld { VaryReport = (_, report) => report with { Disk = new(10L << 30, 5L << 30, DiskStates.Ample, "") } };
        cloud.World.Change(spec => (spec.Storage.StorageClassName, spec.Storage.Size) = (className, size));
        cloud.World.Settle(5);

        Assert.Equal((3, reason), (cloud.Claims.Count, cloud.World.Condition(ConditionTypes.Stalled)?.Reason));
    }

    [Fact]
    public void A_volume_that_has_outgrown_the_spec_does_not_shrink()
    {
        var cloud = new CloudWorld();
        cloud.Claims.ForEach(claim => claim.Spec.Resources.Requests["storage"] = new("20Gi"));
        cloud.World.Made.Clear();
        cloud.World.Settle(5);

        Assert.Empty(cloud.World.Made);
    }

    [Fact]
    public void Local_disks_leave_their_node_before_any_is_evicted()
    {
        var cloud = new CloudWorld(6) { HasLocalDisks = true };
        Assert.Equal(5, cloud.MinAvailable("-storage"));
        cloud.Nodes.Add(new NodeCase("w4", "b").Build());
        Assert.Equal(6, cloud.MinAvailable("-storage"));

        cloud.Close("cordon", "w2");
        cloud.World.Settle(20);

        Assert.Equal(["w1", "w1", "w3", "w3", "w4", "w4"], cloud.World.Pods(Names.Storage).Select(pod => pod.Spec.NodeName).Order());
        Assert.Equal((1, "aabbcc"), (cloud.MostAway, cloud.Zones));
    }

    [Theory]
    [InlineData(false, Karpenter)]
    [InlineData(true, "cordon")]
    public void Nothing_is_copied_for_a_volume_that_follows_its_pod_or_a_node_that_comes_back(bool isLocal, string how)
    {
        var cloud = new CloudWorld { HasLocalDisks = isLocal };
        cloud.Close(how, "w2");
        cloud.World.Settle(5);

        Assert.Equal((3, 2), (cloud.Claims.Count, cloud.MinAvailable("-storage")));
    }

    [Fact]
    public void Local_disks_leave_zones_that_get_no_new_node_and_spread_when_those_return()
    {
        var cloud = new CloudWorld(6) { HasLocalDisks = true };
        var world = cloud.World;
        cloud.Close(Karpenter, "w2", "w3");
        world.Settle(5);
        Assert.Equal("b", Assert.Single(world.Pods(Names.Successor)).GetLabel(Names.ZoneLabel));

        world.Now += TimeSpan.FromMinutes(2);
        world.Settle(40);
        Assert.Equal(("aaaaaa", Losses.Copy, "Degraded: placement"), (cloud.Zones, world.Status.Survives, world.Status.Phase));
        Assert.Equal("False", world.Condition(ConditionTypes.FaultTolerant)!.Status);

        cloud.OpenAll();
        world.Settle(40);
        Assert.Equal(("aabbcc", Losses.Zone, "Ready", 1), (cloud.Zones, world.Status.Survives, world.Status.Phase, cloud.MostAway));
        Assert.Equal("True", world.Condition(ConditionTypes.FaultTolerant)!.Status);
    }
}
