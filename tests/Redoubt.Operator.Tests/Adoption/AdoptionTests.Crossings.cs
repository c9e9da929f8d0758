using System.Text.Json.Nodes;
using Redoubt.Control.Resources;
using Redoubt.Control.Restores;
using Redoubt.Operator.Planning;
using Redoubt.Operator.Planning.Adoption;
using Redoubt.Operator.Runtime;
using Redoubt.Operator.Tests.Branches;
using Redoubt.Operator.Tests.Runtime;

namespace Redoubt.Operator.Tests.Adoption;

// Where adoption meets manifests from Git, clusters that copy a snapshot, and the kept volumes of 0.3.0.
public sealed partial class AdoptionTests
{
    [Fact]
    public async Task A_sync_after_an_old_backup_repeats_no_reset()
    {
        _harness.ApplyBranch("dev");
        await _harness.PhaseAsync("dev", BranchPhases.Sleeping);
        var backup = new NamespaceBackup(Registry);
        _harness.ApplyBranch("dev", "reset: once");
        string? volume = (await _harness.PhaseAsync("dev", BranchPhases.Sleeping)).VolumeId;

        await _harness.StopOperatorAsync();
        backup.Lose(type => type == Branches);
        backup.Restore((type, _) => type == Branches);
        _harness.Clock.Skip(ClusterAdoption.Grace);
        _harness.StartOperator();
        Assert.Equal(volume, (await _harness.PhaseAsync("dev", BranchPhases.Sleeping)).VolumeId);
        _harness.ApplyBranch("dev", "reset: once");
        var synced = await _harness.PhaseAsync("dev", BranchPhases.Sleeping);
        Assert.Equal((volume, "once"), (synced.VolumeId, synced.Reset));

        _harness.ApplyBranch("dev", "reset: twice");
        Assert.NotEqual(volume, (await _harness.PhaseAsync("dev", BranchPhases.Sleeping)).VolumeId);
    }

    [Fact]
    public async Task A_sync_after_an_old_backup_repeats_no_restore()
    {
        var backup = new NamespaceBackup(Registry);
        await RestoreInPlaceAsync();
        string? volume = _harness.Cluster()!.Status!.VolumeId;

        await _harness.StopOperatorAsync();
        backup.Lose(type => type != ResourceType.Claims && type != ResourceType.Secrets && type != Snapshots);
        backup.Restore((type, _) => type == ResourceType.DatabaseClusters);
        _harness.Clock.Skip(ClusterAdoption.Quiet);
        _harness.StartOperator();
        await _harness.ReadyAsync();
        AskForRestore();
        await _harness.UntilAsync(() => _harness.Cluster()!.Status!.RestoredTo == "once", Data);
        Assert.Equal(volume, _harness.Cluster()!.Status!.VolumeId);
    }

    [Fact]
    public async Task A_new_snapshot_is_not_one_that_an_earlier_release_has_left_in_a_kept_volume()
    {
        await RestoreInPlaceAsync();
        await _harness.StopOperatorAsync();
        Registry.Change(Snapshots, "default", "first", snapshot => snapshot.Child("metadata").Remove("finalizers"));
        Registry.Delete(Snapshots, "default", "first", new DeleteOptions());
        Annotate(ResourceType.Claims, "demo-storage-0", VolumeLedger.SnapshotsAnnotation, "");
        _harness.StartOperator();
        await SkipUntilAsync(() => Claims()[0].Text("metadata", "annotations", VolumeLedger.SnapshotsAnnotation) is [_, ..]);

        await TakeAsync("first");
        Assert.Equal(_harness.Cluster()!.Status!.VolumeId, Snapshot("first")!.VolumeId);
    }

    [Fact]
    public async Task A_new_snapshot_does_not_wait_for_a_kept_volume_that_cannot_start()
    {
        await RestoreInPlaceAsync();
        await _harness.StopOperatorAsync();
        _harness.Snapshots.SilentVolume = Snapshot("first")!.VolumeId;
        Annotate(ResourceType.Claims, "demo-storage-0", VolumeLedger.SnapshotsAnnotation, "");
        _harness.Create("{apiVersion: redoubt.dev/v1alpha1, kind: DatabaseSnapshot, metadata: {name: now}, spec: {cluster: demo}}");
        _harness.StartOperator();
        await _harness.UntilAsync(() => Snapshot("now")?.Phase is not null, Data);
        Assert.Equal("Storage of demo holds this snapshot", Snapshot("now")!.Message);
    }

    [Fact]
    public async Task The_replaced_volume_is_listed_and_makes_way_when_the_new_one_has_no_room()
    {
        const string Spec = "storage: {copies: 1}, gateway: {}, objectStore: {url: 's3://backups/demo', region: here}";
        _harness.Apply($"{{{Spec}}}");
        await _harness.ReadyAsync();
        _harness.Apply($"{{{Spec}, restoreTo: {{id: once, lsn: 0/1800000}}}}");
        await _harness.UntilAsync(() => _harness.Pods(Names.Restore).Any(pod => pod.Text("status", "phase") == "Running"), Data);
        Array.ForEach(["w1", "w2", "w3"], node => _harness.Node.Cordon(node));
        var (cluster, finder) = (_harness.Cluster()!, _harness.Pods(Names.Restore)[0]);
        var point = Planning.Builders.ObjectStoreParts.Point(cluster.Spec.ObjectStore!, new(0x1000000), new(0x1800000));
        string answer = new LocatedTarget(cluster.Status!.VolumeId!, point, "0/1800000", null, cluster.Spec.Postgres.Version, 1).ToJson();
        _harness.Node.Report(finder.Name(), status => status["containerStatuses"] = new JsonArray(new JsonObject
        {
            ["name"] = finder.Objects("spec", "containers").First().Text("name"),
            ["state"] = new JsonObject { ["terminated"] = new JsonObject { ["exitCode"] = 0, ["message"] = answer } },
        }));
        await _harness.UntilAsync(() => _harness.Pods(Names.Storage).Any(pod => pod.Name() == "demo-storage-v2-0"), Data);

        await _harness.UntilAsync(() => Claims()[0].Text("metadata", "annotations", VolumeLedger.SnapshotsAnnotation) is not null, Data);

        // It also makes way when its storage does not answer.
        _harness.Snapshots.Answers = false;
        Annotate(ResourceType.Claims, "demo-storage-0", VolumeLedger.SnapshotsAnnotation, "");
        await SkipUntilAsync(() => _harness.Pods(Names.Storage).Count == 1);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_deleted_snapshot_stays_for_a_cluster_that_copies_it_and_comes_back_last(bool isOfKeptVolume)
    {
        await (isOfKeptVolume ? RestoreInPlaceAsync() : Task.CompletedTask);
        _harness.Node.SegmentStates["twin-storage-0"] = "repairing";
        _harness.Apply("{storage: {copies: 1}, bootstrap: {snapshot: {name: first}}}", "twin");
        await _harness.UntilAsync(() => _harness.Pods(Names.Storage).Any(pod => pod.Name() == "twin-storage-0"), Data);
        Registry.List(Snapshots).ToList().ForEach(snapshot => Registry.Delete(Snapshots, "default", snapshot.Name(), new DeleteOptions()));
        await _harness.UntilAsync(() => Registry.List(Snapshots).Count == 0, Data);
        var backup = await BackUpAsync();
        Assert.True(IsStored());

        backup.Lose(_ => true);
        backup.Restore((_, name) => !name.StartsWith("twin", StringComparison.Ordinal));
        _harness.StartOperator();
        await _harness.ReadyAsync();
        await SkipUntilAsync(() => !IsStored() || Orphans().Contains("deleted snapshot first", StringComparison.Ordinal));
        backup.Restore((type, name) => type != ResourceType.DatabaseClusters && name.StartsWith("twin", StringComparison.Ordinal));
        await _harness.ObserveAsync(TimeSpan.FromSeconds(12));
        Assert.True(IsStored(), "the pages that twin lacks are deleted");

        _harness.Node.SegmentStates.Clear();
        backup.Restore((type, name) => type == ResourceType.DatabaseClusters && name == "twin");
        await SkipUntilAsync(() => !IsStored());
        Assert.True(_harness.Cluster("twin")!.Status!.Restore!.Copied);

        bool IsStored() => !_harness.Snapshots.Stored.IsEmpty
            && Claims().Any(claim => claim.Name() == "demo-storage-0" && claim.At("metadata", "deletionTimestamp") is null);
    }

    [Fact]
    public async Task The_retained_claims_of_a_clone_keep_the_snapshot_whose_pages_they_lack()
    {
        const string Spec = "{storage: {copies: 1}, bootstrap: {snapshot: {name: first}}}";
        string? pin = Snapshot("first")!.Pin;
        _harness.Node.SegmentStates["twin-storage-0"] = "repairing";
        _harness.Apply(Spec, "twin");
        await _harness.UntilAsync(() => _harness.Cluster("twin")!.Status?.Segments is [{ State: "repairing" }], Data);
        Registry.Delete(Snapshots, "default", "first", new DeleteOptions());
        Registry.Delete(_harness.ClusterType, "default", "twin", new DeleteOptions());
        await _harness.UntilAsync(() => _harness.Cluster("twin") is null && Registry.List(Snapshots).Count == 0, Data);
        await TakeAsync("second");

        _harness.Apply(Spec, "twin");
        await _harness.UntilAsync(() => _harness.Cluster("twin")!.Status?.Restore is not null, Data);
        var status = _harness.Cluster("twin")!.Status!;
        Assert.Equal((2, pin, false), (_harness.Snapshots.Stored.Count, status.Restore!.Pin, status.Restore.Copied));
        Assert.Equal(status.VolumeId, status.CopyId);

        _harness.Node.SegmentStates.Clear();
        await SkipUntilAsync(() => _harness.Snapshots.Stored.Count == 1
            && Claims().All(claim => claim.Text("metadata", "annotations", Names.RestoreAnnotation) is null));
    }

    [Fact]
    public async Task A_manifest_does_not_adopt_a_branch_that_starts_at_another_point()
    {
        _harness.ApplyBranch("look");
        string? volume = (await _harness.PhaseAsync("look", BranchPhases.Sleeping)).VolumeId;
        (await BackUpAsync()).Lose(type => type == Branches);
        _harness.ApplyBranch("look", "lsn: 0/1000000");
        _harness.StartOperator();
        await _harness.UntilAsync(() => _harness.Branch("look")!.Status?.Phase is BranchPhases.Failed or BranchPhases.Sleeping, Data);
        Assert.Contains($"{RecordAnnotation.Key}=restored", _harness.Branch("look")!.Status!.Message);

        Annotate(Branches, "look", RecordAnnotation.Key, "restored");
        _harness.Clock.Skip(ClusterAdoption.Grace);
        Assert.Equal(volume, (await _harness.PhaseAsync("look", BranchPhases.Sleeping)).VolumeId);
    }
}
