using k8s.Models;
using Redoubt.Control.Resources;
using Redoubt.Operator.Planning;
using Redoubt.Operator.Planning.Adoption;
using Redoubt.Operator.Tests.Upgrades;

namespace Redoubt.Operator.Tests.Adoption;

/// <summary>The objects of a cluster come back from before the end of its major upgrade, or one after the other.</summary>
public sealed class OlderBackupTests
{
    private readonly UpgradeWorld _world = new();

    private List<V1PersistentVolumeClaim> Claims => _world.All<V1PersistentVolumeClaim>();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Claims_that_were_reserved_at_the_backup_stay_because_the_upgrade_may_have_switched_since(bool isDeleted)
    {
        _world.Change(spec => spec.Postgres.Version = 18);
        _world.RunTo(UpgradePhases.Pausing);
        var reserved = Claims.Single(claim => claim.GetLabel(Names.ReservedLabel) is not null);
        RecordTests.Save(_world.Cluster);
        ComeBack();
        _world.Cluster.Metadata.DeletionTimestamp = isDeleted ? _world.Now : null;
        _world.Settle(10);
        Assert.Null(reserved.DeletionTimestamp());
        Assert.Empty(_world.Pods(Names.Compute));
        if (!isDeleted)
        {
            Assert.Contains($"{Names.ReservedLabel}-", _world.Condition(ConditionTypes.Degraded)!.Message);
            reserved.Labels().Remove(Names.ReservedLabel);
            ComeBack();
            _world.Now += ClusterAdoption.Grace;
            _world.Settle(10);
            Assert.Equal(("Ready", reserved.GetLabel(Names.VolumeLabel)), (_world.Status.Phase, _world.Status.VolumeId));
        }
    }

    [Fact]
    public void A_cluster_does_not_delete_the_claims_that_it_has_refused()
    {
        RecordTests.Save(_world.Cluster);
        Upgrade();
        _world.Change(spec => (spec.Postgres.Version, spec.DeletionPolicy) = (17, "Delete"));
        ComeBack();
        _world.Now += ClusterAdoption.Grace;
        _world.Settle(5);
        Assert.Contains("create a cluster of that shape to reuse the data", _world.Status.Message);

        string[] secrets = _world.NamesOf<V1Secret>();
        _world.Cluster.Metadata.DeletionTimestamp = _world.Now;
        _world.Settle(10);
        Assert.Equal(2, Claims.Count);
        Assert.Equal(secrets, _world.NamesOf<V1Secret>());
    }

    [Fact]
    public void An_upgrade_can_be_rolled_back_although_its_snapshot_and_claims_come_back_after_the_cluster()
    {
        Upgrade();
        var kept = Claims.Single(claim => claim.Name() == "demo-storage-0");
        kept.SetAnnotation(
            VolumeLedger.SnapshotsAnnotation, """[{"pin":"kept","name":"k8s-a","object":"demo-before-18","lsn":1,"created":1}]""");
        var snapshot = _world.All<DatabaseSnapshot>().Single();
        _world.Remove(o => o is DatabaseSnapshot || ReferenceEquals(o, kept));
        RecordTests.Save(_world.Cluster);
        ComeBack();
        _world.Settle(10);
        _world.Add(kept);
        _world.Settle(3);
        _world.Add(snapshot);
        _world.Settle(3);
        Assert.Equal("demo-before-18", _world.Status.Upgrade?.Rollback?.Snapshot);

        _world.DeleteSnapshots();
        _world.Settle(3);
        Assert.Null(_world.Status.Upgrade?.Rollback);
    }

    [Fact]
    public void An_upgrade_passes_on_the_finished_restore_that_only_the_claims_know()
    {
        Claims.Single().SetAnnotation("redoubt.dev/restored-to", "once");
        Upgrade();
        _world.DeleteSnapshots();
        _world.Settle(5);
        string? volume = _world.Status.VolumeId;

        _world.Change(spec => spec.RestoreTo = new RestoreToSpec { Id = "once", Snapshot = "first" });
        _world.Settle(3);
        Assert.Equal(("once", volume), (_world.Status.RestoredTo, _world.Status.VolumeId));
    }

    [Theory]
    [InlineData(UpgradePhases.Rehearsing, false)]
    [InlineData(UpgradePhases.Preparing, true)]
    [InlineData(UpgradePhases.Pausing, false)]
    [InlineData(UpgradePhases.Pausing, true)]
    public void Etcd_from_before_the_switch_neither_serves_the_old_volume_nor_deletes_the_new_one(string phase, bool isSilent)
    {
        _world.Change(spec => spec.Postgres.Version = 18);
        _world.RunTo(phase);
        _world.Round();
        var (restore, claims) = (_world.BackUp(), _world.NamesOf<V1PersistentVolumeClaim>());
        _world.Settle();
        string live = _world.Status.VolumeId!;
        restore();
        _world.Change(spec => spec.Postgres.Version = 17);
        _world.Vary = seen => isSilent ? seen with { Reports = new Dictionary<string, PodReport>() } : seen;
        _world.Settle(10);
        _world.Vary = seen => seen;
        _world.Settle(5);
        Assert.Equal(claims, _world.NamesOf<V1PersistentVolumeClaim>());
        Assert.Empty(_world.Pods(Names.Compute));
        Assert.Contains(live, _world.Condition(ConditionTypes.Degraded)!.Message);

        _world.Successors.Clear();
        _world.Settle(20);
        Assert.Equal("Ready", _world.Status.Phase);
        Assert.Single(Claims);
    }

    private void Upgrade()
    {
        _world.Change(spec => spec.Postgres.Version = 18);
        _world.Settle();
    }

    private void ComeBack()
    {
        _world.Cluster.Status = null;
        _world.Remove(o => o is V1Pod);
    }
}
