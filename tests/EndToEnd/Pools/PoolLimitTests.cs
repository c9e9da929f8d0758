namespace Redoubt.EndToEnd.Pools;

/// <summary>A namespace that a selector admits, within its limit.</summary>
public sealed class PoolLimitTests(InstalledFixture installed)
{
    private Target Target => installed.Target;

    [Fact]
    public Task A_limit_refuses_a_second_cluster_and_holds_up_no_repair() =>
        Pool.WithAsync(Target, $"{installed.Namespace}-limit", RunAsync);

    private async Task RunAsync(Pool pool)
    {
        await pool.PatchAsync(
            """{"namespaces": null, "namespaceSelector": {"matchLabels": {"pools": "limited"}}, "namespaceLimits": {"default": "4Gi"}}""");
        string spec = $"deletionPolicy: Delete, storage: {{pool: {pool.Name}, size: 1Gi}}";
        var shop = await pool.AddAsync("shop", spec);
        await shop.IsDescribedAsync("is not open to namespace");
        await Target.KubectlAsync(null, "label", "namespace", shop.Namespace, "pools=limited");
        await shop.IsWholeAsync();
        await shop.SqlAsync("create table orders as select generate_series(1, 1000) i");
        Assert.Contains("\"3Gi\"", await pool.StatusAsync("namespaces"), StringComparison.Ordinal);
        Assert.EndsWith("Gi", await pool.StatusAsync("free"), StringComparison.Ordinal);

        var second = await pool.AddAsync("second", spec);
        await second.IsDescribedAsync("of which other volumes have 3Gi");
        string[] before = await pool.ClaimsAsync("spec.placement");
        Assert.Equal(3, before.Length);

        await pool.PatchAsync("""{"namespaceLimits": {"default": "1Gi"}}""");
        await Target.KubectlAsync(null, "-n", shop.Namespace, "delete", "poolclaim", "shop-storage-0", "--wait=false");
        await pool.UntilAsync("another copy", async () => (await pool.ClaimsAsync("spec.placement")).Except(before).Any());
        await pool.UntilAsync("its start", async () => await pool.ClaimsAsync("status.phase") is ["Open", "Open", "Open"]);
        await shop.IsWholeAsync();
        Assert.Equal(1000L, await shop.SqlAsync("select count(*) from orders"));
    }
}
