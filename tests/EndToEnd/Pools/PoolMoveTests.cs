using k8s;
using k8s.Models;
using Redoubt.EndToEnd.Moves;

namespace Redoubt.EndToEnd.Pools;

/// <summary>Clusters and nodes come and go under pgbench.</summary>
[Collection(Collections.Alone)]
public sealed class PoolMoveTests(InstalledFixture installed)
{
    private const string Count = "select count(*) from pgbench_accounts";

    private LocalCluster Cluster => installed.Target.Local;

    [Fact]
    [Soak]
    public Task A_cluster_enters_and_stays_through_an_upgrade_and_holds_a_deleted_pool_until_it_has_left() => RunAsync("move", async pool =>
    {
        var shop = await pool.AddAsync("shop", "gateway: {instances: 1}, storage: {copies: 3, size: 1Gi}");
        await shop.IsWholeAsync();
        await using (var load = await PgBenchLoad.StartAsync(Cluster, shop))
        {
            await shop.PluginAsync("branch", "create", "before", "--cluster", "shop");
            string primary = (await shop.PodsAsync("compute"))[0].Uid();
            await shop.PatchAsync($$"""{"storage": {"pool": "{{pool.Name}}"} }""");
            await shop.UntilAsync("its volumes to go", async () => await shop.ClaimsAsync() is [], Pool.Patience);
            Assert.Equal(["shared-node-0", "shared-node-1", "shared-node-2"], (await pool.ClaimsAsync("spec.node")).Order());

            string image = (await Cluster.OtherImagesAsync(shop))!.Value.Storage;
            await pool.PatchAsync($$"""{"image": "{{image}}"}""");
            await pool.IsReadyAsync();
            Assert.All(await pool.PodsAsync(), pod => Assert.Equal(image, pod.Spec.Containers[0].Image));

            await pool.KubectlAsync("delete", "dbpool", "shared", "--cascade=foreground", "--wait=false");
            await pool.UntilAsync("the pool to refuse", async () => (await pool.StatusAsync("message"))?.Contains("/shop") == true);
            await shop.PatchAsync("""{"storage": {"pool": null}}""");
            await pool.UntilAsync(
                "the pool to go", async () => await pool.KubectlAsync("get", "dbpool,pods,pvc,svc,secrets,pdb,netpol", "-o", "name") == "");
            await shop.IsWholeAsync();
            Assert.Equal(primary, (await shop.PodsAsync("compute"))[0].Uid());
            await load.VerifyAsync(shop);
            Assert.Empty(load.Failures);
        }

        await Cluster.KillAsync(shop.Namespace, (await shop.PodsAsync("compute"))[0].Name());
        Assert.Equal(100_000L, await shop.SqlAsync(Count));
        await shop.IsReadyAsync("databasebranches", "before");
    });

    [Fact]
    [Soak]
    public Task A_node_drains_while_the_operator_is_killed_at_each_step_and_a_power_failure_needs_none() => RunAsync("drain", async pool =>
    {
        var shop = await pool.AddAsync("shop", $"gateway: {{instances: 1}}, {pool.Storage()}");
        await shop.IsWholeAsync();
        await using (var load = await PgBenchLoad.StartAsync(Cluster, shop))
        {
            string? stage = null;
            await pool.PatchAsync("""{"drain": ["shared-node-1"]}""");
            await pool.UntilAsync("the node to go", async () =>
            {
                string now = string.Join(' ', await pool.ClaimsAsync("['status.moveTo','spec.node','metadata.labels']"))
                    + await pool.KubectlAsync("get", "pods,pvc,svc", "-o", "name");
                if (now != stage)
                {
                    stage = now;
                    await Cluster.Client.DeleteCollectionNamespacedPodAsync(Target.OperatorNamespace, gracePeriodSeconds: 0);
                }

                return !now.Contains("shared-node-1", StringComparison.Ordinal);
            });
            await load.VerifyAsync(shop);
            Assert.Empty(load.Failures);
        }

        await pool.IsReadyAsync();
        await shop.IsWholeAsync();
        string replicas = await OperatorAsync("get", "deployment", "-o", "jsonpath={.items[0].spec.replicas}");
        await OperatorAsync("scale", "deployment", "--all", "--replicas=0");
        try
        {
            await OperatorAsync("delete", "pods", "--all");
            var others = LocalCluster.Nodes.Except([(await shop.PodsAsync("compute"))[0].Spec.NodeName]).ToList();
            await Task.WhenAll(others.Select(Cluster.PowerOffAsync));
            await Task.WhenAll(others.Select(Cluster.PowerOnAsync));
            await shop.UntilAsync("a commit", async () => await shop.SqlAsync("update pgbench_branches set filler = '' returning 1") is 1);
        }
        finally
        {
            await OperatorAsync("scale", "deployment", "--all", $"--replicas={replicas}");
        }

        await shop.IsWholeAsync();
        Assert.Equal(100_000L, await shop.SqlAsync(Count));
    });

    [Fact]
    [Soak]
    public Task Twenty_clusters_add_no_storage_pod_or_volume_and_spread_over_new_nodes() => RunAsync("many", async pool =>
    {
        await pool.PatchAsync("""{"overcommit": 2}""");
        List<Database> all = [];
        foreach (int[] some in Enumerable.Range(0, 20).Chunk(4))
        {
            all.AddRange(await Task.WhenAll(some.Select(async number =>
            {
                var database = await pool.AddAsync($"db{number}", pool.Storage());
                await database.IsWholeAsync();
                await database.SqlAsync($"create table own as select '{database.Name}' as name");
                return database;
            })));
        }

        Assert.Empty(await all[0].ClaimsAsync());
        Assert.Equal(20, (await Cluster.Client.ListNamespacedPodAsync(all[0].Namespace)).Items.Count);
        await pool.PatchAsync("""{"nodes": 4}""");
        await pool.UntilAsync(
            "half of a zone's copies to move",
            async () => await pool.ClaimsAsync("spec.node") is { Length: 60 } nodes && nodes.Count(node => node == "shared-node-3") == 10);
        await pool.IsReadyAsync();
        await Assert.AllAsync(all, async one => Assert.Equal(one.Name, await one.SqlAsync("update own set name = name returning name")));
    });

    private Task RunAsync(string purpose, Func<Pool, Task> test) => Pool.WithAsync(Cluster, $"{installed.Namespace}-{purpose}", test);

    private Task<string> OperatorAsync(params string[] words) => Cluster.KubectlAsync(null, ["-n", Target.OperatorNamespace, .. words]);
}
