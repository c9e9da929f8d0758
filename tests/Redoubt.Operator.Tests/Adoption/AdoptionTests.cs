using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using k8s;
using k8s.Models;
using Redoubt.Control.Environments;
using Redoubt.Control.Resources;
using Redoubt.Control.Streams;
using Redoubt.Operator.Planning;
using Redoubt.Operator.Planning.Adoption;
using Redoubt.Operator.Reconcile;
using Redoubt.Operator.Runtime;
using Redoubt.Operator.Tests.Branches;
using Redoubt.Operator.Tests.Runtime;
using Redoubt.Operator.Tests.Streams;
using Redoubt.Orchestration.Storage;

namespace Redoubt.Operator.Tests.Adoption;

/// <summary>Objects that are absent delete nothing, and objects that come back find their data.</summary>
[Full]
public sealed partial class AdoptionTests : IAsyncLifetime
{
    private static readonly ResourceType Snapshots = ResourceType.DatabaseSnapshots, Branches = ResourceType.DatabaseBranches;
    private OperatorHarness _harness = null!;

    private Registry Registry => _harness.Registry;

    public async ValueTask InitializeAsync()
    {
        _harness = await BranchHarness.StartAsync();
        _harness.Snapshots.Answers = true;
        await TakeAsync("first");
    }

    public ValueTask DisposeAsync() => _harness.DisposeAsync();

    [Theory]
    [InlineData(1, false, true)]
    [InlineData(2, true, true)]
    [InlineData(3, true, false)]
    public async Task Objects_that_come_back_in_any_order_have_their_data(int seed, bool ofOldRelease, bool operatorRuns)
    {
        await FillAsync();
        string before = Data();
        int calls = _harness.Branches.Calls.Count;
        var backup = await BackUpAsync(ofOldRelease);
        backup.Lose(_ => true);
        new Random(seed).Shuffle(backup.Objects);
        if (operatorRuns)
        {
            _harness.StartOperator();
        }

        foreach (var (type, value) in backup.Objects)
        {
            backup.Restore(type, value);
            await (operatorRuns ? _harness.PassAsync(TimeSpan.FromMilliseconds(250)) : Task.CompletedTask);
        }

        if (!operatorRuns)
        {
            _harness.StartOperator();
        }

        await SkipUntilAsync(() => _harness.Cluster()!.Status?.VolumeId is not null);
        await _harness.ReadyAsync();
        await _harness.UntilAsync(() => Data() == before, () => $"all is as before:\n{before}\nnow:\n{Data()}");
        Assert.DoesNotContain(_harness.Branches.Calls.Skip(calls), call => call is StorageCall.Create or StorageCall.Delete);

        // What was adopted is deleted like anything else.
        foreach (var (type, value) in backup.Objects.Where(o => o.Type == Snapshots || o.Type == Branches))
        {
            Registry.Delete(type, "default", value.Name(), new DeleteOptions());
        }

        await IsFreedAsync();
    }

    [Fact]
    public async Task Data_without_objects_stays_and_is_reported_with_commands_that_delete_it()
    {
        await FillAsync();
        (await BackUpAsync()).Lose(type => type == Snapshots || type == Branches || type == ResourceType.ChangeStreams);
        _harness.ApplyBranch("other");
        _harness.StartOperator();
        string[] orphans = ["branch pr-1", "snapshot first", "snapshot second", "snapshot demo-until-", "kept volume", "replication slot"];
        await SkipUntilAsync(() => orphans.All(orphan => Orphans().Contains(orphan, StringComparison.Ordinal)));
        Assert.Equal((3, 2, 2), (_harness.Snapshots.Stored.Count, _harness.Branches.Stored.Count, Claims().Count));

        using var plugin = await PluginRunner.OfAsync(_harness);
        Assert.Contains("pg_drop_replication_slot", await plugin.RunAsync(0, "status", "demo"));
        Assert.Contains("Choose another name", await plugin.ErrorAsync(1, "branch", "create", "pr-1"));
        await plugin.RunAsync(0, "snapshot", "demo", "second");
        Assert.Equal((4, 2), (_harness.Snapshots.Stored.Count, _harness.Branches.Stored.Count));
        Registry.Delete(Snapshots, "default", "second", new DeleteOptions());
        Registry.Delete(Branches, "default", "other", new DeleteOptions());

        var commands = Regex.Matches(
            Orphans(), @"(?:pr-1|second|volume \S+): kubectl -n default annotate pvc -l (\S+)=(\S+) \S+ (\S+)=(\S+)");
        foreach (var words in commands.Select(command => command.Groups))
        {
            var claim = Claims().Single(c => c.Text("metadata", "labels", words[1].Value) == words[2].Value);
            Annotate(ResourceType.Claims, claim.Name(), words[3].Value, words[4].Value);
        }

        await IsFreedAsync();
        _harness.Node.More["*"] = new JsonObject { ["slots"] = new JsonArray() };
        await SkipUntilAsync(() => Orphans().Length == 0);
    }

    [Fact]
    public async Task An_old_backup_neither_takes_a_deleted_snapshot_again_nor_repeats_a_restore()
    {
        await TakeAsync("deleted");
        await _harness.StopOperatorAsync();
        AskForRestore();
        var backup = new NamespaceBackup(Registry);
        _harness.Apply(BranchHarness.ClusterSpec);
        Registry.Delete(Snapshots, "default", "deleted", new DeleteOptions());
        _harness.StartOperator();
        await _harness.UntilAsync(() => _harness.Snapshots.Stored.Count == 1, () => "a deletion without an operator counts");
        await RestoreInPlaceAsync();
        string volume = _harness.Cluster()!.Status!.VolumeId!;

        await _harness.StopOperatorAsync();
        backup.Lose(type => type != ResourceType.Claims && type != ResourceType.Secrets);
        backup.Restore((type, _) => type.Group == DatabaseCluster.Group);
        _harness.StartOperator();
        await SkipUntilAsync(() => Snapshot("deleted")?.Phase == SnapshotPhases.Gone && Snapshot("first")?.Phase == SnapshotPhases.Ready);
        await _harness.ReadyAsync();
        var status = _harness.Cluster()!.Status!;
        Assert.Equal((volume, "once", 2), (status.VolumeId, status.RestoredTo, _harness.Snapshots.Stored.Count));

        Annotate(Snapshots, "deleted", RecordAnnotation.Key, RecordAnnotation.New);
        await _harness.UntilAsync(() => Snapshot("deleted")?.VolumeId == volume, () => "it is taken when that is asked for");
    }

    [Fact]
    public async Task A_cluster_waits_for_its_claims_and_leaves_a_volume_that_later_claims_have_replaced()
    {
        await RestoreInPlaceAsync();
        string volume = _harness.Cluster()!.Status!.VolumeId!;
        var backup = await BackUpAsync(ofOldRelease: true);
        backup.Lose(_ => true);
        backup.Restore((type, _) => type == ResourceType.DatabaseClusters);
        _harness.Clock.Skip(ClusterAdoption.Grace);
        _harness.StartOperator();
        await _harness.UntilAsync(() => _harness.Cluster()!.Status?.Phase == ClusterAdoption.Adopting, Data);
        await _harness.ObserveAsync(TimeSpan.FromSeconds(1));
        Assert.Empty(Claims().Concat(Registry.List(ResourceType.Secrets, "default")));

        backup.Restore((type, name) => (type == ResourceType.Secrets && name != "demo-tls-v2") || name == "demo-storage-0");
        await _harness.UntilAsync(() => _harness.Cluster()!.Status!.Message!.Contains("spec.restoreTo", StringComparison.Ordinal), Data);
        Annotate(_harness.ClusterType, "demo", RecordAnnotation.Key, RecordAnnotation.New);
        await _harness.ReadyAsync();
        backup.Restore((_, name) => name is "demo-tls-v2" or "demo-storage-v2-0");
        await _harness.UntilAsync(
            () => _harness.Pods(Names.Compute).Count == 0 && _harness.Condition("Degraded")?.Reason == "RetainedVolumesDiffer", Data);
        await _harness.ObserveAsync(TimeSpan.FromSeconds(1));
        Registry.Patch(
            _harness.ClusterType, "default", "demo", Registry.MergePatch, new JsonObject { ["status"] = null }, "status", new("user"));
        await _harness.ReadyAsync();
        Assert.Equal((volume, 2), (_harness.Cluster()!.Status!.VolumeId, Claims().Count));
    }

    [Fact]
    public async Task A_deletion_waits_neither_for_storage_nor_for_an_operator_that_is_uninstalled()
    {
        string pin = Snapshot("first")!.Pin!;
        _harness.ApplyBranch("pr-1");
        await _harness.PhaseAsync("pr-1", BranchPhases.Sleeping);
        (_harness.Snapshots.Answers, _harness.Branches.Answers) = (false, false);
        Registry.Delete(Snapshots, "default", "first", new DeleteOptions());
        Registry.Delete(Branches, "default", "pr-1", new DeleteOptions());
        await SkipUntilAsync(() => Registry.List(Snapshots).Count + Registry.List(Branches).Count == 0);

        // The orders outlive the operator, and a new object does not adopt what they name.
        await _harness.StopOperatorAsync();
        (_harness.Snapshots.Answers, _harness.Branches.Answers) = (true, true);
        var taking = TakeAsync("first");
        _harness.StartOperator();
        await taking;
        await _harness.UntilAsync(
            () => _harness.Snapshots.Stored.Values.ToList() is [var only] && only.Id != pin && _harness.Branches.Stored.IsEmpty
                && !Claims().Single().ToJsonString().Contains("delete.redoubt.dev", StringComparison.Ordinal),
            Data);

        Registry.Delete(_harness.ClusterType, "default", "demo", new DeleteOptions());
        await _harness.UntilAsync(() => !IsHeld(), () => "no finalizer outlives the cluster");
        _harness.Apply(BranchHarness.ClusterSpec);
        await _harness.UntilAsync(IsHeld, () => "it is back");
        await _harness.StopOperatorAsync();
        using var client = _harness.Client();
        Assert.Equal(0, await Uninstall.RunAsync(new KubeApi(client), null, [], force: true, TextWriter.Null, TextWriter.Null));
        Assert.False(IsHeld());

        bool IsHeld() => Registry.Get(Snapshots, "default", "first").At("metadata", "finalizers") is JsonArray { Count: > 0 };
    }

    private IReadOnlyList<JsonObject> Claims() => Registry.List(ResourceType.Claims, "default");

    private string Orphans() => _harness.Condition(ConditionTypes.Orphans)?.Message ?? "";

    private DatabaseSnapshotStatus? Snapshot(string name) =>
        KubernetesJson.Deserialize<DatabaseSnapshot>(Registry.Get(Snapshots, "default", name)).Status;

    private void Annotate(ResourceType type, string name, string key, string value) =>
        Registry.Change(type, "default", name, changed => changed.Child("metadata").Child("annotations")[key] = value);

    private Task TakeAsync(string name)
    {
        _harness.Create(
            $"{{apiVersion: redoubt.dev/v1alpha1, kind: DatabaseSnapshot, metadata: {{name: {name}}}, spec: {{cluster: demo}}}}");
        return _harness.UntilAsync(
            () => ObjectRecord.On(KubernetesJson.Deserialize<DatabaseSnapshot>(Registry.Get(Snapshots, "default", name))).HasPast, Data);
    }

    private void AskForRestore() => _harness.Apply("{storage: {copies: 1}, gateway: {}, restoreTo: {id: once, snapshot: first}}");

    private async Task RestoreInPlaceAsync()
    {
        AskForRestore();
        await _harness.UntilAsync(
            () => _harness.Cluster()!.Status!.Restore?.Copied == true && _harness.Pods(Names.Storage).Count == 1, Data);
        await _harness.ReadyAsync();
    }

    /// <summary>A kept volume with two snapshots, and a later snapshot, a masked branch that was reset, and a stream.</summary>
    private async Task FillAsync()
    {
        await RestoreInPlaceAsync();
        await TakeAsync("second");
        _harness.ApplyBranch("pr-1", "reset: once, script: {sql: SELECT 1}");
        await _harness.PhaseAsync("pr-1", BranchPhases.Sleeping);
        Guid? owner = null;
        _harness.Node.Streams = pod =>
        {
            var id = StreamFormats.Read(KubernetesJson.Deserialize<V1Pod>(pod).Variable(Variables.StreamDefinition)!)!.Id;
            var report = id == (owner ??= id)
                ? StreamCases.Streaming
                : StreamCases.Streaming with { State = StreamStates.Waiting, Position = null, DestinationOwner = owner };
            return JsonSerializer.SerializeToNode(report, StreamJson.Default.ChangeStreamReport)!.AsObject();
        };
        _harness.Create(
            "{apiVersion: redoubt.dev/v1alpha1, kind: ChangeStream, metadata: {name: orders}, "
            + "spec: {cluster: demo, kafka: {brokers: ['k:1']}}}");
        await _harness.UntilAsync(() => Data().Contains("orders Streaming", StringComparison.Ordinal), Data);
        _harness.Node.More["*"] = new JsonObject { ["slots"] = new JsonArray(StreamIdentity.SlotOf(owner!.Value)) };
        await _harness.ReadyAsync();
    }

    private async Task<NamespaceBackup> BackUpAsync(bool ofOldRelease = false)
    {
        await _harness.ReplanAsync();
        await _harness.StopOperatorAsync();
        return new NamespaceBackup(Registry) { IsOfOldRelease = ofOldRelease };
    }

    private Task IsFreedAsync() => SkipUntilAsync(() => Claims().Count == 1 && _harness.Branches.Stored.IsEmpty
        && _harness.Snapshots.Stored.Keys.All(s => s.Volume != _harness.Cluster()!.Status!.VolumeId));

    private Task SkipUntilAsync(Func<bool> condition) => _harness.UntilAsync(
        () =>
        {
            _harness.Clock.Skip(TimeSpan.FromMilliseconds(_harness.IsIdle ? 500 : 0));
            return condition();
        },
        () => $"{Data()}\n{_harness.Cluster()?.Status?.Message}\n{Orphans()}");

    /// <summary>Which data each object stands for, what storage holds, and the passwords.</summary>
    private string Data()
    {
        string[] fields = ["phase", "volumeId", "pin", "lsn", "slot", "position", "reset", "scripts", "restoredTo"];
        ResourceType[] kinds = [ResourceType.DatabaseClusters, Snapshots, Branches, ResourceType.ChangeStreams];
        string[] lines =
        [
            .. kinds.SelectMany(kind => Registry.List(kind))
            .Select(o => $"{o.Name()} {string.Join(' ', fields.Select(f => o.At("status", f)))}"),
            .. Registry.List(Snapshots).Select(s => KubernetesJson.Deserialize<DatabaseSnapshot>(s).StoredName()),
            .. Claims().Select(c => $"{c.Name()} {c.Text("metadata", "labels", Names.VolumeLabel)}"),
            .. Registry.List(ResourceType.Secrets, "default")
                .Select(s => $"{s.Name()} {s.Text("data", "password")} {s.Objects("metadata", "ownerReferences").Count()}"),
            .. _harness.Snapshots.Stored.Values.Select(s => s.Id).Order(StringComparer.Ordinal),
            .. _harness.Branches.Stored.Values.Select(b => b.Volume),
        ];
        return string.Join('\n', lines);
    }
}
