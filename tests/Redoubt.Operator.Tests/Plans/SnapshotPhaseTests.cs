using k8s.Models;
using Redoubt.Control.Resources;
using Redoubt.Operator.Planning;

namespace Redoubt.Operator.Tests.Plans;

/// <summary>A snapshot is Ready only while it can be restored.</summary>
public sealed class SnapshotPhaseTests
{
    [Theory]
    [InlineData("ready", true, "Ready", "holds this snapshot")]
    [InlineData("ready", false, "Gone", "is gone")]
    [InlineData("delete-3-volumes", true, "Waiting", "is being deleted with its volumes")]
    [InlineData("delete-3-retain", true, "Waiting", "retained volumes")]
    [InlineData(null, true, "Waiting", "retained volumes")]
    [InlineData(null, false, "Gone", "is gone")]
    public void The_phase_follows_the_cluster_and_its_volumes_there_and_back(string? cluster, bool hasClaims, string phase, string says)
    {
        var healthy = Observations.Of("ready");
        var snapshot = new DatabaseSnapshot
        {
            Metadata = new V1ObjectMeta(),
            Spec = new DatabaseSnapshotSpec { Cluster = "demo" },
            Status = new DatabaseSnapshotStatus { Lsn = "0/1", Pin = "7", VolumeId = healthy.Cluster.Status!.VolumeId },
        };
        var status = snapshot.Status = SnapshotPhases.Made(
            snapshot, cluster is null ? null : Observations.Of(cluster).Cluster, hasClaims ? healthy.Claims : [], healthy.Now);
        var ready = status.Conditions!.Single(c => c.Type == ConditionTypes.Ready);
        Assert.Equal((phase, phase == "Ready" ? "True" : "False"), (status.Phase, ready.Status));
        Assert.Contains(says, status.Message, StringComparison.Ordinal);

        var again = SnapshotPhases.Made(snapshot, healthy.Cluster, healthy.Claims, healthy.Now);
        Assert.Equal(("Ready", "0/1", "7"), (again.Phase, again.Lsn, again.Pin));
    }
}
