using System.Collections.Concurrent;
using System.Text.Json.Nodes;
using Redoubt.Operator.Planning;
using Redoubt.Operator.Runtime;

namespace Redoubt.Operator.Tests.Runtime;

/// <summary>What the operator does when the API server, the network or it itself fails.</summary>
[Full]
public sealed class FaultTests
{
    /// <summary>Kills the operator after its n-th write, with the answer lost or the write not sent, and starts another.</summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [Full]
    public async Task An_operator_killed_after_any_write_is_carried_on_by_the_next(bool answerLost)
    {
        var expected = await NamesAfterAsync(null);
        for (var writes = 1; writes <= 26; writes++)
        {
            var cut = new CutAfter(writes, answerLost);
            var names = await NamesAfterAsync(cut);
            Assert.True(expected.SequenceEqual(names), $"After a kill at write {writes}: {string.Join(", ", names.Except(expected))} too many, {string.Join(", ", expected.Except(names))} missing");
            if (!cut.Cut.Task.IsCompleted)
            {
                break;
            }
        }
    }

    [Fact]
    public async Task Errors_of_the_server_and_slow_answers_do_not_keep_a_cluster_from_coming_up()
    {
        await using var harness = await OperatorHarness.StartAsync();
        harness.Server.Faults.Latency = TimeSpan.FromMilliseconds(10);
        harness.Server.Faults.FailNext(7, 500, (method, _) => method != "GET");
        harness.Apply("{storage: {copies: 3}}");
        await harness.ReadyAsync();
        Assert.Single(harness.Pods(Names.Compute));
    }

    [Fact]
    public async Task Watches_that_end_are_taken_up_and_too_old_ones_begin_with_a_list()
    {
        await using var harness = await OperatorHarness.StartAsync();
        harness.Apply("{storage: {copies: 3}}");
        await harness.ReadyAsync();
        for (var i = 0; i < 3; i++)
        {
            // While no watch is open something happens that none will ever tell.
            var lists = harness.Metrics.Relists.WithLabels("V1Pod").Value;
            harness.Server.Faults.FailNext(int.MaxValue, 503);
            harness.Server.Faults.DropWatches();
            var uid = harness.Registry.Get(BuiltInTypes.Pods, "default", "demo-storage-2").Uid();
            harness.Registry.Delete(BuiltInTypes.Pods, "default", "demo-storage-2", new DeleteOptions(0));
            harness.Create($"{{apiVersion: v1, kind: ConfigMap, metadata: {{name: a-later-write-{i}}}}}");
            harness.Server.Faults.Compact();
            harness.Server.Faults.FailNext(0);
            await harness.UntilAsync(() => harness.Metrics.Relists.WithLabels("V1Pod").Value > lists, () => "pods are listed again");
            await harness.UntilAsync(
                () => harness.Registry.TryGet(BuiltInTypes.Pods, "default", "demo-storage-2") is { } p && p.Uid() != uid, () => "the pod is made again");
            await harness.ReadyAsync();
        }
    }

    [Fact]
    public async Task A_write_that_the_server_refuses_for_good_shows_in_the_status()
    {
        await using var harness = await OperatorHarness.StartAsync();
        harness.Registry.Create(BuiltInTypes.ServiceAccounts, "default", Yaml.Documents($$"""
            apiVersion: v1
            kind: ServiceAccount
            metadata:
              name: demo
              labels: {app.kubernetes.io/managed-by: redoubt-operator, redoubt.dev/cluster: demo}
              ownerReferences: {{OtherOwner(harness).ToJsonString()}}
            """).Single(), new WriteOptions("somebody"));
        harness.Apply("{storage: {copies: 1}}");
        await harness.UntilAsync(
            () => harness.Cluster()?.Status?.Conditions?.Any(c => c is { Type: "Degraded", Status: "True", Reason: "ApplyFailed" }) == true,
            () => "the refusal shows");
    }

    [Theory]
    [InlineData("{apiVersion: v1, kind: Service, metadata: {name: demo-rw}, spec: {selector: {app: mine}, ports: [{port: 80}]}}")]
    [InlineData("{apiVersion: v1, kind: Secret, metadata: {name: demo-app}, data: {password: eA==}}")]
    [InlineData("{apiVersion: v1, kind: ConfigMap, metadata: {name: demo-postgres}, data: {a: b}}")]
    [InlineData("{apiVersion: v1, kind: ServiceAccount, metadata: {name: demo}}")]
    [InlineData("{apiVersion: v1, kind: Pod, metadata: {name: demo-storage-0}, spec: {containers: [{name: a, image: b}]}}")]
    public async Task What_somebody_else_has_made_is_left_alone_and_told(string manifest)
    {
        await using var harness = await OperatorHarness.StartAsync();
        var theirs = Yaml.Documents(manifest).Single();
        var type = harness.Registry.FindKind("v1", theirs.Text("kind"))!;
        var before = harness.Registry.Create(type, "default", theirs, new WriteOptions("somebody"));
        harness.Apply("{storage: {copies: 1}}");
        await harness.UntilAsync(
            () => harness.Cluster()?.Status?.Conditions?.Any(c => c is { Type: "Degraded", Status: "True", Reason: "NameTaken" } && c.Message.Contains($"{theirs.Name()} exists and does not belong to this cluster", StringComparison.Ordinal)) == true,
            () => "it is told");
        await harness.UntilAsync(
            () => harness.Registry.List(BuiltInTypes.Events, "default").Any(e => e.Text("reason") == "NameTaken" && e.Text("type") == "Warning" && e.Text("message")!.Contains("choose another name", StringComparison.Ordinal)),
            () => "an event says what to do");
        var after = harness.Registry.Get(type, "default", theirs.Name());
        Assert.Equal(before.Uid(), after.Uid());
        Assert.DoesNotContain(after.Objects("metadata", "managedFields"), f => f.Text("manager") == KubeApi.FieldManager);
        Assert.Null(after.At("metadata", "labels"));
        harness.Registry.Delete(type, "default", theirs.Name(), new DeleteOptions());
        harness.SkipPause();
        await harness.ReadyAsync();
    }

    [Fact]
    public async Task An_object_that_is_refused_does_not_keep_the_rest_from_being_made()
    {
        await using var harness = await OperatorHarness.StartAsync();
        harness.Apply("{storage: {copies: 1}}");
        await harness.ReadyAsync();
        var owner = OtherOwner(harness);
        harness.Registry.Change(BuiltInTypes.DisruptionBudgets, "default", "demo-storage", b => b["metadata"]!["ownerReferences"] = owner.DeepClone());
        await harness.UntilAsync(
            () => harness.Cluster()?.Status?.Conditions?.Any(c => c is { Type: "Degraded", Status: "True", Reason: "ApplyFailed" }) == true, () => "the refusal shows");
        harness.Node.Kill("demo-compute-1", 137);
        await harness.UntilAsync(
            () => harness.Cluster()?.Status?.Primary == "demo-compute-2" && OperatorHarness.Is(harness.Cluster(), "Ready"), () => "compute is replaced all the same");
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    [Full]
    public async Task A_definition_older_than_the_operator_is_brought_up_to_date_or_told(bool mayChange)
    {
        await using var harness = await OperatorHarness.StartAsync(withOperator: false, withDefinition: false);
        var definition = Yaml.Documents(await File.ReadAllTextAsync(Repository.PathOf("crds", "databaseclusters.redoubt.dev.yaml"))).Single();
        definition["spec"]!["versions"]![0]!["schema"]!["openAPIV3Schema"]!["properties"]!["status"]!["properties"]!.AsObject().Remove("segmentsReady");
        harness.Registry.Create(BuiltInTypes.CustomResourceDefinitions, "", definition, new WriteOptions("an older release"));
        await harness.Plane.GrantOperatorAsync(value =>
        {
            foreach (var rule in value.Objects("rules").Where(r => !mayChange && r.Strings("resources").Contains("customresourcedefinitions")))
            {
                rule["verbs"] = new JsonArray("get");
            }
        });
        foreach (var kind in mayChange ? [] : (string[])["changestreams", "databasebranches", "databasesnapshots", "snapshotschedules", "storagepools", "poolclaims"])
        {
            harness.Create(await File.ReadAllTextAsync(Repository.PathOf("crds", $"{kind}.redoubt.dev.yaml")));
        }

        await harness.UntilAsync(() => harness.Registry.FindKind("redoubt.dev/v1alpha1", "DatabaseCluster") is not null, () => "the kind is served");
        harness.StartOperator();
        harness.Apply("{storage: {copies: 1}}");
        if (!mayChange)
        {
            await harness.UntilAsync(() => harness.Events("DefinitionOld").Count > 0, () => "it is told");
            await harness.StopOperatorAsync();
            Assert.All(harness.Server.Complaints, c => Assert.Contains("cannot patch resource \"customresourcedefinitions\"", c, StringComparison.Ordinal));
            harness.Server.Complaints.Clear();
            return;
        }

        await harness.ReadyAsync();
        Assert.Equal("1/1", harness.Cluster()!.Status!.SegmentsReady);
        Assert.NotNull(harness.Registry.TryGet(BuiltInTypes.CustomResourceDefinitions, "", "databasesnapshots.redoubt.dev"));
    }

    [Fact]
    public async Task An_operator_that_starts_again_raises_no_false_alarm()
    {
        await using var harness = await OperatorHarness.StartAsync();
        harness.Apply("{storage: {copies: 3}}");
        await harness.ReadyAsync();
        await harness.StopOperatorAsync();
        var before = harness.Cluster()!.Metadata.ResourceVersion;
        var changes = new ConcurrentQueue<JsonObject>();
        await using var watch = new WatchedObjects(harness.Registry, harness.ClusterType, changes.Enqueue);
        harness.StartOperator();

        // A change that the new operator answers tells that it has looked.
        harness.Apply("{storage: {copies: 3}, postgres: {parameters: {work_mem: 9MB}}}");
        await harness.UntilAsync(() => harness.Cluster()?.Status?.ObservedGeneration == 2, () => "the new operator has looked");
        await harness.ReadyAsync();
        Assert.NotEqual(before, harness.Cluster()!.Metadata.ResourceVersion);
        await harness.UntilAsync(() => changes.Any(c => c.Integer("status", "observedGeneration") == 2), () => "the watch has come so far");
        foreach (var change in changes)
        {
            var status = k8s.KubernetesJson.Deserialize<Redoubt.Control.Resources.DatabaseCluster>(change).Status!;
            Assert.Equal("3/3", status.SegmentsReady);
            Assert.Equal("Ready", status.Phase);
        }

        Assert.True(changes.Count >= 2, "the changes of the spec and of the status were seen");
    }

    private static async Task<List<string>> NamesAfterAsync(CutAfter? cut)
    {
        await using var harness = await OperatorHarness.StartAsync(withOperator: false);
        harness.StartOperator(cut is null ? [] : [cut]);
        harness.Apply("{storage: {copies: 1}}");
        if (cut is not null)
        {
            await harness.UntilAsync(
                () => cut.Cut.Task.IsCompleted || harness.Cluster()?.Status?.Phase == "Ready", () => "the operator is cut off or through");
            await harness.StopOperatorAsync();
            harness.StartOperator();
        }

        await harness.ReadyAsync();
        ResourceType[] kinds =
        [
            BuiltInTypes.Pods, BuiltInTypes.Claims, BuiltInTypes.Services, BuiltInTypes.Secrets, BuiltInTypes.ConfigMaps, BuiltInTypes.ServiceAccounts,
            BuiltInTypes.DisruptionBudgets, BuiltInTypes.NetworkPolicies,
        ];
        return
        [
            .. kinds.SelectMany(kind => harness.Registry.List(kind, "default")
                .Where(o => o.Text("metadata", "labels", Names.ManagedByLabel) == Names.ManagedBy)
                .Select(o => $"{kind.Plural} {o.Name()}")).Order(StringComparer.Ordinal),
        ];
    }

    /// <summary>Owner references to a controller that exists: the garbage collector deletes what has no owner.</summary>
    private static JsonArray OtherOwner(OperatorHarness harness) =>
    [
        new JsonObject
        {
            ["apiVersion"] = "v1", ["kind"] = "ConfigMap", ["name"] = "other", ["controller"] = true,
            ["uid"] = harness.Registry.Create("{apiVersion: v1, kind: ConfigMap, metadata: {name: other}}").Uid(),
        },
    ];
}
