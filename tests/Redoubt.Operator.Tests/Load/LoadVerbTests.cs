using System.Text.Json;
using System.Text.Json.Nodes;
using Redoubt.Control.Load;
using Redoubt.Operator.Planning;
using Redoubt.Operator.Tests.History;
using Redoubt.Operator.Tests.Runtime;

namespace Redoubt.Operator.Tests.Load;

/// <summary><c>kubectl redoubt load</c> and <c>console</c> on a real API server, with the rights that the manual names.</summary>
[Full]
public sealed class LoadVerbTests : IAsyncLifetime
{
    private const string Report = """
        {"from":"2026-03-01T14:00:00Z","to":"2026-03-01T14:02:00Z","stepSeconds":60,"by":"User","average":2,"total":[1,3],
         "series":[{"name":"ada","average":2,"values":[1,3]}],"queries":[],"blockers":[],"gaps":[],"instances":[],"warnings":[]}
        """;

    private OperatorHarness _harness = null!;
    private PluginRunner _plugin = null!;
    private LocalPod _pod = null!;

    public async ValueTask InitializeAsync()
    {
        _harness = await OperatorHarness.StartAsync();
        _plugin = await PluginRunner.OfAsync(null);
        _pod = new LocalPod(_plugin.Folder, _plugin.Kubectl);
        _plugin.Kubectl = _pod.PathOf("kubectl");
        _harness.Apply("{storage: {copies: 3}, replicas: 1, monitoring: {loadHistory: 'off'}}");
        _harness.Create("{apiVersion: v1, kind: ServiceAccount, metadata: {name: ada}}");
        _harness.Create("""
            apiVersion: rbac.authorization.k8s.io/v1
            kind: Role
            metadata: {name: pods}
            rules: [{apiGroups: [""], resources: [pods], verbs: [list]}]
            """);
        (string, string)[] roles = [("Role", "pods"), ("ClusterRole", "redoubt-view"), ("ClusterRole", "redoubt-history")];
        foreach (var (kind, role) in roles)
        {
            _harness.Create($$"""
                apiVersion: rbac.authorization.k8s.io/v1
                kind: RoleBinding
                metadata: {name: {{role}}}
                roleRef: {apiGroup: rbac.authorization.k8s.io, kind: {{kind}}, name: {{role}}}
                subjects: [{kind: ServiceAccount, name: ada, namespace: default}]
                """);
        }

        await File.WriteAllTextAsync(_plugin.Kubeconfig, _harness.Server.Kubeconfig(_harness.Registry.TokenOf("default", "ada")));
        await _harness.ReadyAsync();
        await _harness.UntilAsync(() => _harness.Cluster()!.Status is { Phase: "Ready", ReplicasReady: "1/1" }, () => "the replica");
    }

    public ValueTask DisposeAsync()
    {
        _plugin.Dispose();
        return _harness.DisposeAsync();
    }

    [Fact]
    public async Task Load_asks_another_copy_when_one_hangs_or_fails_and_says_why_none_answers()
    {
        _pod.Storage($$"""
            mkdir first 2>/dev/null && exec sleep 600
            mkdir second 2>/dev/null && exit 1
            printf %s "$2" >query; echo '{{Report}}'
            """);
        string drawn = await _plugin.RunAsync(0, "load", "--by", "user", "--since", "2m");
        Assert.Contains("2.00 100%  ada", drawn);
        Assert.Contains("Load history is off", drawn);
        var query = JsonSerializer.Deserialize(await File.ReadAllTextAsync(_pod.PathOf("query")), LoadJson.Default.LoadQuery)!;
        Assert.Equal((_harness.Cluster()!.Status!.VolumeId, LoadDimension.User), (query.Volume, query.By));
        Assert.Equal(2, (int)JsonNode.Parse(await _plugin.RunAsync(0, "load", "demo", "-o", "json"))!["average"]!);
        Assert.Contains("There is no DatabaseBranch pr", await _plugin.ErrorAsync(1, "load", "--branch", "pr"));

        _pod.Storage("echo 'redoubt-storage: No copy answers.' >&2; echo 'command terminated with exit code 1' >&2; exit 1");
        Assert.Contains("cannot be read (No copy answers)", await _plugin.ErrorAsync(1, "load"));
    }

    [Fact]
    public async Task The_console_names_the_services_and_says_that_a_quorum_is_lost_after_the_operator_has_seen_it_too()
    {
        await using var console = await PluginConsole.StartAsync("env", _plugin.Command);
        var cluster = (await console.GetAsync("cluster"))["cluster"]!;
        Assert.Equal(
            ["demo-rw.default.svc", "5432", "app", "app", "demo-ro.default.svc:5432", "demo-app"],
            cluster["connection"]!.AsObject().Select(member => member.Value!.ToString()));

        foreach (string copy in (string[])["demo-storage-1", "demo-storage-2"])
        {
            _harness.Node.SegmentStates[copy] = "failed";
            _harness.Node.SetReady(copy, false);
        }

        _harness.Node.Kill(_harness.Cluster()!.Status!.Primary!, 137);
        await _harness.UntilAsync(() => _harness.Condition("WriteQuorum")?.Status == "False", () => "the lost quorum");
        var verdict = (await console.GetAsync("cluster"))["findings"]![0]!;
        Assert.StartsWith("demo cannot commit: 1 of 3", (string)verdict["sentence"]!);
        Assert.Equal(("critical", "storageLogs"), ((string?)verdict["severity"], (string?)verdict["command"]));
    }

    [Fact]
    public async Task The_console_believes_pods_before_a_stale_status_and_keeps_one_pod_for_the_history_until_it_ends()
    {
        await _harness.StopOperatorAsync();
        await using var console = await PluginConsole.StartAsync("env", _plugin.Command);
        Assert.Contains("whether clients are blocked is not known", await VerdictAsync());
        var members = (await console.GetAsync("cluster"))["cluster"]!["members"]!.AsArray();
        await SampleAsync(connections: 97, "refuses new clients");
        await SampleAsync(connections: 1, "All is well");
        Assert.Equal(["primary", "replica", "storage", "storage", "storage"], members.Select(member => (string)member!["role"]!));
        Assert.Equal(3, members.Select(member => (string?)member!["zone"]).OfType<string>().Distinct().Count());
        Assert.Empty((await console.GetAsync("branches")).AsArray());
        Assert.Empty((await console.GetAsync("snapshots")).AsArray());
        _pod.Storage($"echo '{Report}'");
        Assert.Equal(2, (int)(await console.GetAsync("load"))["average"]!);

        _harness.Node.SetReady("demo-storage-1", false);
        Assert.Matches("^Zone .* is down", await VerdictAsync());
        _harness.Node.SetReady("demo-storage-2", false);
        Assert.Contains("cannot commit", await VerdictAsync());
        _harness.Node.SetReady("demo-storage-1", true);
        _harness.Node.SetReady("demo-storage-2", true);
        _harness.Node.Kill(_harness.Cluster()!.Status!.Primary!, 137);
        Assert.Contains("is unavailable", await VerdictAsync());

        Assert.Empty(_harness.Pods(Names.History));
        _pod.Command("echo []");
        string first = await HistoryPodAsync();
        using var container = System.Diagnostics.Process.Start(_pod.PathOf("history.sh"), ["wait", _pod.Folder]);
        Assert.Equal(first, await HistoryPodAsync());
        Assert.False(container.HasExited);
        _harness.Node.Evict(first, "The node was low on memory.");
        Assert.NotEqual(first, await HistoryPodAsync());
        await Wait.ForAsync("the first container's end", container.WaitForExitAsync());

        Assert.Equal(0, await console.StopAsync());
        await _harness.UntilAsync(() => _harness.Pods(Names.History).Count == 0, () => "the pod is gone");

        async Task<string> VerdictAsync() => (string)(await console.GetAsync("cluster"))["findings"]![0]!["sentence"]!;

        Task SampleAsync(int connections, string verdict)
        {
            var report = JsonSerializer.Deserialize(Report, LoadJson.Default.LoadReport)!;
            var latest = members.Take(2).Select(compute =>
                new LatestSample((string)compute!["name"]!, report.To) { Connections = connections, ConnectionLimit = 97 });
            _pod.Storage($"echo '{JsonSerializer.Serialize(report with { Latest = [.. latest] }, LoadJson.Default.LoadReport)}'");
            return Wait.ForAsync(verdict, VerdictAsync, said => said.Contains(verdict, StringComparison.Ordinal));
        }

        async Task<string> HistoryPodAsync()
        {
            Assert.Empty((await console.GetAsync("transactions"))["transactions"]!.AsArray());
            return _harness.Pods(Names.History).Single(pod => pod.Text("metadata", "deletionTimestamp") is null).Name();
        }
    }
}
