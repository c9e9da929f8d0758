using System.Diagnostics;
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

        _world.Remove(o => o is V1PersistentVolumeClaim claim && claim.GetLabel(Names.VolumeLabel) == live);
        _world.Successors.Clear();
        _world.Settle(20);
        Assert.Equal("Ready", _world.Status.Phase);
        Assert.Single(Claims);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_new_volume_waits_until_the_old_disks_name_it_although_their_pods_are_gone(bool restores)
    {
        _world.Add(new DatabaseSnapshot { Metadata = new() { Name = "first" }, Spec = new() { Cluster = "demo" } });
        _world.Round();
        string old = _world.Status.VolumeId!;
        var target = new RestoreToSpec { Id = "back", Snapshot = "first" };
        _world.Change(spec => (spec.Postgres.Version, spec.RestoreTo) = restores ? (17, target) : (18, null));
        _world.RunUntil(() => _world.Status.VolumeId != old);

        _world.Remove(o => o is V1Pod pod && pod.IsStorage());
        _world.Round();
        Assert.Equal("demo-storage-0", Assert.Single(_world.Pods(Names.Storage)).Name());
        _world.RunUntil(() => _world.Pods(Names.Storage).Count > 1);
        Assert.Equal(_world.Status.VolumeId, _world.Successors[old]);
    }

    [Theory]
    [InlineData(false, false)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public void A_reserved_claim_stays_unless_its_own_disk_is_empty(bool hasData, bool isDeleted)
    {
        _world.Change(spec => spec.Postgres.Version = 18);
        _world.RunTo(UpgradePhases.Pausing);
        var restore = _world.BackUp();
        _world.Settle();
        restore();

        // As disks of release 0.3.0 do, or those that came back from the same backup.
        _world.Successors.Clear();
        _world.IsStuck = pod => pod.Role() == Names.Reserve;
        _world.Change(spec => spec.Postgres.Version = 17);
        _world.Cluster.Metadata.DeletionTimestamp = isDeleted ? _world.Now : null;
        _world.Settle(20);
        Assert.Equal(2, Claims.Count);

        var check = Assert.Single(_world.Pods(Names.Reserve));
        Assert.Equal("demo-storage-v2-0", Assert.Single(check.Spec.Volumes).PersistentVolumeClaim.ClaimName);
        int status = Run(check.Spec.InitContainers[0], hasData);
        var ended = new V1ContainerStatus { State = new() { Terminated = new() { ExitCode = status } } };
        check.Status = new() { Phase = status == 0 ? "Running" : "Failed", InitContainerStatuses = [ended] };
        _world.Settle(10);
        Assert.Equal(hasData ? 2 : 1, Claims.Count);
        Assert.Equal(hasData && !isDeleted, _world.Status.Message!.Contains("kubectl -n default delete pvc", StringComparison.Ordinal));
        Assert.Equal(hasData && !isDeleted ? 1 : 0, _world.Pods(Names.Reserve).Count);
    }

    /// <summary>The exit status of a container's command, with a folder of this machine as its disk.</summary>
    private static int Run(V1Container container, bool hasData)
    {
        var disk = Directory.CreateTempSubdirectory("redoubt-disk");
        disk.CreateSubdirectory(hasData ? "data" : "lost+found");
        string mount = container.VolumeMounts.Single().MountPath;
        string[] command = [.. container.Command.Select(word => word.Replace(mount, disk.FullName, StringComparison.Ordinal))];
        using var process = Process.Start(command[0], command[1..]);
        process.WaitForExit();
        disk.Delete(recursive: true);
        return process.ExitCode;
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
