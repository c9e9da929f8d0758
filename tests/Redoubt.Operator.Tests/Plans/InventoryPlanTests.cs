using Redoubt.Control.Resources;
using Redoubt.Control.Status;
using Redoubt.Operator.Planning;
using Redoubt.Operator.Planning.Branches;
using Redoubt.Operator.Tests.Branches;
using Redoubt.Operator.Tests.Gateways;

namespace Redoubt.Operator.Tests.Plans;

/// <summary>What the operator makes of branches and snapshots that copies lack.</summary>
public sealed class InventoryPlanTests
{
    private static readonly HoldingReport Snapshot = new(HoldingKinds.Snapshot, "pin", "monday", "0/100");

    [Fact]
    public void A_cluster_is_degraded_while_a_copy_lacks_a_snapshot()
    {
        Assert.Equal("Ready", ClusterPlanner.Plan(With("ready", Snapshot, _ => false)).Status!.Phase);
        var status = ClusterPlanner.Plan(With("ready", Snapshot, pod => pod.EndsWith('1'))).Status!;
        Assert.Equal(("Degraded: holders", "monday"), (status.Phase, status.Incomplete!.Single().Name));
        Assert.Contains(status.Conditions!, c => c.Type == ConditionTypes.Reconciling);
    }

    [Fact]
    public void A_cluster_is_degraded_while_the_copying_of_a_branch_is_stalled()
    {
        var branch = new HoldingReport(HoldingKinds.Branch, "volume", "past", "0/1");
        var seen = With("ready", branch with { Stall = "no space left" }, _ => false);
        var status = ClusterPlanner.Plan(seen).Status!;
        Assert.StartsWith("Degraded", status.Phase, StringComparison.Ordinal);
        Assert.Contains("stalled (no space left)", status.Incomplete!.Single().Message, StringComparison.Ordinal);
        Assert.Contains(status.Conditions!, c => c.Type == ConditionTypes.Stalled);

        var resumed = With("ready", branch, _ => false);
        resumed.Cluster.Status = status;
        Assert.Equal("Ready", ClusterPlanner.Plan(resumed).Status!.Phase);
    }

    [Fact]
    public void No_volume_is_given_up_while_another_copy_lacks_a_snapshot()
    {
        Assert.NotEmpty(ClusterPlanner.Plan(With("storage-volume-deleting", Snapshot, _ => false)).Acts());
        Assert.Empty(ClusterPlanner.Plan(With("storage-volume-deleting", Snapshot, pod => !pod.EndsWith('0'))).Acts());
    }

    [Fact]
    public void A_lost_snapshot_says_so()
    {
        var seen = With("ready", Snapshot, _ => true);
        var status = seen.Cluster.Status = ClusterPlanner.Plan(seen).Status!;
        var snapshot = new DatabaseSnapshot
        {
            Metadata = new() { Name = "monday" },
            Spec = new() { Cluster = "demo" },
            Status = new() { Pin = Snapshot.Id, VolumeId = status.VolumeId },
        };
        var told = SnapshotPhases.Made(snapshot, seen.Cluster, seen.Claims, seen.Now);
        Assert.Equal(("Degraded: data lost", SnapshotPhases.Gone), (status.Phase, told.Phase));
        Assert.StartsWith("Snapshot monday is lost", told.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_lost_branch_says_so_and_can_be_reset()
    {
        var view = BranchPlannerTests.Idle();
        var branch = new HoldingReport(HoldingKinds.Branch, view.Branch.Status!.VolumeId!, "pr-1", "0/100");
        view.Cluster!.Status!.Incomplete = ClusterPlanner.Plan(With("ready", branch, _ => true)).Status!.Incomplete;
        view.Branch.Status = BranchPlanner.Plan(view).Status;
        Assert.Equal(BranchPhases.Lost, view.Branch.Status!.Phase);

        view.Branch.Spec = view.Branch.Spec with { Reset = "again" };
        Assert.NotNull(BranchPlanner.Plan(view).Status!.Next);
    }

    private static ClusterSnapshot With(string name, HoldingReport holding, Func<string, bool> lacks)
    {
        var seen = Observations.Of(name);
        return seen with
        {
            Reports = seen.Reports.ToDictionary(r => r.Key, r => r.Value.Storage is not { } storage ? r.Value : r.Value with
            {
                Storage = storage with { Holdings = [holding with { LacksPin = lacks(r.Key) }] },
            }),
        };
    }
}
