using System.Text.Json.Nodes;
using Redoubt.Operator.Planning;

namespace Redoubt.Operator.Tests.Runtime;

/// <summary>Replicas come and go, and take over.</summary>
[Full]
public sealed class ReplicaTests
{
    private static string? Selected(OperatorHarness harness, string service, string label) =>
        harness.Registry.TryGet(BuiltInTypes.Services, "default", service).Text("spec", "selector", label);

    private static Task ReplicasAsync(OperatorHarness harness, string ready) => harness.UntilAsync(
        () => harness.Cluster()?.Status is { Phase: "Ready" } s && s.ReplicasReady == ready, () => $"{ready} replicas are ready, now {harness.Cluster()?.Status?.ReplicasReady} {harness.Cluster()?.Status?.Message}");

    private static Task GoneAsync(OperatorHarness harness, string pod) =>
        harness.UntilAsync(() => harness.Registry.TryGet(BuiltInTypes.Pods, "default", pod) is null, () => $"{pod} is gone");

    /// <summary>An event is written after the status that it is about.</summary>
    private static async Task ToldOnceAsync(OperatorHarness harness, string reason)
    {
        await harness.UntilAsync(() => harness.Events(reason).Count > 0, () => $"the event {reason}");
        Assert.Single(harness.Events(reason));
    }

    [Fact]
    public async Task A_replica_takes_over_from_a_primary_that_is_gone_and_another_takes_its_place()
    {
        await using var harness = await OperatorHarness.StartAsync();
        harness.Apply("{replicas: 2, storage: {copies: 3}}");
        await ReplicasAsync(harness, "2/2");
        Assert.Equal(3, harness.Pods(Names.Replica).Concat(harness.Pods(Names.Compute)).Select(p => p.Text("spec", "nodeName")).Distinct().Count());
        Assert.Equal("demo-compute-1", Selected(harness, "demo-rw", Names.PodLabel));

        harness.Node.Kill("demo-compute-1", 137);
        await harness.UntilAsync(() => Selected(harness, "demo-rw", Names.PodLabel) is "demo-compute-2" or "demo-compute-3", () => "writers are led to a replica that took over");
        await harness.UntilAsync(() => harness.Cluster()?.Status?.Primary is "demo-compute-2" or "demo-compute-3", () => "the status says so");
        await ReplicasAsync(harness, "2/2");
        var primary = harness.Cluster()!.Status!.Primary;
        Assert.Equal(Names.Compute, harness.Registry.Get(BuiltInTypes.Pods, "default", primary!).Text("metadata", "labels", Names.RoleLabel));
        Assert.DoesNotContain(harness.Pods(Names.Replica), p => p.Name() == primary);
        await ToldOnceAsync(harness, "ReplicaPromoted");
    }

    [Fact]
    public async Task A_point_in_time_replica_follows_its_entry_and_leaves_nothing_behind()
    {
        await using var harness = await OperatorHarness.StartAsync();
        foreach (string lsn in (string[])["0/1800000", "0/1900000"])
        {
            harness.Apply($"{{storage: {{copies: 1}}, pointInTimeReplicas: [{{name: audit, lsn: {lsn}}}]}}");
            await harness.UntilAsync(
                () => harness.Cluster()?.Status?.PointInTimeReplicas is [{ State: "ready" } s] && s.Point == lsn, () => $"{lsn} is shown");
            Assert.Contains(lsn, Assert.Single(harness.Pods(Names.PointInTime)).ToJsonString(), StringComparison.Ordinal);
        }

        Assert.Equal("demo-at-audit", Selected(harness, "demo-at-audit", Names.PodLabel));
        harness.Apply("{storage: {copies: 1}}");
        await harness.UntilAsync(() => harness.Cluster()?.Status is { PointInTimeReplicas: null }, () => "the entry has left the status");
        Assert.Empty(harness.Pods(Names.PointInTime));
        Assert.Null(harness.Registry.TryGet(BuiltInTypes.Services, "default", "demo-at-audit"));
    }

    [Fact]
    public async Task New_parameters_that_need_a_restart_reach_the_replicas_first_and_then_one_takes_over()
    {
        await using var harness = await OperatorHarness.StartAsync();
        harness.Apply("{replicas: 1, storage: {copies: 3}}");
        await ReplicasAsync(harness, "1/1");
        harness.Apply("{replicas: 1, storage: {copies: 3}, postgres: {parameters: {max_connections: 300}}}");
        harness.Node.PendingRestart["demo-compute-1"] = ["max_connections"];
        harness.SkipPause();
        await harness.UntilAsync(() => harness.Cluster()?.Status?.Primary == "demo-compute-3", () => "the restarted replica is the primary");
        await ReplicasAsync(harness, "1/1");
        await GoneAsync(harness, "demo-compute-1");
        await GoneAsync(harness, "demo-compute-2");
    }

    [Fact]
    public async Task The_replica_that_is_named_takes_over_from_a_primary_that_is_well()
    {
        await using var harness = await OperatorHarness.StartAsync();
        harness.Apply("{replicas: 2, storage: {copies: 3}}");
        await ReplicasAsync(harness, "2/2");
        Name("demo-compute-9"); // nobody
        Name("demo-compute-3");
        await harness.UntilAsync(() => harness.Cluster()?.Status?.Primary == "demo-compute-3", () => "the named replica is the primary");
        await ReplicasAsync(harness, "2/2");
        Assert.Equal("demo-compute-3", Selected(harness, "demo-rw", Names.PodLabel));
        await GoneAsync(harness, "demo-compute-1");
        await ToldOnceAsync(harness, "Switchover");

        // It is done once: when that primary is gone, any replica will do.
        harness.Node.Kill("demo-compute-3", 137);
        await harness.UntilAsync(() => harness.Cluster()?.Status is { Phase: "Ready", Primary: not "demo-compute-3" }, () => "another one is the primary");

        void Name(string pod) => harness.Registry.Patch(
            harness.ClusterType, "default", "demo", "application/merge-patch+json", new JsonObject { ["metadata"] = new JsonObject { ["annotations"] = new JsonObject { [Names.PrimaryAnnotation] = pod } } }, "", new WriteOptions("test"));
    }
}
