using k8s;
using k8s.Models;

namespace Redoubt.EndToEnd.Moves;

/// <summary>Copies move, and nodes are drained, under pgbench through the gateway.</summary>
[Collection(Collections.Alone)]
public sealed class MoveTests(InstalledFixture installed)
{
    private const string Taint = "karpenter.sh/disrupted";
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(10);

    private LocalCluster Cluster => installed.Target.Local;

    [Fact]
    [Soak]
    public async Task A_cluster_moves_to_another_class_with_half_the_size_while_the_operator_is_killed_at_each_step()
    {
        var database = await CreateAsync("class", "copies: 3, size: 1Gi");
        await using (var load = await PgBenchLoad.StartAsync(Cluster, database))
        {
            await database.PluginAsync("branch", "create", "before", "--cluster", "shop");
            string[] others = await OtherPodsAsync(database);
            string stage = await StageAsync(database);
            await database.PatchAsync("""{"storage":{"storageClassName":"limited","size":"512Mi"}}""");
            await database.UntilAsync(
                "all copies to have moved",
                async () =>
                {
                    if (await StageAsync(database) is var now && now != stage)
                    {
                        stage = now;
                        await KillOperatorsAsync();
                    }

                    return (await ClaimsAsync(database)).All(claim => claim.Spec.StorageClassName == "limited");
                },
                Patience);
            await database.IsWholeAsync();

            Assert.Equal(["512Mi", "512Mi", "512Mi"], (await ClaimsAsync(database)).Select(c => $"{c.Status.Capacity["storage"]}"));
            Assert.Equal(others, await OtherPodsAsync(database));
            await load.VerifyAsync(database);
            Assert.Empty(load.Failures);
        }

        // A new primary has only the new disks to read from.
        await Cluster.KillAsync(database.Namespace, (await database.PodsAsync("compute"))[0].Name());
        Assert.Equal(100_000L, await database.SqlAsync("select count(*) from pgbench_accounts"));
        await database.IsReadyAsync("databasebranches", "before");
        await database.DeleteNamespaceAsync();
    }

    [Fact]
    [Soak]
    public async Task All_nodes_are_drained_by_taint_two_at_a_time_and_the_copies_spread_again()
    {
        var database = await CreateAsync("taint", "copies: 6, size: 1Gi, pageCopies: 3, pageShards: 2");
        await database.HasTwoShardsAsync();
        await using (var load = await PgBenchLoad.StartAsync(Cluster, database))
        {
            await DrainAsync(database, "node-1", "node-2");
            await DrainAsync(database, "node-3", "node-1");
            await database.UntilAsync(
                "two copies in each zone",
                async () => (await database.ConditionAsync("FaultTolerant")).Reason == "SurvivesZone"
                    && (await ClaimsAsync(database)).CountBy(claim => claim.GetLabel("redoubt.dev/zone")).All(zone => zone.Value == 2),
                Patience);
            await database.HasTwoShardsAsync();

            await load.VerifyAsync(database);
            Assert.DoesNotContain(await database.EventsAsync("shop"), e => e.Reason is "WriteQuorumLost" or "VolumeReplaced");
        }

        await database.DeleteNamespaceAsync();
    }

    [Fact]
    [Soak]
    public async Task A_kept_volume_leaves_two_drained_nodes_before_they_are_empty()
    {
        var database = await CreateAsync("kept", "copies: 3, size: 1Gi");
        await database.PluginAsync("snapshot", "shop", "empty");
        await database.SqlAsync("create table kept as select generate_series(1, 1000) as id");
        await database.PluginAsync("snapshot", "shop", "filled");
        await database.PluginAsync("restore", "shop", "--in-place", "--snapshot", "empty");
        await database.UntilAsync("the kept volume to stop", async () => (await database.PodsAsync("storage")).Count == 3);

        await DrainAsync(database, "node-1", "node-2");

        var holders = (await ClaimsAsync(database)).Where(claim => claim.GetLabel("redoubt.dev/role") == "storage");
        Assert.Equal(6, holders.Count(claim => claim.GetLabel("redoubt.dev/zone") == "c"));
        await database.PluginAsync("restore", "shop", "--in-place", "--snapshot", "filled");
        Assert.Equal(1000L, await database.SqlAsync("select count(*) from kept"));
        await database.DeleteNamespaceAsync();
    }

    private async Task<Database> CreateAsync(string purpose, string storage)
    {
        var database = new Database(Cluster, $"{installed.Namespace}-{purpose}", "shop");
        await Cluster.MakeNamespaceAsync(database.Namespace);
        Assert.Contains("created", await database.ApplyAsync($$"""
            apiVersion: redoubt.dev/v1alpha1
            kind: DatabaseCluster
            metadata: {name: shop}
            spec:
              deletionPolicy: Delete
              gateway: {}
              storage: { {{storage}} }
            """), StringComparison.Ordinal);
        await database.IsWholeAsync();
        return database;
    }

    /// <summary>As Karpenter does it: a taint, then evictions of all pods that do not tolerate it, repeated until they pass.</summary>
    private async Task DrainAsync(Database database, params string[] nodes)
    {
        await Cluster.KubectlAsync(null, ["taint", "node", .. nodes, $"{Taint}:NoSchedule"]);
        try
        {
            await database.UntilAsync($"{string.Join(" and ", nodes)} to be empty", IsEmptyAsync, Patience);
        }
        finally
        {
            await Cluster.KubectlAsync(null, ["taint", "node", .. nodes, $"{Taint}-"]);
        }

        async Task<bool> IsEmptyAsync()
        {
            var left = (await database.PodsAsync()).Where(pod => nodes.Contains(pod.Spec.NodeName))
                .Where(pod => !pod.Spec.Tolerations.Any(t => t is { Key: null, Effect: "NoSchedule" })).ToList();
            foreach (var pod in left)
            {
                Task eviction = Cluster.Client.CreateNamespacedPodEvictionAsync(
                    new V1Eviction { Metadata = new() { Name = pod.Name() } }, pod.Name(), database.Namespace);
                await eviction.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
            }

            return left.Count == 0 && (string?)(await database.ReadAsync())["status"]!["segmentsReady"] is "3/3" or "6/6";
        }
    }

    /// <summary>Deleted without grace: a container that is killed so often would wait minutes for its next start.</summary>
    private async Task KillOperatorsAsync()
    {
        await Cluster.Client.DeleteCollectionNamespacedPodAsync(Target.OperatorNamespace, gracePeriodSeconds: 0);
        Console.WriteLine("the operator is killed");
    }

    private async Task<IList<V1PersistentVolumeClaim>> ClaimsAsync(Database database) =>
        (await Cluster.Client.ListNamespacedPersistentVolumeClaimAsync(database.Namespace)).Items;

    /// <summary>Changes with each step of a move.</summary>
    private async Task<string> StageAsync(Database database) => string.Join(' ', (await ClaimsAsync(database)).Select(c => c.Metadata)
        .Concat((await database.PodsAsync()).Select(pod => pod.Metadata)).Select(part => $"{part.Name}={part.Labels["redoubt.dev/role"]}"));

    private async Task<string[]> OtherPodsAsync(Database database) =>
    [
        .. (await Cluster.Client.ListNamespacedPodAsync(database.Namespace, labelSelector: "app.kubernetes.io/component!=storage")).Items
            .Select(pod => pod.Uid()),
    ];
}
