using System.Security.Cryptography.X509Certificates;
using System.Text.Json.Nodes;
using Grpc.Core;
using Redoubt.Control.Branches;
using Redoubt.Control.Resources;
using Redoubt.Operator.Planning;
using Redoubt.Operator.Planning.Branches;
using Redoubt.Operator.Runtime;
using Redoubt.Operator.Tests.Runtime;
using Redoubt.Orchestration.Storage;
using Redoubt.Protocol.Tls;

namespace Redoubt.Operator.Tests.Branches;

/// <summary>The controllers of branches on a real API server.</summary>
[Full]
public sealed class BranchTests
{
    [Fact]
    public async Task A_branch_has_a_pod_only_while_it_is_used_and_keeps_its_Secret_through_a_reset()
    {
        await using var harness = await BranchHarness.StartAsync();
        await PodSecurity.EnforceAsync(harness, "restricted");
        var gateways = harness.Node.Gateways!;
        string[] before = ClusterPods();
        harness.ApplyBranch("pr-1", "compute: {releasePodAfter: 1s}");
        var first = await harness.PhaseAsync("pr-1", BranchPhases.Sleeping);
        Assert.Equal([first.VolumeId, first.VolumeId], gateways.Routes("pr-1").Select(r => r.Volume));
        Assert.Empty(harness.Pods(Names.Branch));
        string uri = harness.Secret("pr-1-app", "uri");
        string Key(string key) => harness.Secret("pr-1-app", key);
        Assert.Equal($"postgresql://app.pr-1:{Key("password")}@demo-branches.default.svc:5432/app?sslmode=require", uri);
        Assert.Equal(("demo-branches.default.svc", "app.pr-1", "-c redoubt.branch=pr-1"), (Key("host"), Key("username"), Key("options")));
        Assert.NotEqual(harness.Secret("demo-superuser", "password"), harness.Secret("pr-1-superuser", "password"));

        gateways.Want("pr-1");
        Assert.Equal("pr-1-branch-1", (await harness.PhaseAsync("pr-1", BranchPhases.Ready)).Pod);
        gateways.Want();
        string files = BranchNames.VolumeSecret("pr-1", first.VolumeId!);
        using var own = X509Certificate2.CreateFromPem(harness.Secret(files, BranchBuilder.CertificateKey));
        Assert.Equal(new CertifiedIdentity(first.RootVolumeId!, first.VolumeId), CertifiedIdentity.Of(own));
        using var server = X509Certificate2.CreateFromPem(harness.Secret(files, BranchBuilder.ServerCertificateKey));
        Assert.NotEqual(own.Issuer, server.Issuer);
        await harness.UntilAsync(NamesTheBranch, () => "the cluster's certificate has the branch's host name");
        await harness.UntilAsync(
            () => harness.Registry.TryGet(BuiltInTypes.Services, "default", "demo-branches") is not null, () => "branches have a Service");

        harness.Node.More["pr-1-branch-1"] = new JsonObject { ["state"] = "sleeping", ["sleepingMs"] = 5_000 };
        harness.SkipPause();
        await harness.UntilAsync(() => harness.Pods(Names.Branch).Count == 0, () => "the pod is released");

        harness.ApplyBranch("pr-1", "reset: again");
        var second = await harness.PhaseAsync("pr-1", BranchPhases.Sleeping);
        Assert.Equal((second.VolumeId, "again"), (harness.Branches.Stored["pr-1"].Volume, second.Reset));
        Assert.NotEqual(first.VolumeId, second.VolumeId);
        Assert.Equal(uri, harness.Secret("pr-1-app", "uri"));
        await harness.UntilAsync(() => harness.Registry.TryGet(BuiltInTypes.Secrets, "default", files) is null, () => "the old files go");

        // Neither a gateway's restart nor the operator's writes anything.
        string? version = harness.Branch("pr-1")!.Metadata.ResourceVersion;
        await harness.StopOperatorAsync();
        gateways.Restart();
        harness.StartOperator();
        await harness.UntilAsync(() => gateways.Routes("pr-1").Count == 2, () => "routes are back");
        Assert.Equal(version, harness.Branch("pr-1")!.Metadata.ResourceVersion);
        await harness.UntilAsync(
            () => harness.Metrics.ClusterBranches.WithLabels("default", "demo", BranchPhases.Sleeping).Value == 1, () => "it is counted");
        Assert.Equal(before, ClusterPods());

        harness.Registry.Delete(harness.ClusterType, "default", "demo", new DeleteOptions());
        await harness.PhaseAsync("pr-1", BranchPhases.Waiting);
        Assert.Empty(harness.Branch("pr-1")!.Metadata.Finalizers ?? []);

        bool NamesTheBranch()
        {
            using var shown = X509Certificate2.CreateFromPem(harness.Secret("demo-tls", "server.crt"));
            return shown.MatchesHostname("pr-1.demo-gateway.default.svc");
        }

        string[] ClusterPods() =>
            [.. ((string[])[Names.Storage, Names.Compute, Names.Gateway]).SelectMany(harness.Pods).Select(p => p.Uid())];
    }

    [Fact]
    public async Task Scripts_are_inherited_and_one_that_fails_closes_the_branch_until_a_reset()
    {
        await using var harness = await BranchHarness.StartAsync();
        var gateways = harness.Node.Gateways!;
        harness.ApplyBranch("thief", "script: {secretKeyRef: {name: demo-superuser, key: password}}");
        Assert.Contains("with the label", (await harness.PhaseAsync("thief", BranchPhases.Failed)).Message, StringComparison.Ordinal);

        harness.Create("{apiVersion: v1, kind: ConfigMap, metadata: {name: masks, namespace: default}, data: {users: 'SELECT 1'}}");
        harness.ApplyBranch("child", "parent: masked, script: {sql: SELECT 2}");
        harness.ApplyBranch("masked", "script: {configMapKeyRef: {name: masks, key: users}}");
        var child = await harness.PhaseAsync("child", BranchPhases.Sleeping);
        string parent = harness.Branch("masked")!.Status!.VolumeId!;
        var scripts = BranchScripts.Parse(harness.Secret(BranchNames.VolumeSecret("child", child.VolumeId!), BranchBuilder.ScriptsKey));
        Assert.Equal([new BranchScript(parent, "app", "SELECT 1"), new BranchScript(child.VolumeId!, "app", "SELECT 2")], scripts.Scripts);
        Assert.Equal(parent, harness.Branches.Stored["child"].ParentVolume);

        harness.Node.More["child-branch-1"] = new JsonObject { ["state"] = "failed", ["scriptError"] = "line 1: ada@example.com is wrong" };
        gateways.Want("child");
        Assert.Contains("ada@", (await harness.PhaseAsync("child", BranchPhases.Failed)).Message, StringComparison.Ordinal);
        await harness.UntilAsync(
            () => harness.Pods(Names.Branch).Count == 0 && gateways.Routes("child").All(r => r.Refusal is not null), () => "it is closed");
        Assert.DoesNotContain("ada@", gateways.Routes("child")[0].Refusal, StringComparison.Ordinal);

        harness.ApplyBranch("child", "parent: masked, script: {sql: SELECT 3}, reset: fixed");
        Assert.Equal("child-branch-2", (await harness.PhaseAsync("child", BranchPhases.Ready)).Pod);

        harness.Registry.Delete(ResourceType.DatabaseBranches, "default", "masked", new DeleteOptions());
        await harness.UntilAsync(() => harness.Branch("masked") is null, () => "the parent is gone");
        Assert.Equal(["child"], harness.Branches.Stored.Keys);
        await harness.PhaseAsync("child", BranchPhases.Ready);
    }

    [Fact]
    public async Task A_reset_whose_script_would_fail_leaves_the_branch_its_data()
    {
        await using var harness = await BranchHarness.StartAsync();
        string trial = "reset-ef260e9aa3c673af";
        harness.ApplyBranch("dev", "script: {sql: SELECT 1}");
        string? volume = (await harness.PhaseAsync("dev", BranchPhases.Sleeping)).VolumeId;

        harness.Node.More[$"{trial}-branch-1"] = new JsonObject { ["state"] = "failed", ["scriptError"] = "line 1: no column email" };
        harness.ApplyBranch("dev", "script: {sql: SELECT 1}, reset: first");
        var refused = await harness.PhaseAsync("dev", BranchPhases.Failed);
        Assert.Contains("no column email", refused.Message, StringComparison.Ordinal);
        Assert.Equal((volume, volume, null), (refused.VolumeId, harness.Branches.Stored["dev"].Volume, refused.Refusal));

        await harness.StopOperatorAsync();
        harness.Node.More[$"{trial}-branch-1"] = [];
        harness.ApplyBranch("dev", "script: {sql: SELECT 2}, reset: second");
        harness.StartOperator();
        await harness.UntilAsync(
            () => harness.Branch("dev")!.Status!.Reset == "second" && harness.Branch(trial) is null, () => "the reset is over");
        Assert.NotEqual(volume, Assert.Single(harness.Branches.Stored).Value.Volume);
    }

    [Fact]
    public async Task A_volume_is_made_once_and_neither_loss_nor_expiry_makes_another()
    {
        await using var harness = await BranchHarness.StartAsync();
        var storage = harness.Branches;
        storage.After = _ => throw new RpcException(new Status(StatusCode.Unavailable, "the answer is lost"));
        harness.ApplyBranch("a");
        await harness.UntilAsync(() => storage.Stored.ContainsKey("a"), () => "storage has it");
        await harness.StopOperatorAsync();
        storage.After = _ => { };
        harness.StartOperator();
        string volume = (await harness.PhaseAsync("a", BranchPhases.Sleeping)).VolumeId!;

        await harness.StopOperatorAsync();
        storage.Stored.Clear();
        harness.StartOperator();
        await harness.PhaseAsync("a", BranchPhases.Lost);

        harness.ApplyBranch("kept", "expiresAfter: 1s");
        harness.ApplyBranch("brief", "expiresAfter: 1s, deleteOnExpiry: true");
        await harness.PhaseAsync("kept", BranchPhases.Expired);
        await harness.UntilAsync(() => harness.Branch("brief") is null && storage.Stored.IsEmpty, () => "both have expired");
        var created = storage.Calls.OfType<StorageCall.Create>().Select(c => (c.Request.Name, c.Request.Volume)).Distinct().ToList();
        Assert.Equal(3, created.Count);
        Assert.Contains(("a", volume), created);

        harness.ApplyBranch("kept", "expiresAfter: 1h, reset: back");
        var back = await harness.PhaseAsync("kept", BranchPhases.Sleeping);
        harness.ApplyBranch("kept", "reset: back, maxSize: 1Gi");
        await harness.UntilAsync(() => storage.Stored["kept"] is { ExpiresUnixMs: 0, MaxBytes: 1 << 30 }, () => "the limits have changed");
        Assert.Equal(back.VolumeId, storage.Stored["kept"].Volume);
    }

    [Fact]
    public async Task The_plugin_creates_resets_and_detaches_and_leaves_nothing_after_a_refusal()
    {
        await using var harness = await BranchHarness.StartAsync();
        using var plugin = await PluginRunner.OfAsync(harness);
        Assert.Contains("too far back", await plugin.ErrorAsync(1, "branch", "create", "old", "--at", "0/1"), StringComparison.Ordinal);
        await harness.UntilAsync(() => harness.Branch("old") is null, () => "it is withdrawn");

        await File.WriteAllTextAsync(Path.Combine(plugin.Folder, "mask.sql"), "UPDATE users SET email = '';\n");
        await plugin.RunAsync(0, "branch", "create", "pr-1", "--expires", "1 week", "--max-size", "500MiB", "--script", "mask.sql");
        var spec = harness.Branch("pr-1")!.Spec;
        Assert.Equal(("7d", true, "500Mi"), (spec.ExpiresAfter, spec.DeleteOnExpiry, spec.MaxSize));
        Assert.Contains("pr-1 is reset", await plugin.RunAsync(0, "branch", "reset", "pr-1"), StringComparison.Ordinal);
        Assert.Matches(@"\npr-1 +demo +Sleeping +0/2000000 ", await plugin.RunAsync(0, "status", "demo"));

        // The snapshot must have the script's work and the last commit, and the branch must not expire under the copy.
        (bool? Done, int Pods, long Expires)? atSnapshot = null;
        harness.Branches.After = call => atSnapshot = call is not StorageCall.TakeSnapshot ? atSnapshot
            : (harness.Branch("pr-1")!.Status!.ScriptsDone, harness.Pods(Names.Branch).Count,
                harness.Branches.Stored["pr-1"].ExpiresUnixMs);
        string volume = harness.Branch("pr-1")!.Status!.VolumeId!;
        await plugin.RunAsync(0, "branch", "detach", "pr-1", "--as", "own");
        Assert.Equal((true, 0, 0), atSnapshot);
        var restore = harness.Cluster("own")!.Status!.Restore!;
        Assert.Equal((volume, "demo", "pin", true), (restore.VolumeId, restore.Cluster, restore.Pin, restore.Copied));
        Assert.Empty(harness.Branches.Stored);
        Assert.Equal(2, harness.Pods(Names.Storage).Count);
    }

    [Fact]
    public async Task A_branch_takes_no_Secret_of_a_cluster_with_its_name()
    {
        await using var harness = await BranchHarness.StartAsync();
        harness.Apply("{storage: {copies: 1}}", "prod");
        await harness.ReadyAsync("prod");
        string password = harness.Secret("prod-app", "password");
        harness.ApplyBranch("prod");
        await harness.UntilAsync(
            () => harness.Branch("prod")!.Status?.Conditions?.Any(c => c.Reason == "NameTaken") == true, () => "it is told");
        Assert.Null(harness.Branch("prod")!.Status!.SecretName);
        Assert.Equal(password, harness.Secret("prod-app", "password"));
        Assert.Empty(harness.Branches.Calls);
    }
}
