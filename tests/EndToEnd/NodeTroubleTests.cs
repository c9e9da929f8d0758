using System.Diagnostics;
using k8s;
using k8s.Models;

namespace Redoubt.EndToEnd;

/// <summary>What befalls nodes and the control plane while clients write: a drain, no CPU time, no DNS, no API server.</summary>
[Collection(Collections.Alone)]
public sealed class NodeTroubleTests(InstalledFixture installed)
{
    private Target Target => installed.Target;

    [Fact]
    public async Task A_starved_node_is_told_and_a_silent_compute_on_it_is_not_replaced_again_and_again()
    {
        var nodes = Target.Local;
        var database = await installed.StandardAsync();
        await using var ledger = await Ledger.StartAsync(database);
        var node = (await database.PodsAsync("compute")).Last(p => p.Status.Phase == "Running").Spec.NodeName;
        var generation = await GenerationAsync(database);
        await nodes.StarveAsync(node, 0.03);
        try
        {
            await Task.Delay(TimeSpan.FromSeconds(45)); // a span that is observed: longer than a silence is suffered on a node that is well
            Assert.InRange(await GenerationAsync(database) - generation, 0, 1);
        }
        finally
        {
            await nodes.RestoreAsync();
        }
        await database.IsWholeAsync();
        await ledger.AdvancesAsync(TimeSpan.FromSeconds(60));
        await ledger.NothingIsLostAsync();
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
            await Wait.UntilAsync(async () => ((string?)(await database.ReadAsync())["status"]?["message"])?.Contains($"small-storage-0.small-storage.{ns}.svc") == true, TimeSpan.FromMinutes(2), database.StoryAsync);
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
            var output = await Target.KubectlAsync(null, "drain", node, "--ignore-daemonsets", "--delete-emptydir-data", "--force", "--timeout=180s");
            Assert.True(output.Contains($"node/{node} drained"), output);
            Console.WriteLine($"drained in {clock.Elapsed.TotalSeconds:0.0} s");
            await ledger.AdvancesAsync(TimeSpan.FromSeconds(60));
        }
        finally
        {
            await Target.KubectlAsync(null, "uncordon", node);
        }
        await database.IsWholeAsync();
        await ledger.AdvancesAsync(TimeSpan.FromSeconds(60));
        await ledger.NothingIsLostAsync();
        Assert.DoesNotContain("CalculateExpectedPodCountFailed", await Target.KubectlAsync(null, "-n", database.Namespace, "get", "events"));
    }

    [Fact]
    public async Task An_API_server_that_is_away_stops_neither_the_database_nor_an_operator()
    {
        var cluster = Target.Local;
        var database = await installed.StandardAsync();
        await using var ledger = await Ledger.StartAsync(database);

        // One that another test has killed may be waiting for its next start.
        await Target.OperatorIsReadyAsync();
        var before = await OperatorsAsync();
        await cluster.StopAsync(Component.ApiServer);
        try
        {
            await Task.Delay(TimeSpan.FromSeconds(12)); // a span that is observed: longer than the operator's Lease
            await ledger.AdvancesAsync(TimeSpan.FromMinutes(1));
        }
        finally
        {
            await cluster.StartAsync(Component.ApiServer);
        }
        await database.PatchAsync("""{"postgres":{"parameters":{"work_mem":"17MB"}}}""");
        var generation = (long)(await database.ReadAsync())["metadata"]!["generation"]!;
        await Wait.UntilAsync(async () => (long?)(await database.ReadAsync())["status"]?["observedGeneration"] == generation, TimeSpan.FromMinutes(2), database.StoryAsync);
        Assert.Equal(before, await OperatorsAsync());
        await ledger.AdvancesAsync(TimeSpan.FromMinutes(1));
        await ledger.NothingIsLostAsync();

        async Task<string> OperatorsAsync() => string.Join(", ", (await Target.Client.ListNamespacedPodAsync(Target.OperatorNamespace)).Items.Where(p => p.Metadata.DeletionTimestamp is null)
            .OrderBy(p => p.Name(), StringComparer.Ordinal).Select(p => $"{p.Name()} {p.Status.ContainerStatuses?.Sum(c => c.RestartCount)}"));
    }

    private static async Task<long> GenerationAsync(Database database) => (long)(await database.ReadAsync())["status"]!["computeGeneration"]!;
}
