using System.Text.Json.Nodes;
using Redoubt.Operator.Planning;
using Redoubt.Operator.Runtime;
using Redoubt.Operator.Tests.Runtime;

namespace Redoubt.Operator.Tests.Pools;

/// <summary>Selectors, quotas and the number of copies on a real API server. No pod of a pool gets a node, so none is called.</summary>
[Full]
public sealed class SharedPoolTests
{
    private const string Fixed = "cannot change once storage has started";

    [Fact]
    public async Task A_newcomer_waits_for_its_label_and_its_quota_then_gets_three_copies_and_may_correct_that()
    {
        await using var harness = await OperatorHarness.StartAsync(nodes: 0);
        var registry = harness.Registry;
        harness.Create(Pool("{nodes: 3, size: 20Gi, namespaceSelector: {matchLabels: {pools: shared}}}"));
        harness.Create(Quota("requests.storage: 2Gi"));
        harness.Create("{apiVersion: redoubt.dev/v1alpha1, kind: DatabaseCluster, "
            + "metadata: {name: demo, annotations: {redoubt.dev/start-over: 'yes'}}, "
            + "spec: {storage: {pool: kube-public/shared, size: 15Gi}}}");
        await SaysAsync("is not open to namespace default");

        registry.Change(BuiltInTypes.Namespaces, "", "default", ns => ns.Child("metadata").Child("labels")["pools"] = "shared");
        await SaysAsync("45Gi, because ResourceQuota q limits requests.storage to 2Gi");
        Assert.Equal("Waiting: pool", harness.Cluster()!.Status!.Phase);
        Assert.Empty(Shapes());

        registry.Change(BuiltInTypes.ResourceQuotas, "default", "q", q => q.Child("spec").Child("hard")["requests.storage"] = "45Gi");
        await ClaimsAsync(3);
        Assert.Null(registry.Get(harness.ClusterType, "default", "demo")["spec"]!["storage"]!["copies"]);

        harness.Apply("{storage: {copies: 1, pool: kube-public/shared, size: 15Gi}}");
        await ClaimsAsync(1);

        string Message() => harness.Cluster()!.Status?.Message ?? "";

        Task SaysAsync(string words) => harness.UntilAsync(() => Message().Contains(words, StringComparison.Ordinal), Message);

        Task ClaimsAsync(int copies) =>
            harness.UntilAsync(() => Shapes().SequenceEqual(Enumerable.Repeat<string?>($"copies-{copies}", copies)), Message);

        IEnumerable<string?> Shapes() => registry.List(ResourceType.PoolClaims, "default")
            .Select(claim => claim.Text("metadata", "labels", Names.ShapeLabel)?.Split('.')[0]);
    }

    [Fact]
    public async Task A_running_cluster_keeps_its_copies_and_its_pods_when_the_field_is_removed()
    {
        await using var harness = await OperatorHarness.StartAsync();
        harness.Apply("{storage: {copies: 3}}");
        await harness.ReadyAsync();
        var pods = Pods();

        harness.Apply("{storage: {size: 10Gi}}");
        await harness.ReadyAsync();
        Assert.Null(harness.Registry.Get(harness.ClusterType, "default", "demo")["spec"]!["storage"]!["copies"]);
        Assert.Equal(3, harness.Cluster()!.Spec.Storage.Copies);
        Assert.Equal(pods, Pods());

        List<string?> Pods() => [.. harness.Registry.List(BuiltInTypes.Pods, "default").Select(pod => pod.Text("metadata", "uid"))];
    }

    [Fact]
    public async Task The_API_server_takes_only_the_changes_of_copies_that_keep_stored_data_as_it_is()
    {
        const string Old = """{"epoch": 1}""", New = """{"phase": "Waiting: pool"}""";
        (int? Before, string Status, int? After, bool IsTaken)[] cases =
        [
            (null, New, 3, true), (6, New, 3, true), (1, New, null, true),
            (null, """{"copies": 3}""", 3, true), (null, """{"copies": 3}""", 6, false), (3, """{"copies": 3}""", null, true),
            (6, """{"copies": 6}""", 3, false), (1, """{"copies": 1}""", null, false), (6, """{"copies": 3}""", 3, true),
            (6, Old, null, true), (null, Old, 6, true), (3, Old, null, false), (6, Old, 3, false), (null, Old, 3, false),
        ];
        await using var harness = await OperatorHarness.StartAsync(withOperator: false, nodes: 0);
        foreach (var (index, (before, status, after, isTaken)) in cases.Index())
        {
            string name = $"c{index}";
            harness.Apply(Spec(before), name);
            var cluster = harness.Registry.Get(harness.ClusterType, "default", name);
            harness.Registry.SetStatusForTest(harness.ClusterType, cluster, JsonNode.Parse(status)!.AsObject());
            string? refusal = Record.Exception(() => harness.Apply(Spec(after), name))?.Message;
            Assert.True(isTaken ? refusal is null : refusal?.Contains(Fixed, StringComparison.Ordinal) == true, $"{name}: {refusal}");
        }

        static string Spec(int? copies) => copies is null ? "{storage: {size: 1Gi}}" : $"{{storage: {{size: 1Gi, copies: {copies}}}}}";
    }

    [Fact]
    public async Task A_bad_pool_is_refused_with_advice()
    {
        (string Spec, string Advice)[] cases =
        [
            ("{nodes: 2}", "write 3 or more"),
            ("{namespaceLimits: {default: 30GB}}", "such as 30Gi"),
            ("{namespaceLimits: {exceptions: [{name: a, limit: 99999999999999999999Pi}]}}", "at most 1000Pi"),
            ("{namespaceLimits: {exceptions: [{name: Team, limit: 1Gi}]}}", "lower-case"),
            ("{namespaceSelector: {matchExpressions: [{key: tier, operator: NotIn}]}}", "In and NotIn need values"),
        ];
        await using var harness = await OperatorHarness.StartAsync(withOperator: false, nodes: 0);
        Assert.All(cases, each => Assert.Contains(each.Advice, harness.Registry.RefusalOf(Pool(each.Spec)), StringComparison.Ordinal));
    }

    [Fact]
    public async Task The_phase_of_a_new_cluster_names_the_quota_that_refuses_its_gateway()
    {
        await using var harness = await OperatorHarness.StartAsync();
        harness.Create(Quota("requests.cpu: '2'"));
        harness.Apply("{gateway: {instances: 1, resources: {requests: {cpu: 3}}}, compute: {resources: {requests: {cpu: 50m}}}, "
            + "storage: {copies: 1, resources: {requests: {cpu: 50m}}}}");
        await harness.UntilAsync(
            () => harness.Cluster()!.Status is { Phase: "Starting: quota", LastGoodComputeImage: not null },
            () => $"{harness.Cluster()!.Status!.Phase}");
        Assert.Contains("spec.gateway.resources", harness.Cluster()!.Status!.Message, StringComparison.Ordinal);
    }

    private static string Pool(string spec) =>
        $"{{apiVersion: redoubt.dev/v1alpha1, kind: StoragePool, metadata: {{name: shared, namespace: kube-public}}, spec: {spec}}}";

    private static string Quota(string hard) =>
        $"{{apiVersion: v1, kind: ResourceQuota, metadata: {{name: q}}, spec: {{hard: {{{hard}}}}}}}";
}
