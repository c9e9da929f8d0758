using System.Text.Json.Nodes;
using Redoubt.Control.Resources;
using Redoubt.Control.Restores;
using Redoubt.Operator.Planning;
using Redoubt.Operator.Runtime;

namespace Redoubt.Operator.Tests.Runtime;

/// <summary>A cluster is put back to an earlier moment of its own, once for each request. What the data are then is checked end to end.</summary>
[Full]
public sealed class InPlaceTests
{
    /// <summary>Kills the operator after its n-th write since the request, with the answer lost or the write not sent, and starts another.</summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_request_is_met_once_though_the_operator_is_killed_after_any_write(bool answerLost)
    {
        await using var harness = await OperatorHarness.StartAsync();
        harness.Snapshots.Answers = true;
        harness.Apply("{storage: {copies: 1}}");
        await harness.ReadyAsync();
        harness.Create("{apiVersion: redoubt.dev/v1alpha1, kind: DatabaseSnapshot, metadata: {name: good, namespace: default}, spec: {cluster: demo}}");
        await harness.UntilAsync(() => Snapshots(harness).All(s => s.Text("status", "phase") == "Ready"), () => "the snapshot is kept");
        string first = harness.Cluster()!.Status!.VolumeId!;
        for (int n = 1, wasCut = 1; wasCut == 1; n++)
        {
            await harness.StopOperatorAsync();
            var cut = new CutAfter(n, answerLost);
            harness.StartOperator(cut);
            harness.Apply($"{{storage: {{copies: 1}}, restoreTo: {{id: request-{n}, snapshot: good}}}}");
            await harness.UntilAsync(() => cut.Cut.Task.IsCompleted || IsDone(harness, n), () => $"request {n} is met, or the operator is cut off, now: {k8s.KubernetesJson.Serialize(harness.Cluster()!.Status!)} {string.Join("\n", harness.Registry.List(BuiltInTypes.Pods, "default").Select(p => p.ToJsonString()))}");
            wasCut = cut.Cut.Task.IsCompleted ? 1 : 0;
            await harness.StopOperatorAsync();
            harness.StartOperator();
            await harness.UntilAsync(() => IsDone(harness, n), () => $"request {n} is met, now: {k8s.KubernetesJson.Serialize(harness.Cluster()!.Status!)}");
            await harness.ReadyAsync();

            var status = harness.Cluster()!.Status!;
            Assert.Equal(n + 1, status.StorageGeneration);
            Assert.Equal((first, 1), (status.Restore!.VolumeId, status.Restore.StorageGeneration));
            Assert.Equal(n, Snapshots(harness).Count(s => s.Name().StartsWith("demo-until-", StringComparison.Ordinal)));
            await harness.UntilAsync(() => harness.Pods(Names.Storage).Select(p => p.Name()).SequenceEqual([$"demo-storage-v{n + 1}-0"]), () => "the copies of before end, as nobody needs their pages any more");
            Assert.True(n < 60, "a restore takes fewer writes");
        }
    }

    [Fact]
    public async Task Storage_is_told_which_volume_it_replaces_and_which_it_is_forked_from()
    {
        const string Archived = "storage: {copies: 1}, objectStore: {url: 's3://backups/demo', region: here}";
        await using var harness = await OperatorHarness.StartAsync();
        harness.Snapshots.Answers = true;
        harness.Apply($"{{{Archived}}}");
        await harness.ReadyAsync();
        harness.Create("{apiVersion: redoubt.dev/v1alpha1, kind: DatabaseSnapshot, metadata: {name: good, namespace: default}, spec: {cluster: demo}}");
        string first = harness.Cluster()!.Status!.VolumeId!;
        for (int n = 1; n <= 2; n++)
        {
            string replaced = harness.Cluster()!.Status!.VolumeId!;
            harness.Apply($"{{{Archived}, restoreTo: {{id: request-{n}, snapshot: good}}}}");
            await harness.UntilAsync(() => IsDone(harness, n), () => $"request {n} is met");
            string document = harness.Registry.Get(BuiltInTypes.ConfigMaps, "default", Names.RestoreObject("demo", n + 1)).Text("data", "restore.json")!;
            Assert.Equal(new VolumeFork(replaced, first, "0/2000000", DateTimeOffset.UnixEpoch),
                RestoreDocument.Parse(System.Text.Encoding.UTF8.GetBytes(document)).Fork);
        }
    }

    [Fact]
    public async Task What_was_before_stays_as_long_as_a_snapshot_of_it()
    {
        await using var harness = await OperatorHarness.StartAsync();
        harness.Snapshots.Answers = true;

        // In the manifest of a new cluster a request does nothing; neither does one that names nothing that there is.
        harness.Apply("{storage: {copies: 3}, restoreTo: {id: old, snapshot: good}}");
        await harness.ReadyAsync();
        Assert.Equal("old", harness.Cluster()!.Status!.RestoredTo);
        Assert.Throws<ApiException>(() => harness.Apply("{storage: {copies: 3}, restoreTo: {id: old, snapshot: other}}"));
        harness.Apply("{storage: {copies: 3}, restoreTo: {id: new, snapshot: good}}");
        await harness.UntilAsync(() => harness.Condition("Degraded") is { Reason: "RestoreFailed" } c && c.Message.Contains("no DatabaseSnapshot good", StringComparison.Ordinal), () => "it is told");
        Assert.True(OperatorHarness.Is(harness.Cluster(), "Ready"));

        harness.Create("{apiVersion: redoubt.dev/v1alpha1, kind: DatabaseSnapshot, metadata: {name: good, namespace: default}, spec: {cluster: demo}}");
        await harness.UntilAsync(() => harness.Cluster()!.Status!.RestoredTo == "new", () => "it is met once there is the snapshot");
        await harness.ReadyAsync();
        string before = harness.Cluster()!.Status!.Restore!.Before!;
        Assert.Contains(harness.Events("Restoring"), e => e.Text("message")!.Contains($"kubectl redoubt restore demo --snapshot {before}", StringComparison.Ordinal));
        Assert.Equal(6, Claims(harness).Count);
        await harness.UntilAsync(
            () => harness.Registry.Get(BuiltInTypes.DisruptionBudgets, "default", "demo-storage").At("spec", "minAvailable")!.ToString() == "2", () => "the earlier volume lies still");

        // What was before can be had as another cluster too: the old copies run until its pages are copied.
        harness.Node.SegmentStates["trial-storage-0"] = "repairing";
        harness.Apply($"{{storage: {{copies: 1}}, bootstrap: {{snapshot: {{name: {before}}}}}}}", "trial");
        await harness.UntilAsync(() => harness.Pods(Names.Storage).Count(p => p.Name().StartsWith("demo-storage-", StringComparison.Ordinal)) == 6, () => "the old copies run");
        harness.Node.SegmentStates["trial-storage-0"] = "complete";
        harness.SkipPause();
        await harness.UntilAsync(() => harness.Cluster("trial")!.Status!.Restore is { Copied: true } && harness.Pods(Names.Storage).Count == 4, () => "the trial has its pages, and the old copies end");

        var type = ResourceType.DatabaseSnapshots;
        harness.Registry.Delete(type, "default", "good", new DeleteOptions());
        harness.Apply("{storage: {copies: 3}, restoreTo: {id: new, snapshot: good}, postgres: {parameters: {work_mem: 9MB}}}");
        await harness.ReadyAsync();
        Assert.Equal(6, Claims(harness).Count);
        harness.Registry.Delete(type, "default", before, new DeleteOptions());
        await harness.UntilAsync(() => Claims(harness).Count == 3, () => "the room is given back");
        Assert.All(Claims(harness), c => Assert.StartsWith("demo-storage-v2-", c.Name(), StringComparison.Ordinal));
    }

    [Fact]
    public async Task Another_number_of_groups_is_met_by_another_volume_though_the_operator_is_killed_meanwhile()
    {
        await using var harness = await OperatorHarness.StartAsync();
        harness.Snapshots.Answers = true;
        harness.Apply("{storage: {copies: 1}}");
        await harness.ReadyAsync();
        for (int n = 1, wasCut = 1; wasCut == 1; n++)
        {
            await harness.StopOperatorAsync();
            var cut = new CutAfter(4 * n, answerLost: n % 2 == 0);
            harness.StartOperator(cut);
            int groups = 1 + (n % 3);
            harness.Apply($"{{storage: {{copies: 1, groups: {groups}}}}}");
            await harness.UntilAsync(() => cut.Cut.Task.IsCompleted || IsDone(groups), () => $"there are {groups} groups, or the operator is cut off, now: {k8s.KubernetesJson.Serialize(harness.Cluster()!.Status!)}");
            wasCut = cut.Cut.Task.IsCompleted ? 1 : 0;
            await harness.StopOperatorAsync();
            harness.StartOperator();
            await harness.UntilAsync(() => IsDone(groups), () => $"there are {groups} groups, now: {k8s.KubernetesJson.Serialize(harness.Cluster()!.Status!)}");
            Assert.Equal(n + 1, harness.Cluster()!.Status!.StorageGeneration);
            await harness.UntilAsync(
                () => Snapshots(harness).Count == 0 && harness.Pods(Names.Storage).Count == 1 && Claims(harness).Count == 1, () => "nothing is left of the volume before");
            Assert.Contains($".groups-{groups}.", Claims(harness).Single().Text("metadata", "labels", Names.ShapeLabel), StringComparison.Ordinal);
            Assert.True(n < 20, "it takes fewer writes");
        }

        bool IsDone(int groups) => harness.Cluster()?.Status is { Phase: "Ready", Restore: { Copied: true } restore } status && restore.Groups == groups && status.SegmentsReady == $"{groups}/{groups}";
    }

    private static IReadOnlyList<JsonObject> Claims(OperatorHarness harness) =>
        [.. harness.Registry.List(BuiltInTypes.Claims, "default").Where(c => c.Text("metadata", "labels", Names.ClusterLabel) == "demo")];

    private static IReadOnlyList<JsonObject> Snapshots(OperatorHarness harness) =>
        [.. harness.Registry.List(ResourceType.DatabaseSnapshots, "default")];

    private static bool IsDone(OperatorHarness harness, int n) => harness.Cluster()?.Status is { Phase: "Ready" } status && status.RestoredTo == $"request-{n}" && status.Restore?.Copied == true;
}
