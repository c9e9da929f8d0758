using System.Text.Json.Nodes;

namespace Redoubt.EndToEnd.Pools;

/// <summary>What a cluster can do on dedicated storage, in a pool.</summary>
public sealed class PoolFeatureTests(InstalledFixture installed)
{
    private const string Fill = "create table orders (i int primary key); insert into orders select generate_series(1, 1000)";
    private const string Count = "select count(*) from orders";

    private Target Target => installed.Target;

    [Fact]
    public Task A_deleted_copy_is_rebuilt_and_a_cluster_comes_back_from_its_retained_claims() => RunAsync("claims", async pool =>
    {
        var shop = await pool.AddAsync("shop", pool.Storage());
        await shop.IsWholeAsync();
        await shop.SqlAsync(Fill);
        Assert.Empty(await shop.ClaimsAsync());
        Assert.Empty(await shop.PodsAsync("storage"));
        Assert.Contains(pool.Name, await shop.PluginAsync("status", "shop"), StringComparison.Ordinal);

        string[] before = await pool.ClaimsAsync("spec.placement");
        await Target.KubectlAsync(null, "-n", shop.Namespace, "delete", "poolclaim", "shop-storage-0", "--wait=false");
        await pool.UntilAsync("another copy", async () => (await pool.ClaimsAsync("spec.placement")).Except(before).Any());
        await shop.IsWholeAsync();

        await shop.DeleteAsync("databaseclusters", "shop");
        await pool.UntilAsync("a stop", async () => await pool.ClaimsAsync("status.phase") is ["Stopped", "Stopped", "Stopped"]);
        await pool.AddAsync("shop", $"deletionPolicy: Delete, {pool.Storage()}");
        await shop.IsWholeAsync();
        Assert.Equal(1000L, await shop.SqlAsync(Count));

        await shop.DeleteAsync("databaseclusters", "shop");
        await pool.UntilAsync("the pool to be empty", async () => await pool.StatusAsync("clusters") == "0");
        Assert.Null(await pool.StatusAsync("unclaimed"));
    });

    [Fact]
    [Soak]
    public Task Claims_of_older_backups_displace_no_copy_and_find_those_that_have_moved() => RunAsync("older", async pool =>
    {
        var shop = await pool.AddAsync("shop", pool.Storage());
        await shop.IsWholeAsync();
        await shop.SqlAsync(Fill);
        var backup = JsonNode.Parse(await KubectlAsync("get", "poolclaims", "-o", "json"))!;
        backup["items"]!.AsArray().ToList().ForEach(claim => claim!["metadata"]!.AsObject().Remove("resourceVersion"));

        await pool.KubectlAsync("delete", "pvc", "shared-node-0", "shared-node-1", "--cascade=foreground", "--wait=false");
        await pool.KubectlAsync("delete", "pod", "shared-node-0");
        await pool.UntilAsync("two moves", async () => (await pool.ClaimsAsync("spec.node")).Min() == "shared-node-2");
        string[] names = await pool.ClaimsAsync("metadata.name"), placements = await pool.ClaimsAsync("spec.placement");
        await KubectlAsync("delete", "poolclaims", "--all", "--wait=false");
        await pool.UntilAsync("new copies", async () => (await pool.ClaimsAsync("spec.placement")).Except(placements).Count() == 3);
        await shop.UntilAsync("the last one", async () => await pool.ClaimsAsync("status.phase") is ["Open", "Open", "Open"]);
        await shop.IsWholeAsync();
        Assert.Equal(names, await pool.ClaimsAsync("metadata.name"));

        await shop.DeleteAsync("databaseclusters", "shop");
        await pool.KubectlAsync("annotate", "dbpool", "shared", "--overwrite", $"redoubt.dev/operator=other {DateTime.UtcNow:o}");
        await KubectlAsync(["patch", "poolclaims", .. names, "--type=merge", "-p", """{"metadata": {"finalizers": null}}"""]);
        await KubectlAsync("delete", "poolclaims", "--all");
        await Target.KubectlAsync(backup.ToJsonString(), "create", "-f", "-");
        await pool.KubectlAsync("annotate", "dbpool", "shared", "redoubt.dev/operator-");
        await pool.AddAsync("shop", pool.Storage());
        await shop.IsWholeAsync();
        Assert.Equal(1000L, await shop.SqlAsync(Count));
        await pool.IsReadyAsync();

        Task<string> KubectlAsync(params string[] words) => Target.KubectlAsync(null, ["-n", shop.Namespace, .. words]);
    });

    [Fact]
    [Soak]
    public Task Archive_stream_undo_clone_restore_and_upgrade_work() => RunAsync("features", async pool =>
    {
        await using var s3 = await Target.StartS3Async();
        string store = $"objectStore: {{url: 's3://backups/shop', endpoint: '{s3.Endpoint}', secretName: keys}}";
        var shop = await pool.AddAsync("shop", $"postgres: {{version: 17}}, replicas: 1, gateway: {{}}, {store}, {pool.Storage()}");
        await shop.IsDescribedAsync("add that to its spec.endpoints");
        await pool.PatchAsync($$"""{"endpoints": ["{{s3.Endpoint}}"]}""");
        await Target.KubectlAsync(null, "-n", shop.Namespace, "annotate", "dbc", "shop", "redoubt.dev/start-over=yes");
        await shop.IsWholeAsync();
        await shop.SqlAsync(Fill);
        await shop.ApplyAsync($$"""
            apiVersion: v1
            kind: List
            items: [
              {apiVersion: v1, kind: Secret, metadata: {name: keys},
               stringData: {AWS_ACCESS_KEY_ID: {{S3Server.Key}}, AWS_SECRET_ACCESS_KEY: {{S3Server.Key}} } },
              {apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: events},
               spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi} } } },
              {apiVersion: redoubt.dev/v1alpha1, kind: ChangeStream, metadata: {name: sales},
               spec: {cluster: shop, folder: {claimName: events} } }]
            """);
        await shop.UntilAsync("archiving", async () => (await shop.ConditionAsync("Archiving")).Status == "True");
        await shop.IsReadyAsync("changestreams", "sales");
        await shop.DeleteAsync("changestreams", "sales");
        await shop.IsWholeAsync();

        await shop.PluginAsync("snapshot", "shop", "whole");
        object? xid = await shop.SqlAsync("delete from orders where i = 1 returning pg_current_xact_id()::text");
        await shop.PluginAsync("undo", "shop", $"{xid}", "--apply");
        Assert.Equal(1000L, await shop.SqlAsync(Count));
        await shop.SqlAsync("delete from orders");

        string lsn = (string)(await shop.ReadAsync("databasesnapshots", "whole"))["status"]!["lsn"]!;
        foreach (string source in (string[])["snapshot: {name: whole}", $"restore: {{lsn: {lsn}, {store}}}"])
        {
            var copy = await pool.AddAsync(
                "copy", $"deletionPolicy: Delete, postgres: {{version: 17}}, bootstrap: {{{source}}}, {pool.Storage(copies: 1)}");
            await copy.IsWholeAsync();
            Assert.Equal(1000L, await copy.SqlAsync(Count));
            await copy.DeleteAsync("databaseclusters", "copy");
        }

        await shop.PluginAsync("restore", "shop", "--in-place", "--snapshot", "whole");
        await shop.IsWholeAsync();
        Assert.Equal(1000L, await shop.SqlAsync(Count));
        await shop.PluginAsync("upgrade", "shop", "--postgres", "18", "--timeout", "10m");
        Assert.Equal(1000L, await shop.SqlAsync($"{Count} where current_setting('server_version') like '18%'"));
        Assert.Equal(["events"], await shop.ClaimsAsync());
        await shop.DeleteAsync("databaseclusters", "shop");
    });

    private Task RunAsync(string purpose, Func<Pool, Task> test) => Pool.WithAsync(Target, $"{installed.Namespace}-{purpose}", test);
}
