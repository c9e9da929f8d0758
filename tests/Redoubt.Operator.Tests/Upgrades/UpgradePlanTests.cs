using System.Text;
using Grpc.Core;
using k8s.Models;
using Redoubt.Control.Environments;
using Redoubt.Control.Gateway;
using Redoubt.Control.Resources;
using Redoubt.Control.Restores;
using Redoubt.Control.Status;
using Redoubt.Control.Upgrades;
using Redoubt.Operator.Planning;
using Redoubt.Operator.Planning.Upgrades;
using Redoubt.Operator.Tests.Branches;
using Redoubt.Orchestration.Storage;

namespace Redoubt.Operator.Tests.Upgrades;

/// <summary>A cluster's plans from a raised <c>spec.postgres.version</c> to the new volume, and every way out of that.</summary>
[Full]
public sealed class UpgradePlanTests
{
    private static RestoreToSpec Back => new() { Id = "back", Snapshot = "demo-before-18" };

    [Fact]
    public void An_upgrade_goes_through_its_phases_and_keeps_the_gateways()
    {
        var world = new UpgradeWorld(spec => spec.Replicas = 1);
        var (old, primary, gateways) = (world.Status.VolumeId!, world.Status.Primary, world.Pods(Names.Gateway));
        var secret = world.All<V1Secret>().Single(s => s.Name() == "demo-tls");
        world.Change(spec => spec.Postgres.Version = 18);
        foreach (string phase in (string[])[UpgradePhases.Rehearsing, UpgradePhases.Rehearsed, UpgradePhases.Preparing])
        {
            world.RunTo(phase);
            Assert.Equal(("Ready", 17, primary), (world.Status.Phase, world.Status.PostgresVersion, world.Status.Primary));
            Assert.StartsWith("Ready; upgrading to PostgreSQL 18: ", world.Status.Message);
            Assert.NotNull(world.Condition(ConditionTypes.Reconciling));
        }

        world.RunTo(UpgradePhases.Pausing);
        Assert.Equal(["demo-storage-0", "demo-storage-v2-0"], world.NamesOf<V1PersistentVolumeClaim>());
        world.Round();
        Assert.Equal(("Upgrading", "Upgrading to PostgreSQL 18: stopping PostgreSQL"), (world.Status.Phase, world.Status.Message));
        world.RunTo(UpgradePhases.Switched);
        world.RunUntil(() => world.Pods(Names.Storage).Count(p => p.IsLiving()) == 2);
        Assert.Equal("Upgrading", world.Status.Phase);
        world.Settle();

        AssertUpgraded(world);
        Assert.Equal(gateways, world.Pods(Names.Gateway));
        Assert.Equal(0, world.Status.Gateway!.OutdatedInstances);
        Assert.Same(secret, world.All<V1Secret>().Single(s => s.Name() == "demo-tls"));
        var certificate = world.All<V1Secret>().Single(s => s.Name() == "demo-tls-v2").Data["compute.crt"];
        Assert.StartsWith($"compute of {world.Status.VolumeId} behind {old}", Encoding.UTF8.GetString(certificate));
        string settings = world.All<V1ConfigMap>().Single(m => m.Name() == "demo-postgres").Data["gateway.json"];
        Assert.Equal(old, GatewaySettings.Parse(settings).Volume);
        Assert.Equal(("1/1", null), (world.Status.ReplicasReady, world.Status.CopyId));
        Assert.Equal(new RollbackStatus { Snapshot = "demo-before-18", Version = 17, NextXid = 800 }, world.Status.Upgrade!.Rollback);
        Assert.Equal(
            ["UpgradeRehearsing", "UpgradeRehearsed", "UpgradePausing", "UpgradeSwitched", "Upgraded"],
            world.Events.Where(e => e.StartsWith("Upgrade", StringComparison.Ordinal)));

        var jobs = world.Made.FindAll(p => p.Role() == Names.Upgrade);
        Assert.Equal(["rehearse", "upgrade"], jobs.Select(job => UpgradeWorld.Env(job, Variables.UpgradeMode)));
        Assert.Equal([null, "postgres"], jobs.Select(job => UpgradeWorld.Env(job, Variables.UpgradeSuperuser)));
        Assert.All(jobs, job => Assert.Equal(
            ("18", "unsigned", "redoubt-compute:1-pg18", "redoubt-compute:1-pg17"),
            (UpgradeWorld.Env(job, Variables.PgVersion), UpgradeWorld.Env(job, Variables.UpgradeChar), job.Spec.Containers[0].Image,
                job.Spec.InitContainers[^1].Image)));

        // The gateways' Secret outlives its volume, and is renewed.
        world.DeleteSnapshots();
        world.Now = world.Now.AddDays(80);
        world.Settle(5);
        Assert.Equal(["demo-storage-v2-0"], world.NamesOf<V1PersistentVolumeClaim>());
        Assert.Null(world.Status.Upgrade!.Rollback);
        var renewed = world.All<V1Secret>().Single(s => s.Name() == "demo-tls");
        Assert.NotEqual(secret.GetAnnotation(Names.RenewAnnotation), renewed.GetAnnotation(Names.RenewAnnotation));
        Assert.StartsWith($"gateway of {old},", Encoding.UTF8.GetString(renewed.Data["gateway.crt"]));
        Assert.Equal(gateways, world.Pods(Names.Gateway));
    }

    [Fact]
    public void An_operator_that_is_killed_after_any_write_finishes_the_upgrade()
    {
        List<int> writes = [];
        var whole = Raised();
        while (whole.Status.Upgrade?.Phase != UpgradePhases.Complete)
        {
            Assert.True(writes.Count < 80, whole.Status.Message);
            writes.Add(whole.Round());
        }

        foreach (var (round, count) in writes.Index())
        {
            for (int done = 1; done <= count; done++)
            {
                var world = Raised();
                world.Settle(round);
                world.Round(done);
                world.RunTo(UpgradePhases.Complete);
                world.Settle(4);
                AssertUpgraded(world);
            }
        }
    }

    [Fact]
    public void Lowering_the_version_in_any_round_before_the_switch_cancels_and_leaves_nothing()
    {
        for (int round = 0; Raised() is var world; round++)
        {
            world.Settle(round);
            if (world.Status.PostgresVersion == 18)
            {
                Assert.True(round > 10);
                break;
            }

            world.Change(spec => spec.Postgres.Version = 17);
            world.Settle(12);
            AssertUntouched(world);
            Assert.Equal(("Ready", null), (world.Status.Phase, world.Status.Upgrade));
        }
    }

    [Fact]
    public void Findings_wait_for_a_consent_to_that_version()
    {
        var world = new UpgradeWorld(spec => spec.PointInTimeReplicas = [new PointInTimeReplicaSpec { Name = "then", Lsn = "0/1000000" }]);
        world.Slots.AddRange(["debezium", "redoubt_stream_1"]);
        world.Outcome = world.Outcome with
        {
            Findings =
            [
                new(UpgradeFindingKinds.Slots, "These replication slots are dropped: debezium, redoubt_stream_1."),
                new(UpgradeFindingKinds.StoredText, "Text."), new(UpgradeFindingKinds.Notice, "Note."),
            ],
            StagesMs = new Dictionary<string, long> { ["upgrading"] = 200_000 },
        };
        var stream = new ChangeStream { Metadata = new() { Name = "orders" } };
        world.Vary = seen => seen with { Branches = [BranchPlannerTests.Idle().Branch], Streams = [stream], Standbys = ["far"] };
        world.Change(spec => (spec.Postgres.Version, spec.Upgrade) = (18, Consent(19, [.. UpgradeFindingKinds.NeedingConsent])));
        world.Settle(15);

        AssertUntouched(world);
        var asked = world.Condition(ConditionTypes.MajorUpgrade)!;
        Assert.Equal(("Degraded: upgrade", "False", "UpgradeNeedsConsent"), (world.Status.Phase, asked.Status, asked.Reason));
        Assert.Contains("These replication slots are dropped: debezium.", asked.Message);
        Assert.Contains("accept: [Branches, Streams, Standbys, PointInTimeReplicas, Slots, LongPause, StoredText]}", asked.Message);
        Assert.Equal(213, world.Status.Upgrade!.ExpectedPauseSeconds);
        Assert.Single(world.Status.Upgrade.Findings!, f => f.Kind == UpgradeFindingKinds.Slots);

        world.Change(spec => spec.Upgrade = Consent(18, "Branches", "Streams", "Standbys", "PointInTimeReplicas", "Slots", "LongPause"));
        world.Settle(3);
        Assert.Equal(UpgradePhases.Rehearsed, world.Status.Upgrade.Phase);
        world.Change(spec => spec.Upgrade!.Accept!.Add("StoredText"));
        world.RunTo(UpgradePhases.Complete);
        world.Settle(3);
        Assert.Equal(2, world.Made.Count(p => p.Role() == Names.Upgrade));
        Assert.Empty(world.Pods(Names.PointInTime));
    }

    [Theory]
    [InlineData("rehearsal", "it is broken")]
    [InlineData("hang", "pg_upgrade has not finished its rehearsal within 12 hours")]
    [InlineData("job", "it is broken")]
    [InlineData("deadline", "it has not finished in time")]
    [InlineData("pod", "its agent has ended")]
    [InlineData("storage", "storage refuses its temporary branch: full")]
    [InlineData("slot", "this has appeared since the rehearsal: These replication slots are dropped: late")]
    [InlineData("namesake", "somebody else has created DatabaseSnapshot demo-before-18")]
    public void After_a_failure_the_old_version_serves_until_another_attempt_is_asked_for(string fault, string failure)
    {
        var world = Raised();
        var done = world.Outcome;
        world.RunTo(fault switch { "rehearsal" or "hang" => "Rehearsing", "slot" or "namesake" => "Preparing", _ => "Pausing" });
        switch (fault)
        {
            case "hang":
                world.Outcome = new UpgradeReport { Stage = UpgradeStages.Upgrading };
                world.Settle(20);
                world.Now = world.Status.Upgrade!.Deadline!.Value;
                break;
            case "deadline":
                world.Outcome = new UpgradeReport { Stage = UpgradeStages.Upgrading };
                world.Settle(20);
                Assert.Empty(world.Pods(Names.Compute));
                world.Now = world.Status.Upgrade!.Deadline!.Value;
                break;
            case "pod":
                world.Remove(o => o is V1Pod pod && pod.Role() == Names.Upgrade);
                break;
            case "storage":
                world.Storage.After = call => _ = call is StorageCall.TakeSnapshot
                    ? throw new RpcException(new Status(StatusCode.ResourceExhausted, "full")) : 0;
                break;
            case "slot":
                world.Slots.Add("late");
                break;
            case "namesake":
                world.Add(new DatabaseSnapshot { Metadata = new() { Name = "demo-before-18", Uid = "theirs" } });
                break;
            default:
                world.Outcome = new UpgradeReport { Stage = UpgradeStages.Failed, Failure = "it is broken", Output = "fatal" };
                break;
        }

        world.RunTo(UpgradePhases.Failed);
        (world.Outcome, world.Storage.After) = (done, _ => { });
        world.Slots.Clear();
        Assert.Equal(fault == "namesake" ? 1 : 0, world.All<DatabaseSnapshot>().Count);
        world.Remove(o => o is DatabaseSnapshot);
        world.Settle(20);
        AssertUntouched(world);
        Assert.Equal((UpgradePhases.Failed, failure), (world.Status.Upgrade!.Phase, world.Status.Upgrade.Failure));
        Assert.Equal(failure == "it is broken" ? "fatal" : null, world.Status.Upgrade.Output);
        Assert.Equal("UpgradeFailed", world.Condition(ConditionTypes.Stalled)!.Reason);

        world.Change(spec => spec.Upgrade = new UpgradeSpec { Version = 18, Attempt = "2" });
        world.Settle();
        AssertUpgraded(world);
    }

    [Fact]
    public void A_lower_version_needs_a_recovery_target_of_that_version_and_can_be_raised_again()
    {
        var world = Raised();
        world.Settle();
        var gateways = world.Pods(Names.Gateway);
        world.Change(spec => spec.RestoreTo = Back);
        world.Settle(3);
        Assert.Contains("set spec.postgres.version to 17 too", world.Status.Message);
        world.Change(spec => (spec.Postgres.Version, spec.RestoreTo) = (17, null));
        world.Settle(3);
        Assert.Equal(("Degraded: version", 18), (world.Status.Phase, world.Status.PostgresVersion));
        Assert.Contains("set spec.restoreTo to the snapshot demo-before-18", world.Status.Message);

        world.Change(spec => spec.RestoreTo = Back);
        world.Settle(20);
        Assert.Equal(("Ready", 17, 3), (world.Status.Phase, world.Status.PostgresVersion, world.Status.StorageGeneration));
        Assert.Equal((null, null), (world.Status.Upgrade, world.Status.GatewayVolume));
        Assert.Empty(gateways.Intersect(world.Pods(Names.Gateway)));

        // The newer state is kept, and another cluster is made from it with its own version.
        var kept = world.All<DatabaseSnapshot>().Single(s => s.Name() == world.Status.Restore!.Before).Status!;
        var trial = new RestoreStatus { VolumeId = kept.VolumeId!, StorageGeneration = 2 };
        world.Vary = all => all with { CopiedByOthers = [trial] };
        world.Settle(3);
        Assert.Equal("18", UpgradeWorld.Env(world.Pods(Names.Storage).Single(p => p.Name() == "demo-storage-v2-0"), Variables.PgVersion));

        world.Change(spec => spec.Postgres.Version = 18);
        world.Settle();
        Assert.Equal(("Ready", 18), (world.Status.Phase, world.Status.PostgresVersion));
        Assert.Equal("demo-before-18-2", world.Status.Upgrade!.Rollback!.Snapshot);
    }

    [Fact]
    public void A_new_volume_that_never_starts_can_be_rolled_back()
    {
        var world = Raised();
        world.IsStuck = pod => pod.Name() == "demo-storage-v2-0";
        world.Settle();
        Assert.Equal((18, null), (world.Status.PostgresVersion, world.Status.Primary));
        world.Change(spec => (spec.Postgres.Version, spec.RestoreTo) = (17, Back));
        world.Settle(20);
        Assert.Equal(("Ready", 17), (world.Status.Phase, world.Status.PostgresVersion));
    }

    [Fact]
    public void The_pause_waits_until_the_new_volume_has_its_place_and_a_lost_status_ignores_that_volume()
    {
        var world = Raised();
        world.IsStuck = pod => pod.Role() == Names.Reserve && VolumeReserve.CheckedBy(pod) is null;
        world.Settle();
        Assert.Equal(("Ready", UpgradePhases.Preparing), (world.Status.Phase, world.Status.Upgrade!.Phase));

        string? volume = world.Status.VolumeId;
        world.Cluster.Status = null;
        world.Settle(3);
        Assert.Contains("was left by a cluster of shape copies-1.groups-1.pg-17", world.Status.Message);
        world.Change(spec => spec.Postgres.Version = 17);
        world.Settle(10);
        AssertUntouched(world);
        Assert.Equal(volume, world.Status.VolumeId);
    }

    [Fact]
    public void A_cluster_whose_pages_cannot_be_copied_is_degraded()
    {
        var world = Raised();
        world.Settle();
        var stalled = new HydrationReport(1, 2, "a pack is corrupt");
        world.Vary = seen => seen with
        {
            Reports = seen.Reports.ToDictionary(each => each.Key, each => each.Value.Storage is { } copy
                ? each.Value with { Storage = copy with { Segments = [.. copy.Segments.Select(s => s with { Hydrating = stalled })] } }
                : each.Value),
        };
        world.Round();
        Assert.Equal("Degraded: restore", world.Status.Phase);
        Assert.EndsWith(stalled.Problem, world.Condition("Degraded")!.Message);
    }

    [Fact]
    public void A_status_that_is_lost_while_pages_are_copied_keeps_their_source()
    {
        var world = Raised();
        world.IsStuck = pod => pod.Name() == "demo-storage-v2-0";
        world.Settle();
        var (volume, source) = (world.Status.VolumeId, world.Status.Restore!.VolumeId);
        world.DeleteSnapshots();
        world.Cluster.Status = null;
        world.Settle(5);
        Assert.Equal((volume, source, false), (world.Status.VolumeId, world.Status.Restore!.VolumeId, world.Status.Restore.Copied));
        Assert.Equal(2, world.Pods(Names.Storage).Count(p => p.IsLiving()));

        world.IsStuck = _ => false;
        world.Settle(20);
        Assert.Equal(("Ready", 18, "Complete"), (world.Status.Phase, world.Status.PostgresVersion, world.Status.Upgrade!.Phase));
        Assert.Empty(world.Storage.Stored);
        Assert.Null(Assert.Single(world.All<V1PersistentVolumeClaim>()).GetAnnotation(Names.RestoreAnnotation));
    }

    [Fact]
    public void A_cluster_with_its_own_image_keeps_it_until_the_switch_and_for_the_rollback()
    {
        var world = new UpgradeWorld(spec => spec.Images.Compute = "mine:17");
        world.Change(spec => spec.Postgres.Version = 18);
        world.Settle(3);
        Assert.EndsWith("spec.images.compute is the image of PostgreSQL 17; set it to one with PostgreSQL 18", world.Status.Message);
        world.Change(spec => spec.Images.Compute = "mine:18");
        world.RunTo(UpgradePhases.Rehearsing);
        world.Remove(o => o is V1Pod pod && pod.Role() == Names.Compute);
        world.Settle();
        Assert.Equal(["mine:17", "mine:17", "mine:18"], world.Made.Where(p => p.Role() == Names.Compute).Select(ComputeImage));
        Assert.Equal("mine:17", world.Made.First(p => p.Role() == Names.Upgrade).Spec.InitContainers[^1].Image);
        Assert.Equal("mine:17", world.Status.Upgrade!.Rollback!.ComputeImage);

        world.Change(spec => (spec.Postgres.Version, spec.RestoreTo) = (17, Back));
        world.Settle(3);
        Assert.EndsWith("set it to one with PostgreSQL 17", world.Status.Message);

        static string ComputeImage(V1Pod pod) => pod.Spec.Containers[0].Image;
    }

    [Fact]
    public void Pausing_the_cluster_never_leaves_it_without_postgresql()
    {
        var world = Raised();
        world.RunUntil(() => world.Pods(Names.Compute).Count == 0);
        world.Change(spec => spec.Paused = true);
        world.Settle(15);
        AssertUntouched(world);
        Assert.Equal("Degraded: paused", world.Status.Phase);
        world.Change(spec => spec.Paused = false);
        world.Settle();
        AssertUpgraded(world);
    }

    [Fact]
    public void Deletion_in_the_pause_retains_only_the_old_volume()
    {
        var world = Raised();
        world.RunTo(UpgradePhases.Pausing);
        world.Cluster.Metadata.DeletionTimestamp = world.Now;
        world.Settle(10);
        Assert.Empty(world.All<V1Pod>());
        Assert.Equal(["demo-storage-0"], world.NamesOf<V1PersistentVolumeClaim>());
    }

    [Fact]
    public void The_old_storage_runs_until_its_archive_has_the_last_record()
    {
        var world = Raised();
        string old = world.Status.VolumeId!;
        world.RunTo(UpgradePhases.Switched);
        world.Change(spec => spec.ObjectStore = new ArchiveSpec { Url = "s3://backups/demo" });
        world.Round();
        string file = world.All<V1ConfigMap>().Single(m => m.Name() == "demo-restore-v2").Data.Values.Single();
        var document = RestoreDocument.Parse(Encoding.UTF8.GetBytes(file));
        Assert.Equal((old, old, "0/2000000"), (document.Fork!.Replaces, document.Fork.Parent, document.Fork.Lsn));
        Assert.Equal((world.Status.Upgrade!.BranchVolumeId, "pin"), (document.Volume, document.Pin));
        world.Settle(20);
        Assert.Equal("Ready; upgrading to PostgreSQL 18: waiting until the last WAL of 17 is archived", world.Status.Message);

        world.Vary = seen => seen with
        {
            Reports = seen.Reports.ToDictionary(r => r.Key, r => r.Value.Storage is not { } storage ? r.Value : r.Value with
            {
                Storage = storage with { Segments = [storage.Segments[0] with { Archive = new() { IsWriter = true, At = "0/2000000" } }] },
            }),
        };
        world.Settle(5);
        AssertUpgraded(world);
    }

    private static UpgradeSpec Consent(int version, params string[] kinds) => new() { Version = version, Accept = [.. kinds] };

    private static UpgradeWorld Raised()
    {
        var world = new UpgradeWorld();
        world.Change(spec => spec.Postgres.Version = 18);
        return world;
    }

    private static void AssertUpgraded(UpgradeWorld world)
    {
        Assert.Equal(("Ready", 18, "Complete"), (world.Status.Phase, world.Status.PostgresVersion, world.Status.Upgrade!.Phase));
        Assert.Equal(["demo-storage-v2-0"], world.Pods(Names.Storage).Select(p => p.Name()));
        Assert.Equal(["demo-before-18"], world.NamesOf<DatabaseSnapshot>());
        AssertClean(world);
    }

    private static void AssertUntouched(UpgradeWorld world)
    {
        Assert.Equal((17, "True"), (world.Status.PostgresVersion, world.Condition(ConditionTypes.Ready)!.Status));
        Assert.Equal(["demo-storage-0"], world.NamesOf<V1PersistentVolumeClaim>());
        Assert.Empty(world.All<DatabaseSnapshot>());
        AssertClean(world);
    }

    private static void AssertClean(UpgradeWorld world)
    {
        Assert.Empty(world.Storage.Stored);
        Assert.Empty(world.Pods(Names.Upgrade).Concat(world.Pods(Names.Reserve)));
        Assert.DoesNotContain(world.All<V1Secret>(), s => s.GetLabel(Names.RoleLabel) == Names.Upgrade);
        Assert.Equal(2, world.Made.Count(p => p.Role() == Names.Gateway));
    }
}
