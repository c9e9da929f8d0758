using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.Json.Nodes;
using Redoubt.Control.Gateway;
using Redoubt.Operator.Planning;
using Redoubt.Operator.Runtime;
using Redoubt.Operator.Tests.Runtime;

namespace Redoubt.Operator.Tests.Gateways;

/// <summary>Gateways and sleep on a real API server.</summary>
[Full]
public sealed class GatewayTests
{
    private const string ServerAuthentication = "1.3.6.1.5.5.7.3.1";
    private static readonly ResourceType[] Kinds =
        [BuiltInTypes.Pods, BuiltInTypes.Services, BuiltInTypes.DisruptionBudgets, BuiltInTypes.NetworkPolicies];

    [Fact]
    public async Task Gateways_come_and_go_and_no_other_pod_is_replaced()
    {
        await using var harness = await OperatorHarness.StartAsync();
        await PodSecurity.EnforceAsync(harness, "restricted");
        harness.Apply("{storage: {copies: 1}}");
        await harness.ReadyAsync();
        string[] before = Others();

        harness.Apply("{storage: {copies: 1}, sleepAfter: 5m}");
        await harness.ReadyAsync();
        Assert.Equal(("demo-gateway.default.svc:5432", 2), Gateway());
        Assert.Contains("@demo-gateway.default.svc:5432/", Secret("demo-app", "uri"), StringComparison.Ordinal);
        var settings = GatewaySettings.Parse(Config("gateway.json")!);
        Assert.Equal(("demo-gateway-links.default.svc:7200", 300_000), (settings.Gateways.Single(), settings.SleepAfterMs));
        using var shown = X509Certificate2.CreateFromPem(Secret("demo-tls", "server.crt"));
        Assert.True(shown.MatchesHostname("demo-gateway.default.svc"));
        using var link = X509Certificate2.CreateFromPem(Secret("demo-tls", "gateway.crt"));
        var usages = link.Extensions.OfType<X509EnhancedKeyUsageExtension>().Single().EnhancedKeyUsages;
        Assert.Equal((1, ServerAuthentication), (usages.Count, usages[0].Value));
        Assert.Equal(6, Objects());

        harness.Apply("{storage: {copies: 1}}");
        await harness.ReadyAsync();
        await harness.UntilAsync(() => Objects() == 0 && harness.Cluster()!.Status!.Gateway is null, () => "nothing is left");
        Assert.Equal(("demo-rw.default.svc", null), (Secret("demo-app", "host"), Config("gateway.json")));
        Assert.Equal(before, Others());

        (string?, int) Gateway() => (harness.Cluster()!.Status!.Gateway!.Endpoint, harness.Cluster()!.Status!.Gateway!.ReadyInstances);
        string[] Others() => [.. harness.Pods(Names.Storage).Concat(harness.Pods(Names.Compute)).Select(p => p.Uid())];
        string? Config(string key) => harness.Registry.Get(BuiltInTypes.ConfigMaps, "default", "demo-postgres").Text("data", key);
        string Secret(string name, string key) => Encoding.UTF8.GetString(
            Convert.FromBase64String(harness.Registry.Get(BuiltInTypes.Secrets, "default", name).Text("data", key)!));
        int Objects() => Kinds
            .Sum(type => harness.Registry.List(type, "default").Count(o => o.Text("metadata", "labels", Names.RoleLabel) == Names.Gateway));
    }

    [Fact]
    public async Task A_released_primary_is_woken_on_request_and_restored_in_place_behind_new_gateways()
    {
        await using var harness = await OperatorHarness.StartAsync();
        using var plugin = await PluginRunner.OfAsync(harness);
        harness.Snapshots.Answers = true;
        await ReleaseAsync(harness, "demo-compute-1");
        await plugin.RunAsync(0, "snapshot", "demo", "good");
        Assert.EndsWith("demo is awake.\n", await plugin.RunAsync(0, "wake"), StringComparison.Ordinal);

        await ReleaseAsync(harness, "demo-compute-2");
        await plugin.RunAsync(0, "restore", "demo", "--snapshot", "good");
        await harness.ReadyAsync();
        var status = harness.Cluster()!.Status!;
        Assert.Equal((2, "Awake"), (status.StorageGeneration, status.Sleep!.State));
        var current = harness.Pods(Names.Gateway).Where(p => p.At("metadata", "deletionTimestamp") is null).ToList();
        Assert.Equal([status.VolumeId, status.VolumeId], current.Select(p => p.Text("metadata", "labels", Names.VolumeLabel)));
        Assert.All(current.SelectMany(p => p.Objects("spec", "volumes")), v => Assert.Equal("demo-tls-v2", v.Text("secret", "secretName")));
    }

    [Fact]
    public async Task A_released_primary_stays_so_through_an_operators_restart_until_a_client_waits()
    {
        await using var harness = await OperatorHarness.StartAsync();
        using var plugin = await PluginRunner.OfAsync(harness);
        await ReleaseAsync(harness, "demo-compute-1");

        await harness.StopOperatorAsync();
        harness.StartOperator();
        await harness.UntilAsync(() => harness.Node.LongPolls == 2 && harness.IsIdle, () => "the new operator waits at both gateways");
        Assert.Contains(", without a pod", await plugin.RunAsync(0, "status", "demo"), StringComparison.Ordinal);
        Assert.EndsWith("are replaced\n", await plugin.RunAsync(0, "restart-gateways"), StringComparison.Ordinal);
        Assert.Empty(harness.Pods(Names.Compute));

        harness.Node.ClientWaits.SetResult();
        await harness.ReadyAsync();
        Assert.Equal("demo-compute-2", harness.Cluster()!.Status!.Primary);
        Assert.DoesNotContain(harness.Events(), e => e.Text("reason") is "NotReady" or "ComputeEnded");

        harness.Registry.Delete(harness.ClusterType, "default", "demo", new DeleteOptions());
        await harness.UntilAsync(() => harness.Cluster() is null && harness.Pods(Names.Gateway).Count == 0, () => "all is gone");
    }

    [Fact]
    public async Task A_gateway_that_falls_silent_beside_a_sleeping_primary_leaves_the_Service_until_it_answers()
    {
        await using var harness = await OperatorHarness.StartAsync();
        await ReleaseAsync(harness, "demo-compute-1");
        await EndpointsAsync("demo-gateway-0", "demo-gateway-1");
        harness.Node.Silent["demo-gateway-1"] = true;
        await EndpointsAsync("demo-gateway-0");
        harness.Node.Silent.Clear();
        await EndpointsAsync("demo-gateway-0", "demo-gateway-1");

        Task EndpointsAsync(params string[] names) => harness.UntilAsync(
            () => harness.Registry.Get(BuiltInTypes.Services, "default", "demo-gateway").Object("spec", "selector") is { } selector
                && harness.Pods(Names.Gateway).Where(p => selector.All(l => p.Text("metadata", "labels", l.Key) == l.Value.Text()))
                    .Select(p => p.Name()).SequenceEqual(names),
            () => $"the Service selects {string.Join(", ", names)}");
    }

    [Fact]
    public async Task The_gateways_pools_reach_the_status_and_leave_it_with_the_spec()
    {
        await using var harness = await OperatorHarness.StartAsync();
        harness.Node.Gateways = new Branches.FakeGateways(() => "")
        {
            Report = new()
            {
                Pools = [new() { Database = "app", Role = "app", Sessions = 3, Pinned = 1 }],
                Pinned = [new() { ProcessId = 10_000_001, Reason = "it listens", Since = DateTime.UtcNow }],
            },
        };
        harness.Apply("{storage: {copies: 1}, gateway: {pool: {}, reads: Auto}}");
        await harness.UntilAsync(
            () => harness.Cluster()!.Status?.Gateway is { Pooling: { Size: 20, Pools: [{ Sessions: 6 }], PinnedSessions: [_, _] } },
            () => "the status has the pools of both gateways");
        Assert.Equal("Auto", harness.Cluster()!.Status!.Gateway!.Reads!.Mode);

        harness.Apply("{storage: {copies: 1}, gateway: {}}");
        await harness.UntilAsync(() => harness.Cluster()!.Status!.Gateway is { Pooling: null, Reads: null }, () => "both are gone");
    }

    private static async Task ReleaseAsync(OperatorHarness harness, string primary)
    {
        harness.Apply("{storage: {copies: 1}, gateway: {releasePodAfter: 1s}}");
        await harness.ReadyAsync();
        harness.Node.More[primary] = new JsonObject { ["state"] = "sleeping", ["sleepingMs"] = 5_000 };
        harness.SkipPause();
        await harness.UntilAsync(
            () => harness.Pods(Names.Compute).Count == 0 && harness.Cluster()!.Status!.Primary is null, () => "the pod is released");
    }
}
