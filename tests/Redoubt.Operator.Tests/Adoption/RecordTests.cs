using k8s;
using k8s.Models;
using Redoubt.Control.Resources;
using Redoubt.Operator.Planning;
using Redoubt.Operator.Planning.Adoption;
using Redoubt.Operator.Planning.Branches;
using Redoubt.Operator.Tests.Branches;
using Redoubt.Operator.Tests.Upgrades;
using Redoubt.Protocol.V1;

namespace Redoubt.Operator.Tests.Adoption;

/// <summary>What the planners make of an object that has lost its uid and its status.</summary>
public sealed class RecordTests
{
    [Theory]
    [InlineData("""{"format":1,"name":"a","uid":"old","snapshot":{"lsn":"0/1","volumeId":"v","pin":"p"}}""", "p", true, null)]
    [InlineData("""{"format":1,"name":"b","uid":"old","snapshot":{"lsn":"0/1","volumeId":"v","pin":"p"}}""", null, false, true)]
    [InlineData("""{"format":1,"name":"a","uid":"old","new":true}""", null, false, null)]
    [InlineData("""{"format":2,"name":"a"}""", null, true, null)]
    [InlineData("[", null, true, null)]
    [InlineData("new", null, false, true)]
    public void A_stored_record_is_read(string text, string? pin, bool hasPast, bool? isNew)
    {
        var snapshot = new DatabaseSnapshot { Metadata = new() { Name = "a", Uid = "now" } };
        snapshot.SetAnnotation(RecordAnnotation.Key, text);
        var record = ObjectRecord.For(snapshot);
        Assert.Equal((pin, hasPast, isNew), (record.Snapshot?.Pin, record.HasPast, record.IsNew));
    }

    [Fact]
    public void A_kept_volume_is_released_only_by_an_order_for_each_of_its_snapshots()
    {
        var claim = new V1PersistentVolumeClaim { Metadata = new() };
        Assert.False(With("redoubt.dev/snapshots-v1", "[]"));
        Assert.False(With(
            "redoubt.dev/snapshots-v1", """[{"pin":"1","name":"k8s-a","object":"a","lsn":1,"created":1},{"pin":"2","name":"b"}]"""));
        Assert.False(With("delete.redoubt.dev/snapshot-1", "yes"));
        Assert.False(With("delete.redoubt.dev/volume-other", "yes"));
        Assert.False(With("delete.redoubt.dev/snapshot-2", "no"));
        Assert.True(With("delete.redoubt.dev/snapshot-2", "yes"));

        bool With(string key, string value)
        {
            claim.SetAnnotation(key, value);
            return new VolumeLedger("v", 1, [claim]).IsReleased;
        }
    }

    [Fact]
    public void A_finished_upgrade_does_not_run_again_and_can_be_rolled_back()
    {
        var world = new UpgradeWorld();
        world.Change(spec => spec.Postgres.Version = 18);
        world.Settle();
        var (before, claims) = (world.Status, world.NamesOf<V1PersistentVolumeClaim>());
        Save(world.Cluster);
        world.Cluster.Status = null;
        world.Events.Clear();
        world.Settle();
        Assert.Equal(
            ("Ready", before.VolumeId, "demo-before-18"),
            (world.Status.Phase, world.Status.VolumeId, world.Status.Upgrade?.Rollback?.Snapshot));
        Assert.Equal(claims, world.NamesOf<V1PersistentVolumeClaim>());
        Assert.DoesNotContain("UpgradeRehearsing", world.Events);
    }

    [Fact]
    public void A_restore_does_not_run_again_when_its_cluster_comes_back_paused()
    {
        var world = new UpgradeWorld();
        world.Change(spec => (spec.Paused, spec.RestoreTo) = (true, new() { Id = "done", Snapshot = "good" }));
        world.Cluster.Status = null;
        world.Round();
        Assert.Equal("done", world.Status.RestoredTo);
    }

    [Fact]
    public void A_cluster_without_a_record_waits_for_the_volume_of_its_restore()
    {
        var world = new UpgradeWorld();
        world.Change(spec => spec.RestoreTo = new() { Id = "done", Snapshot = "good" });
        world.Cluster.Status = null;
        world.Cluster.SetAnnotation(RecordAnnotation.Key, """{"format":1,"name":"demo","restored":true}""");
        var seen = world.Observe();
        Assert.Contains("that spec.restoreTo has made", ClusterPlanner.Plan(seen with { Now = seen.Now.AddDays(1) }).Status!.Message);
    }

    [Fact]
    public void A_promoted_standby_stays_promoted()
    {
        var world = new UpgradeWorld();
        world.Status.Restore = new RestoreStatus { VolumeId = "source", Copied = true, Follows = false };
        Save(world.Cluster);
        world.Cluster.Status = null;
        Assert.False(ClusterPlanner.Plan(world.Observe()).Status!.Restore!.Follows);
    }

    [Fact]
    public void A_branch_is_reset_only_if_its_record_proves_that_it_was_not()
    {
        var view = Returned(branch => branch.Spec = branch.Spec with { Reset = "again" });
        Assert.Null(BranchPlanner.Plan(view).Status!.Reset);
        var since = new Branch(view.Stored![0]) { Volume = $"{Guid.NewGuid()}" };
        var status = BranchPlanner.Plan(view with { Stored = [], Namesake = since }).Status!;
        Assert.Equal((since.Volume, "again"), (status.VolumeId, status.Reset));
    }

    [Fact]
    public void A_detached_branch_does_not_reopen_because_its_cluster_is_not_back_yet()
    {
        var plan = BranchPlanner.Plan(Returned(b => b.Status = b.Status! with { Detach = new() { Snapshot = "detach", Pin = "7" } }));
        Assert.Equal((null, null), (plan.Call, plan.Status!.VolumeId));
        Assert.Contains("detached into", plan.Status.Message);
    }

    [Fact]
    public void A_branch_without_a_record_is_neither_made_again_nor_unmasked_nor_expired_early()
    {
        var view = Returned(branch => (branch.Status, branch.Spec) = (null, branch.Spec with { Parent = "unknown" }));
        var lost = BranchPlanner.Plan(view with { Stored = [] }).Status!;
        Assert.Equal((BranchPhases.Lost, null), (lost.Phase, lost.Next));
        Assert.Equal(1, BranchPlanner.Plan(view with { Secrets = [] }).Status!.Scripts);

        view.Branch.Spec = view.Branch.Spec with { ExpiresAfter = "1s" };
        Assert.Contains("would expire at once", BranchPlanner.Plan(view with { Now = view.Now.AddDays(1) }).Status!.Message);
    }

    internal static void Save(IMetadata<V1ObjectMeta> value)
    {
        value.SetAnnotation(RecordAnnotation.Key, KubernetesJson.Serialize(ObjectRecord.For(value)));
        value.Metadata.Uid = $"{Guid.NewGuid()}";
    }

    private static BranchView Returned(Action<DatabaseBranch> before)
    {
        var view = BranchPlannerTests.Idle();
        before(view.Branch);
        Save(view.Branch);
        view.Branch.Status = null;
        return view;
    }
}
