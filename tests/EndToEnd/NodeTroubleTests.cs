using System.Diagnostics;
using System.Text.Json;
using k8s;
using k8s.Models;
using Redoubt.Control.Status;
using Redoubt.EndToEnd.Failover;

namespace Redoubt.EndToEnd;

/// <summary>What befalls nodes and the control plane while clients write: a drain, no CPU time, no DNS.</summary>
[Collection(Collections.Alone)]
public sealed class NodeTroubleTests(InstalledFixture installed)
{
    private Target Target => installed.Target;

    [Fact]
    public async Task A_starved_node_is_told_and_a_silent_compute_on_it_is_not_replaced_when_its_lease_is_over()
    {
        _ = Target.Local;
        var database = await installed.StandardAsync();
        await using var ledger = await Ledger.StartAsync(database);
        var (leader, follower) = await new OperatorPlacement(Target).PodsAsync();
        var compute = await Target.Client.ReadNamespacedPodAsync((string)(await database.ReadAsync())["status"]!["primary"]!, database.Namespace);
        var node = compute.Spec.NodeName;
        var copies = (await database.PodsAsync("storage")).ToLookup(p => p.Spec.NodeName == node);
        Assert.NotEmpty(copies[true]);
        var generation = await GenerationAsync(database);

        await using (new Starvation(compute, copies[true], [leader, follower]))
        {
            await database.UntilAsync($"{node} to be reported", async () => await IsReportedAsync() || await IsReplacedAsync());

            // On a node that is well, a compute is replaced as soon as its lease of 10 s is over.
            await database.UntilAsync("15 s of silence at the other nodes' copies", async () => await SilenceAsync() >= 15_000 || await IsReplacedAsync());
            if (await IsReplacedAsync() || !await IsReportedAsync())
            {
                Assert.Fail($"{compute.Name()} was replaced, or {node} is not reported:\n{await database.StoryAsync()}");
            }
        }
        await database.IsWholeAsync();
        await ledger.AdvancesAsync();
        await ledger.NothingIsLostAsync();

        async Task<bool> IsReplacedAsync() => await GenerationAsync(database) != generation;

        async Task<bool> IsReportedAsync() =>
            await database.ConditionAsync("Degraded") is ("True", "NodeStarved", { } message) && message.Contains($"node {node} answer slowly");

        async Task<long> SilenceAsync() => (await Task.WhenAll(copies[false].Select(p => Target.Local.GetAsync(p, "/status"))))
            .SelectMany(report => JsonSerializer.Deserialize(report, StatusJson.Storage)!.Segments)
            .Min(segment => segment.WriterSilentMs ?? 0);
    }

    [Fact]
    public async Task Without_DNS_a_new_database_says_which_name_does_not_resolve_and_comes_up_when_it_does()
    {
        var nodes = Target.Local;
        var ns = $"{installed.Namespace}-dns";
        await Target.MakeNamespaceAsync(ns);
        var database = new Database(Target, ns, "small");
        await nodes.StopAsync(Component.Dns);
        try
        {
            Assert.Contains("created", await database.ApplyAsync(OrdinaryWeekTests.Small));
            await database.UntilAsync(
                "the name in the status",
                async () => ((string?)(await database.ReadAsync())["status"]?["message"])?.Contains($"small-storage-0.small-storage.{ns}.svc") == true);
        }
        finally
        {
            await nodes.StartAsync(Component.Dns);
        }
        await database.IsWholeAsync();
        await Target.KubectlAsync(null, "delete", "namespace", ns, "--wait=false");
    }

    [Fact]
    public async Task A_node_is_drained_while_clients_write_and_the_drain_ends()
    {
        var nodes = (await Target.Client.ListNodeAsync()).Items.Where(n => n.Spec?.Unschedulable != true).ToList();
        Assert.SkipWhen(nodes.Count < 3, "a drain that keeps the write quorum needs three nodes");
        var database = await installed.StandardAsync();
        await using var ledger = await Ledger.StartAsync(database);
        var node = (await database.PodsAsync("storage")).GroupBy(p => p.Spec.NodeName).MinBy(g => g.Count())!.Key;
        try
        {
            var clock = Stopwatch.StartNew();

            // The timeout only ends a kubectl that the test has given up.
            var draining = Target.KubectlAsync(null, "drain", node, "--ignore-daemonsets", "--delete-emptydir-data", "--force", "--timeout=30m");
            var output = await Wait.ForAsync("the drain to end", draining, ClusterWait.Patience, database.StoryAsync);
            Assert.True(output.Contains($"node/{node} drained"), output);
            Console.WriteLine($"drained in {clock.Elapsed.TotalSeconds:0.0} s");
            await ledger.AdvancesAsync();
        }
        finally
        {
            await Target.KubectlAsync(null, "uncordon", node);
        }
        await database.IsWholeAsync();
        await ledger.AdvancesAsync();
        await ledger.NothingIsLostAsync();
        Assert.DoesNotContain("CalculateExpectedPodCountFailed", await Target.KubectlAsync(null, "-n", database.Namespace, "get", "events"));
    }

    private static async Task<long> GenerationAsync(Database database) => (long)(await database.ReadAsync())["status"]!["computeGeneration"]!;
}
