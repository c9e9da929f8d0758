using System.Text.Json.Nodes;
using Redoubt.Operator.Planning;
using Redoubt.Operator.Tests.Runtime;

namespace Redoubt.Operator.Tests.Resizing;

/// <summary>The subresource <c>resize</c> of a real API server. The test is the kubelet.</summary>
[Full]
public sealed class CpuResizeTests
{
    private const string Primary = "demo-compute-1";
    private const string Replica = "demo-compute-2";
    private const string Guaranteed = "{requests: {cpu: 200m, memory: 1Gi}, limits: {cpu: 200m, memory: 1Gi}}";

    [Theory]
    [InlineData("{requests: {cpu: 100m}}", "{requests: {cpu: '0.3'}}", "{requests: {cpu: 300m}, limits: {cpu: '1'}}")]
    [InlineData("{limits: {cpu: 200m, memory: 1Gi}}", "{limits: {cpu: 300m, memory: 1Gi}}", "{limits: {cpu: 200m, memory: 1Gi}}")]
    public async Task The_pods_stay_through_changes_of_their_CPU_and_of_the_operator(string first, string second, string third)
    {
        await using var harness = await StartAsync(first);
        foreach (string resources in (string[])[second, third])
        {
            string before = Resources(harness, Primary) + Resources(harness, Replica);
            Apply(harness, resources);
            await harness.UntilAsync(
                () => !before.Contains(Resources(harness, Primary)) && !before.Contains(Resources(harness, Replica)),
                () => "both are asked");
            await harness.StopOperatorAsync();
            Actuate(harness, Primary);
            Actuate(harness, Replica);
            harness.StartOperator();
            await SettledAsync(harness);
            Assert.Equal([Primary, Replica], harness.Pods(Names.Compute).Concat(harness.Pods(Names.Replica)).Select(p => p.Name()));
        }
    }

    [Theory]
    [InlineData("{requests: {cpu: 200m, memory: 1Gi}, limits: {cpu: 400m, memory: 1Gi}}", null, "QOS")]
    [InlineData("{requests: {cpu: 300m, memory: 1Gi}, limits: {cpu: 300m, memory: 1Gi}}", "Infeasible", "no room")]
    [InlineData("{requests: {cpu: 300m, memory: 1Gi}, limits: {cpu: 300m, memory: 1Gi}}", "Deferred", "")]
    [InlineData("{requests: {cpu: 300m, memory: 2Gi}, limits: {cpu: 300m, memory: 2Gi}}", null, null)]
    [InlineData("{requests: {memory: 1Gi}, limits: {memory: 1Gi}}", null, null)]
    public async Task What_cannot_be_resized_is_a_switchover(string resources, string? pending, string? told)
    {
        await using var harness = await StartAsync(Guaranteed);
        Apply(harness, resources);
        foreach (string pod in pending is null ? [] : (string[])[Primary, Replica])
        {
            await FindNoRoomAsync(harness, pod, pending!);
        }

        if (pending == "Deferred")
        {
            // The minute must end after the operator has seen both reports, and a new one lists the pods before it plans.
            await harness.StopOperatorAsync();
            Backdate(harness, Primary);
            Backdate(harness, Replica);
            harness.StartOperator();
        }

        await harness.UntilAsync(
            () => harness.Cluster()?.Status?.Primary == "demo-compute-3",
            () => $"a new replica has taken over, now {harness.Cluster()?.Status?.Primary}: {Story(harness)}");
        await SettledAsync(harness);

        // Messages that differ only in a pod's number are one event.
        await harness.UntilAsync(
            () => harness.Events("ResizeNotPossible").Count(e => e.Text("message")!.Contains(told ?? "")) == (told is null ? 0 : 1),
            () => $"the reasons, now {string.Join("; ", harness.Events("ResizeNotPossible").Select(e => e.Text("message")))}");
    }

    [Fact]
    public async Task A_replica_does_not_take_over_until_its_own_resize_is_decided()
    {
        await using var harness = await StartAsync(Guaranteed);
        Apply(harness, "{requests: {cpu: 300m, memory: 1Gi}, limits: {cpu: 300m, memory: 1Gi}}");
        await FindNoRoomAsync(harness, Primary, "Infeasible");
        await harness.UntilAsync(() => harness.Events("ResizeNotPossible").Count > 0, () => "the primary's resize is given up");
        await harness.ObserveAsync(TimeSpan.FromSeconds(2));
        Assert.Equal([Primary], harness.Pods(Names.Compute).Select(p => p.Name()));

        await FindNoRoomAsync(harness, Replica, "Infeasible");
        await harness.UntilAsync(() => harness.Cluster()?.Status?.Primary == "demo-compute-3", () => "a new replica has taken over");
        await SettledAsync(harness);
    }

    /// <summary>Ends a resize's minute. With a skipped clock a new replica would seem a minute old too, and not be waited for.</summary>
    private static void Backdate(OperatorHarness harness, string pod) => harness.Registry.Change(BuiltInTypes.Pods, "default", pod, found =>
    {
        string hash = found.Text("metadata", "annotations", "redoubt.dev/resize")!.Split(' ')[0];
        found.Child("metadata").Child("annotations")["redoubt.dev/resize"] = $"{hash} {DateTime.UtcNow.AddSeconds(-62):O}";
    });

    private static string Story(OperatorHarness harness) =>
        string.Join("; ", harness.Events().Select(e => e.Text("message")));

    private static async Task FindNoRoomAsync(OperatorHarness harness, string pod, string reason)
    {
        await harness.UntilAsync(() => Resources(harness, pod).Contains("300m"), () => $"{pod} is asked");
        harness.Node.Report(pod, status => status["conditions"]!.AsArray().Add(
            new JsonObject { ["type"] = "PodResizePending", ["status"] = "True", ["reason"] = reason, ["message"] = "no room" }));
    }

    private static async Task<OperatorHarness> StartAsync(string resources)
    {
        var harness = await OperatorHarness.StartAsync();
        Apply(harness, resources);
        await SettledAsync(harness);
        Actuate(harness, Primary);
        Actuate(harness, Replica);

        // So that it has seen what the kubelet reports.
        await harness.StopOperatorAsync();
        harness.StartOperator();
        return harness;
    }

    private static void Apply(OperatorHarness harness, string resources) =>
        harness.Apply($"{{replicas: 1, storage: {{copies: 1}}, compute: {{resources: {resources}}}}}");

    private static Task SettledAsync(OperatorHarness harness) => harness.UntilAsync(
        () => harness.Cluster() is { Status: { Phase: "Ready", ReplicasReady: "1/1" } status } cluster
            && status.ObservedGeneration == cluster.Metadata.Generation && !OperatorHarness.Is(cluster, "Progressing"),
        () => $"the cluster has its spec, now {harness.Condition("Progressing")?.Message}");

    private static string Resources(OperatorHarness harness, string pod) =>
        harness.Registry.Get(BuiltInTypes.Pods, "default", pod)["spec"]!["containers"]![0]!["resources"]!.ToJsonString();

    private static void Actuate(OperatorHarness harness, string pod) => harness.Node.Report(pod, status => status["containerStatuses"] =
        JsonNode.Parse($$"""
            [{"name": "compute", "image": "x", "imageID": "x", "ready": true, "restartCount": 0, "state": {"running": {} },
              "resources": {{Resources(harness, pod)}} }]
            """));
}
