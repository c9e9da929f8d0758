using k8s.Models;
using Redoubt.Control.Environments;
using Redoubt.Control.Resources;
using Redoubt.Control.Status;
using Redoubt.Operator.Planning;

namespace Redoubt.Operator.Tests.Upgrades;

/// <summary>What the operator does for the volume of the old version, and for WAL that the archive lacks.</summary>
public sealed class KeptVolumePlanTests
{
    private static readonly ArchiveReport Archived =
        new() { IsWriter = true, End = "0/2000000", At = "0/2000000", Window = new() { To = "0/2000000" } };

    private static readonly ArchiveReport Stalled = new() { IsWriter = true, End = "0/1000000", LagMs = 60_000, Problem = "no answer" };

    [Fact]
    public void A_lost_claim_is_rebuilt_and_the_cluster_is_degraded_until_then()
    {
        var world = Upgraded();
        Report(world, "demo-storage-1", segment => segment with { State = SegmentStates.Repairing });

        world.Remove(o => o.Name() == "demo-storage-1");
        for (int round = 0; round < 5; round++)
        {
            world.Round();
            Assert.StartsWith("Degraded", world.Status.Phase);
        }

        var row = Assert.Single(world.Status.Incomplete!);
        Assert.Equal((HoldingKinds.Volume, 2, 3), (row.Kind, row.Holders, OldPods(world).Count));
        world.Vary = seen => seen;
        world.Settle(5);
        Assert.Equal(("Ready", 3, 0), (world.Status.Phase, OldClaims(world).Count, OldPods(world).Count));
    }

    [Fact]
    public void A_volume_that_has_finished_its_archive_gets_it_only_for_repairs()
    {
        var world = Upgraded();
        world.Change(spec => spec.ObjectStore = new ArchiveSpec { Url = "s3://backups/demo" });
        Report(world, "demo-storage-1", segment => segment with { State = SegmentStates.Repairing });
        world.Remove(o => o.Name() == "demo-storage-1");
        world.Round();
        world.Round();
        var variables = OldPods(world)[0].Spec.Containers[0].Env;
        Assert.Equal("REDOUBT_REPAIR_ARCHIVE", Assert.Single(variables, variable => variable.Value == "s3://backups/demo").Name);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_cluster_whose_archive_is_refused_gets_no_new_volume(bool restores)
    {
        var world = WithArchive();
        Report(world, "demo-storage-0", segment => segment with { Archive = new() { Problem = "differs", IsMismatch = true } });
        var target = new RestoreToSpec { Id = "back", Lsn = "0/1000000" };
        world.Change(spec => (spec.Postgres.Version, spec.RestoreTo) = restores ? (17, target) : (18, null));
        world.Settle(10);
        Assert.Contains(world.Status.Conditions!, c => c.Message.Contains("refuses its archive", StringComparison.Ordinal));
        Assert.Equal(17, world.Status.PostgresVersion);
    }

    [Fact]
    public void No_empty_claim_takes_the_place_of_one_that_the_quorum_needs()
    {
        var world = Upgraded();
        world.Remove(o => o.Name() is "demo-storage-1" or "demo-storage-2");
        world.IsStuck = pod => !OldClaims(world).Exists(claim => claim.Name() == pod.Name());
        world.Settle(5);

        Assert.Single(OldClaims(world));
        Assert.Contains("demo-storage-1, demo-storage-2: no answer", world.Status.Message);
    }

    [Fact]
    public void It_is_scrubbed_every_week_while_the_cluster_stays_ready()
    {
        var world = Upgraded();
        Report(world, "demo-storage-0", segment => segment with { IsScrubbed = false });

        world.Now = world.Now.AddDays(8);
        for (int round = 0; round < 5; round++)
        {
            world.Round();
            Assert.Equal(("Ready", 3), (world.Status.Phase, OldPods(world).Count));
        }

        Assert.Equal("1", UpgradeWorld.Env(OldPods(world)[0], Variables.ScrubAtStart));
        world.Vary = seen => seen;
        world.Settle(3);
        int made = world.Made.Count;
        world.Settle(5);
        Assert.Equal((0, made), (OldPods(world).Count, world.Made.Count));
    }

    [Fact]
    public void A_snapshot_that_no_copy_has_is_lost()
    {
        var world = Upgraded();
        Vary(world, "demo-storage-", report => report with { Holdings = [] });
        world.Now = world.Now.AddDays(8);
        world.Settle(5);

        Assert.Equal("Degraded: data lost", world.Status.Phase);
        var snapshot = Assert.Single(world.All<DatabaseSnapshot>());
        Assert.Equal(SnapshotPhases.Gone, SnapshotPhases.Made(snapshot, world.Cluster, OldClaims(world), world.Now).Phase);
        Release(world);
        Assert.Equal(("Ready", 0), (world.Status.Phase, OldClaims(world).Count));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Its_claims_outlast_its_last_snapshot_until_a_branch_is_archived_or_given_up(bool givesUp)
    {
        var world = WithArchive();
        Vary(world, "demo-storage-0", report => report with
        {
            Segments = [report.Segments[0] with { Scl = "0/2000000", Archive = Archived }],
            Holdings = [new(HoldingKinds.Branch, "id", "dev", "0/1000000") { AwaitsBackup = true }],
        });
        world.Change(spec => spec.Postgres.Version = 18);
        world.RunTo(UpgradePhases.Complete);

        Release(world);
        Assert.Equal((1, 1), (OldClaims(world).Count, OldPods(world).Count));
        Assert.Contains("redoubt.dev/discard-wal=yes", world.Condition(ConditionTypes.Progressing)!.Message);

        Resolve(world, givesUp);
        Assert.Equal((0, 0), (OldClaims(world).Count, OldPods(world).Count));
    }

    [Theory]
    [InlineData(false, false)]
    [InlineData(true, false)]
    [InlineData(false, true)]
    [InlineData(true, true)]
    public void A_deleted_cluster_keeps_its_claims_until_its_WAL_is_archived_or_given_up(bool givesUp, bool inForeground)
    {
        var world = WithArchive();
        Report(world, "demo-storage-0", segment => segment with { Scl = "0/2000000", Archive = Stalled });
        world.Round();

        world.Cluster.Metadata.DeletionTimestamp = world.Now;
        world.Remove(o => inForeground && o is V1Pod);
        world.Settle(10);
        Assert.Equal(("Deleting: archive", 1, 0), (world.Status.Phase, OldClaims(world).Count, world.Pods(Names.Compute).Count));

        Resolve(world, givesUp);
        Assert.Empty(OldClaims(world));
    }

    [Fact]
    public void A_deleted_cluster_keeps_its_storage_while_a_clone_copies_from_it()
    {
        var world = new UpgradeWorld();
        world.Change(spec => spec.DeletionPolicy = "Delete");
        var clone = new RestoreStatus { Cluster = "demo", VolumeId = world.Status.VolumeId! };
        world.Vary = seen => seen with { CopiedByOthers = [clone] };
        world.Cluster.Metadata.DeletionTimestamp = world.Now;
        world.Settle(10);
        Assert.NotEmpty(world.Pods(Names.Storage));
        Assert.Contains("cloned from a snapshot has all pages", world.Status.Message, StringComparison.Ordinal);

        world.Vary = seen => seen;
        world.Settle(10);
        Assert.Empty(OldClaims(world));
    }

    [Fact]
    public void A_deleted_cluster_keeps_claims_whose_disks_are_not_mounted()
    {
        var world = WithArchive();
        Report(world, "demo-storage-0", segment => segment with { Epoch = 0 });
        world.Cluster.Metadata.DeletionTimestamp = world.Now;
        world.Settle(10);
        Assert.Single(OldClaims(world));
        Assert.Contains("its disks are empty", world.Status.Message);

        Resolve(world, givesUp: false);
        Assert.Empty(OldClaims(world));
    }

    [Fact]
    public void A_deletion_starts_the_storage_of_a_kept_volume_whose_WAL_is_not_archived()
    {
        var world = WithArchive();
        world.Change(spec => spec.Postgres.Version = 18);
        world.RunTo(UpgradePhases.Switched);
        world.Settle(10);
        world.Cluster.Metadata.DeletionTimestamp = world.Now;
        world.Remove(o => o is V1Pod or V1Secret);
        world.Settle(10);
        Assert.Equal((2, 2), (world.All<V1PersistentVolumeClaim>().Count, world.Pods(Names.Storage).Count));
        Assert.All([1, 2], generation => Assert.Contains(Names.TlsSecret("demo", generation), world.NamesOf<V1Secret>()));

        Report(world, "demo-storage-", segment => segment with { Scl = "0/2000000", Archive = Archived });
        world.Settle(10);
        Assert.Empty(world.All<V1PersistentVolumeClaim>());
    }

    private static UpgradeWorld Upgraded()
    {
        var world = new UpgradeWorld(spec => (spec.Storage.Copies, spec.Storage.AntiAffinity) = (3, "Preferred"));
        world.Change(spec => spec.Postgres.Version = 18);
        world.Settle();
        Assert.Equal(("Ready", 3, 0), (world.Status.Phase, OldClaims(world).Count, OldPods(world).Count));
        return world;
    }

    private static UpgradeWorld WithArchive() =>
        new(spec => (spec.ObjectStore, spec.DeletionPolicy) = (new ArchiveSpec { Url = "s3://backups/demo" }, "Delete"));

    /// <summary>Deletes the snapshots of the old volume.</summary>
    private static void Release(UpgradeWorld world)
    {
        world.DeleteSnapshots();
        world.Settle(10);
    }

    private static void Resolve(UpgradeWorld world, bool givesUp)
    {
        if (givesUp)
        {
            OldClaims(world)[0].SetAnnotation("redoubt.dev/discard-wal", "yes");
        }
        else
        {
            Report(world, "demo-storage-0", segment => segment with { Scl = "0/2000000", Archive = Archived });
        }

        world.Settle(10);
    }

    private static void Report(UpgradeWorld world, string pod, Func<SegmentReport, SegmentReport> change) =>
        Vary(world, pod, report => report with { Segments = [change(report.Segments[0])] });

    private static void Vary(UpgradeWorld world, string prefix, Func<StorageReport, StorageReport> change) => world.Vary = seen => seen with
    {
        Reports = seen.Reports.ToDictionary(
            r => r.Key,
            r => r.Key.StartsWith(prefix, StringComparison.Ordinal) ? r.Value with { Storage = change(r.Value.Storage!) } : r.Value),
    };

    private static List<V1Pod> OldPods(UpgradeWorld world) =>
        world.Pods(Names.Storage).FindAll(pod => Names.StorageGeneration("demo", pod.Name()) == 1);

    private static List<V1PersistentVolumeClaim> OldClaims(UpgradeWorld world) =>
        world.All<V1PersistentVolumeClaim>().FindAll(claim => Names.StorageGeneration("demo", claim.Name()) == 1);
}
