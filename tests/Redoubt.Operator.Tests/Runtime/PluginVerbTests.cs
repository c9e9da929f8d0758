using System.Text.Json.Nodes;
using k8s.Models;
using Microsoft.AspNetCore.Http;
using Redoubt.Operator.Planning;
using Redoubt.Operator.Tests.Chart;

namespace Redoubt.Operator.Tests.Runtime;

/// <summary>What the verbs of <c>kubectl redoubt</c> ask of the operator, and what they leave behind when it does not answer.</summary>
[Full]
public sealed class PluginVerbTests
{
    private const string Volume = "0b6f5a52-7c1e-4d0a-9a55-0123456789ab";
    private const string Archived = "objectStore: {url: 's3://backups/demo', region: here, secretName: keys}, retention: 7d";

    [Fact]
    public async Task Switchover_and_promote_go_through_the_operator_and_status_and_report_show_it()
    {
        await using var harness = await OperatorHarness.StartAsync();
        using var plugin = await PluginRunner.OfAsync(harness);
        harness.Apply("{storage: {copies: 1}}");
        await harness.ReadyAsync();
        Assert.Contains("kubectl scale dbc demo --replicas 1", await plugin.ErrorAsync(1, "promote"));
        harness.Apply("{storage: {copies: 1}, replicas: 2}");
        await HasReplicasAsync();
        Assert.Contains("choose one of demo-compute-2 (ready)", await plugin.ErrorAsync(1, "switchover", "--to", "a\"b"));
        Assert.EndsWith("demo-compute-3 is the primary\n", await plugin.RunAsync(0, "switchover", "--to", "demo-compute-3"));
        await HasReplicasAsync();
        string promoted = await plugin.RunAsync(0, "promote", "demo");
        Assert.StartsWith("demo follows no archive, so this is a switchover", promoted);
        Assert.EndsWith("demo-compute-2 is the primary\n", promoted);
        Assert.Equal("demo-compute-2", harness.Cluster()!.GetAnnotation(Names.PrimaryAnnotation));
        await harness.UntilAsync(() => harness.Events("Switchover").Count > 0 && harness.Events("ReplicaPromoted").Count > 0, () => "told");

        string page = await plugin.RunAsync(0, "status", "demo");
        Assert.Matches(@"demo: \w+", page);
        Assert.Matches("demo-storage-0 +0 +a +w1 +complete", page);
        Assert.Matches(@"demo-compute-2 +primary +w\d", page);
        Assert.Contains("ReplicaPromoted", page);

        harness.Create("""
            apiVersion: v1
            kind: Pod
            metadata: {name: leads, namespace: redoubt-system, labels: {app.kubernetes.io/name: redoubt-operator}}
            spec: {nodeName: w1, containers: [{name: operator, image: redoubt}]}
            """);
        await using var kubelet = ServeLogs(harness);
        Assert.Contains("log of default/demo-storage-0", await plugin.RunAsync(0, "logs", "--storage"));
        await plugin.RunAsync(0, "report", "demo", "report.tar.gz");
        await Tools.RunAsync("tar", plugin.Folder, null, "-xzf", "report.tar.gz");
        var files = Directory.GetFiles(Path.Combine(plugin.Folder, "demo-report")).ToDictionary(f => Path.GetFileName(f), File.ReadAllText);
        Assert.Equal("log of default/demo-storage-0\n", files["demo-storage-0.log"]);
        Assert.Equal("log of redoubt-system/leads\n", files["operator-leads.log"]);
        string password = harness.Registry.Get(BuiltInTypes.Secrets, "default", "demo-app").Text("data", "password")!;
        Assert.All(files.Values, text => Assert.DoesNotContain(password, text));

        Task HasReplicasAsync() => harness.UntilAsync(() => harness.Cluster()?.Status?.ReplicasReady == "2/2", () => "two replicas");
    }

    [Fact]
    public async Task A_snapshot_is_restored_as_a_new_cluster_and_in_place()
    {
        await using var harness = await OperatorHarness.StartAsync();
        using var plugin = await PluginRunner.OfAsync(harness);
        harness.Snapshots.Answers = true;
        harness.Apply("{storage: {copies: 1}}");
        await harness.ReadyAsync();
        string volume = harness.Cluster()!.Status!.VolumeId!;
        Assert.EndsWith("good is ready at 0/2000000\n", await plugin.RunAsync(0, "snapshot", "demo", "good"));
        Assert.Contains("There is no DatabaseSnapshot bad", await plugin.ErrorAsync(1, "restore", "--snapshot", "bad"));
        Assert.Contains("has no archive", await plugin.ErrorAsync(1, "restore", "--to-time", "10 minutes ago"));

        Assert.Contains("trial is ready", await plugin.RunAsync(0, "restore", "--snapshot", "good", "--as", "trial"));
        Assert.Equal(volume, harness.Cluster("trial")!.Status!.Restore!.VolumeId);
        Assert.Equal(volume, harness.Cluster()!.Status!.VolumeId);
        Assert.Equal(harness.Cluster("trial")!.Status!.VolumeId, harness.Cluster("trial")!.Status!.CopyId);
        Assert.Contains("is a snapshot of demo", await plugin.ErrorAsync(1, "restore", "trial", "--snapshot", "good"));
        Assert.Contains("trial already", await plugin.ErrorAsync(1, "restore", "demo", "--snapshot", "good", "--as", "trial"));
        harness.Registry.Delete(harness.ClusterType, "default", "trial", new DeleteOptions());
        await harness.UntilAsync(() => harness.Cluster("trial") is null, () => "it is gone, and its volumes are kept");
        Assert.Contains("kubectl delete pvc", await plugin.ErrorAsync(1, "restore", "--snapshot", "good", "--as", "trial"));

        string said = await plugin.RunAsync(0, "restore", "demo", "--snapshot", "good");
        Assert.StartsWith("Restoring demo in place to snapshot good", said);
        Assert.Contains("To undo: kubectl redoubt restore demo --snapshot demo-until-", said);
        Assert.Equal(2, harness.Cluster()!.Status!.StorageGeneration);
        Assert.Null(harness.Cluster()!.Status!.CopyId);
    }

    [Fact]
    public async Task A_new_cluster_has_the_settings_of_its_source_and_only_reads_its_archive()
    {
        await using var harness = await OperatorHarness.StartAsync(withOperator: false);
        using var plugin = await PluginRunner.OfAsync(harness);
        harness.Apply($$"""
            { {{Archived}}, paused: true, restoreTo: {id: old, lsn: 0/1}, replicas: 2, storage: {copies: 3, groups: 2},
              peer: {objectStore: {url: "s3://backups/west", region: eu-west-1} }, demote: {term: 1},
              postgres: {version: 18, parameters: {work_mem: 9MB} }, database: {name: shop}, tls: {hosts: [db.example.com]} }
            """.ReplaceLineEndings(" "));
        SetStatus(harness, "demo", $"{{volumeId: {Volume}, archive: {{lsn: 0/5, time: '2020-03-01T13:00:00Z', lagSeconds: 600}}}}");

        var run = plugin.RunAsync(0, "restore", "--to-time", "2020-03-01 13:03:00.25+01", "--as", "new");
        await harness.UntilAsync(() => harness.Cluster("new") is not null || run.IsCompleted, () => "it is created");
        const string Held = "{type: SubscriptionsHeld, status: 'True', reason: ClusterIsCopy, message: orders is held back, "
            + "lastTransitionTime: '2020-03-01T13:00:00Z'}";
        const string Mismatch = "{type: CollationMismatch, status: 'True', reason: ReindexRequired, message: REINDEX INDEX names, "
            + "lastTransitionTime: '2020-03-01T13:00:00Z'}";
        SetStatus(harness, "new", $"{{conditions: [{Ready}, {Held}, {Mismatch}]}}");
        Assert.Contains("orders is held back", await run);
        Assert.Contains("orders is held back\nREINDEX INDEX names", await plugin.RunAsync(0, "status", "new"));
        Assert.StartsWith("Restoring demo to 2020-03-01 12:03:00.25+00 as the new cluster new", await run);
        var spec = harness.Cluster("new")!.Spec;
        var from = spec.Bootstrap.Restore!;
        Assert.Equal(("s3://backups/demo", "keys"), (from.ObjectStore.Url, from.ObjectStore.SecretName));
        Assert.Equal((Volume, "2020-03-01T12:03:00.25Z"), (from.VolumeId, from.Time));
        Assert.Equal((18, "9MB", "shop"), (spec.Postgres.Version, spec.Postgres.Parameters!["work_mem"].GetString(), spec.Database.Name));
        Assert.Equal((2, 3, 2, false), (spec.Replicas, spec.Storage.Copies, spec.Storage.Groups, spec.Paused));
        Assert.All(new object?[] { spec.ObjectStore, spec.Retention, spec.RestoreTo, spec.Tls.Hosts, spec.Peer, spec.Demote }, Assert.Null);
    }

    /// <summary>All at once, so that the deadline can leave a process on a busy machine time to reach its wait.</summary>
    [Fact]
    public async Task Every_wait_ends_at_its_deadline_and_leaves_no_surprise()
    {
        await using var harness = await OperatorHarness.StartAsync(withOperator: false);
        using var plugin = await PluginRunner.OfAsync(harness);
        string[] stuck = ["demo", "shop", "source"];
        foreach (string name in stuck)
        {
            harness.Apply($"{{{Archived}, replicas: 1}}", name);
            SetStatus(harness, name, $$"""
                {volumeId: {{Volume}}, message: Stuck, primary: {{name}}-compute-1,
                 replicaPods: [{name: {{name}}-compute-2, state: ready}]}
                """);
        }

        harness.Apply($"{{{Archived}}}", "behind");
        SetStatus(harness, "behind", $"{{volumeId: {Volume}, archive: {{lsn: 0/5, time: '2020-03-01T13:00:00Z', lagSeconds: 600}}}}");
        harness.Apply("{bootstrap: {restore: {objectStore: {url: 's3://backups/demo', region: here}, follow: true}}}", "standby");
        SetStatus(harness, "standby", $"{{message: Behind, restore: {{volumeId: {Volume}, lsn: 0/1, follows: true}}}}");

        await Task.WhenAll(
            TimesOutAsync("switchover demo", "demo-compute-2 to become the primary; last status: Stuck. The request is withdrawn"),
            TimesOutAsync("restore shop --to-lsn 0/1A --in-place", "shop to be restored; last status: Stuck. The request is withdrawn"),
            TimesOutAsync("restore source --as new", "new to be ready; last status: The operator has not reported on it yet"),
            TimesOutAsync("restore behind --to-time 2020-03-01T14:03:00+01:00 --as early", "the archive of behind to reach that time"),
            TimesOutAsync("snapshot source late", "snapshot late; last status: The operator has not reported on it yet"),
            TimesOutAsync("promote standby", "standby to be promoted; last status: Behind"));
        Assert.Null(harness.Cluster("early"));
        Assert.All(stuck, name => Assert.Null(harness.Cluster(name)!.Spec.RestoreTo));
        Assert.All(stuck, name => Assert.Null(harness.Cluster(name)!.GetAnnotation(Names.PrimaryAnnotation)));

        async Task TimesOutAsync(string typed, string awaited) => Assert.StartsWith(
            $"Timed out after 1min (--timeout) waiting for {awaited}", await plugin.ErrorAsync(1, [.. typed.Split(' '), "--timeout=60s"]));
    }

    [Fact]
    public async Task A_standby_whose_source_was_restored_in_place_is_not_promoted()
    {
        await using var harness = await OperatorHarness.StartAsync(withOperator: false);
        using var plugin = await PluginRunner.OfAsync(harness);
        harness.Apply("{bootstrap: {restore: {objectStore: {url: 's3://backups/demo', region: here}, follow: true}}}");
        SetStatus(harness, "demo", $$"""
            {restore: {volumeId: {{Volume}}, lsn: 0/1, follows: true}, conditions: [
              {type: Degraded, status: 'True', reason: FollowSuperseded, message: Why, lastTransitionTime: '2020-03-01T13:00:00Z'}]}
            """);
        Assert.StartsWith("demo is not promoted. Why.", await plugin.ErrorAsync(1, "promote", "demo"));
        Assert.Null(harness.Cluster()!.Spec.Promote);
    }

    [Fact]
    public async Task Every_list_and_status_prints_one_json_document()
    {
        await using var harness = await OperatorHarness.StartAsync(withOperator: false);
        using var plugin = await PluginRunner.OfAsync(harness);
        harness.Apply("{}");
        harness.Apply("{}", "other");
        SetStatus(harness, "demo", "{phase: Ready, import: {phase: Copying}}");
        Create(harness, "DatabaseSnapshot", "first");
        Create(harness, "DatabaseBranch", "dev");
        Create(harness, "ChangeStream", "orders", ", topicPrefix: shop, kafka: {brokers: ['127.0.0.1:9092']}");

        Assert.Equal("demo other", await NamesAsync("status"));
        Assert.Equal("first", await NamesAsync("snapshot list"));
        Assert.Equal("dev", await NamesAsync("branch list --name demo"));
        Assert.Equal("", await NamesAsync("stream list --cluster other"));
        Assert.Equal("Ready", (string?)(await JsonAsync("status --name demo"))["status"]!["phase"]);
        Assert.Equal("demo", (string?)(await JsonAsync("stream status orders"))["spec"]!["cluster"]);
        Assert.Equal("Copying", (string?)(await JsonAsync("import status --name demo"))["phase"]);

        async Task<JsonNode> JsonAsync(string typed) => JsonNode.Parse(await plugin.RunAsync(0, [.. typed.Split(' '), "-o", "json"]))!;

        async Task<string> NamesAsync(string typed) =>
            string.Join(' ', (await JsonAsync(typed)).AsArray().Select(item => (string?)item!["metadata"]!["name"]));
    }

    [Fact]
    public async Task The_local_spelling_acts_on_the_named_cluster_and_a_released_line_keeps_its_meaning()
    {
        await using var harness = await OperatorHarness.StartAsync(withOperator: false);
        using var plugin = await PluginRunner.OfAsync(harness);
        harness.Apply("{}");
        harness.Apply("{}", "delete");
        Create(harness, "DatabaseSnapshot", "first");
        Create(harness, "DatabaseBranch", "dev");

        Assert.Contains("belongs to demo", await RunAsync(1, "branch delete dev --name delete"));
        Assert.Contains("belongs to demo", await RunAsync(1, "snapshot delete first --name delete"));
        Assert.Contains("different clusters", await RunAsync(2, "sleep demo --name delete"));
        Assert.Matches("(?s)takes a snapshot of it.*already", await RunAsync(1, "snapshot delete first"));
        Assert.Contains("already", await RunAsync(1, "snapshot create first --name demo"));
        Assert.Contains("first is deleted", await RunAsync(0, "snapshot delete first --name demo"));
        Assert.DoesNotContain("first", await RunAsync(0, "snapshot list"));

        Task<string> RunAsync(int exitCode, string typed) => plugin.RunAsync(exitCode, typed.Split(' '));
    }

    [Fact]
    public async Task Snapshot_restore_makes_a_cluster_from_the_snapshot()
    {
        await using var harness = await OperatorHarness.StartAsync(withOperator: false);
        using var plugin = await PluginRunner.OfAsync(harness);
        harness.Apply("{replicas: 2}");
        SetStatus(harness, "demo", $"{{volumeId: {Volume}}}");
        Create(harness, "DatabaseSnapshot", "first");

        var run = plugin.RunAsync(0, "snapshot", "restore", "first", "--as", "new");
        await harness.UntilAsync(() => harness.Cluster("new") is not null || run.IsCompleted, () => "it is created");
        Assert.False(run.IsCompleted, run.Exception?.Message);
        SetStatus(harness, "new", $"{{conditions: [{Ready}]}}");
        await run;
        var spec = harness.Cluster("new")!.Spec;
        Assert.Equal((2, "first"), (spec.Replicas, spec.Bootstrap.Snapshot?.Name));
    }

    private static void Create(OperatorHarness harness, string kind, string name, string more = "") => harness.Create(
        $"{{apiVersion: redoubt.dev/v1alpha1, kind: {kind}, metadata: {{name: {name}, namespace: default}}, "
        + $"spec: {{cluster: demo{more}}}}}");

    /// <summary>The API server asks the kubelet of a pod's node for /containerLogs/NAMESPACE/POD/CONTAINER.</summary>
    private static LoopbackServer ServeLogs(OperatorHarness harness)
    {
        var kubelet = new LoopbackServer(
            context => context.Response.WriteAsync($"log of {string.Join('/', context.Request.Path.Value!.Split('/')[2..4])}\n"));
        var status = Yaml.Documents($$"""
            status:
              addresses: [{type: InternalIP, address: 127.0.0.1}]
              daemonEndpoints: {kubeletEndpoint: {Port: {{kubelet.Https.Port}} } }
            """).Single();
        foreach (var node in harness.Registry.List(BuiltInTypes.Nodes))
        {
            harness.Registry.Patch(BuiltInTypes.Nodes, "", node.Name(), Registry.MergePatch, status, "status", new WriteOptions("kubelet"));
        }

        return kubelet;
    }

    private static string Ready => "{type: Ready, status: 'True', reason: Test, message: '', lastTransitionTime: '2020-03-01T13:00:00Z'}";

    private static void SetStatus(OperatorHarness harness, string name, string yaml) => harness.Registry.SetStatusForTest(
        harness.ClusterType, harness.Registry.Get(harness.ClusterType, "default", name), Yaml.Documents($"---\n{yaml}").Single());
}
