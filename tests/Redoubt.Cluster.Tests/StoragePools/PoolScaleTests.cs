using static Redoubt.Cluster.Tests.Commands;

namespace Redoubt.Cluster.Tests.StoragePools;

/// <summary>A pool of six nodes grows, and loses half of them, under load.</summary>
public sealed class PoolScaleTests : IAsyncLifetime
{
    private readonly TestPool _pool = new();

    public async ValueTask InitializeAsync() => await _pool.OnAsync("up", "--nodes", "6", "--detach");

    public ValueTask DisposeAsync() => _pool.DisposeAsync();

    [Soak]
    [Fact]
    public async Task Six_nodes_grow_to_nine_with_thirty_volumes_and_one_drains_without_an_error()
    {
        string[] sleepers = [.. Enumerable.Range(0, 28).Select(number => $"sleeper-{number}")];
        foreach (string name in sleepers)
        {
            await ExecuteAsync(await _pool.CreateAsync(name, "--gateway"), $"CREATE TABLE marks AS SELECT '{name}' AS name");
            await _pool.Clusters.OnAsync(name, "sleep");
        }

        await using var shop = await BankLoad.StartAsync(await _pool.CreateAsync("shop"));
        await using var blog = await BankLoad.StartAsync(await _pool.CreateAsync("blog", "--copies", "6"));
        await Task.WhenAll(_pool.ReadyAsync("shop"), _pool.ReadyAsync("blog"));
        var began = DateTime.UtcNow;

        for (int added = 0; added < 3; added++)
        {
            await _pool.OnAsync("add-node");
        }

        var grown = (await _pool.StatusAsync()).Tenants;
        Assert.Equal(9, grown.CountBy(tenant => tenant.Node).Count(node => node.Value is >= 8 and <= 13));
        string drained = grown.First(tenant => tenant.Cluster == "shop").Node;
        await _pool.OnAsync("drain", drained);

        var left = (await _pool.StatusAsync()).Tenants;
        Assert.Equal((93, 8), (left.Count, left.DistinctBy(tenant => tenant.Node).Count()));
        Assert.Empty(await shop.FinishAsync());
        Assert.Empty(await blog.FinishAsync());
        foreach (string name in sleepers)
        {
            await _pool.Clusters.OnAsync(name, "wake");
            Assert.Equal(name, await _pool.Clusters.SqlAsync(name, "SELECT name FROM marks"));
        }

        double[] pauses = [shop.Bank.LongestPause(began).TotalSeconds, blog.Bank.LongestPause(began).TotalSeconds];
        TestContext.Current.SendDiagnosticMessage($"longest pauses, s: {string.Join(", ", pauses)}");
    }

    [Full]
    [Fact]
    public async Task Six_copies_lose_no_commit_with_the_disks_of_a_zone_and_one_more_node()
    {
        await using var shop = await BankLoad.StartAsync(await _pool.CreateAsync("shop", "--copies", "6"));
        await _pool.ReadyAsync("shop");
        await shop.Bank.GoOnAsync(20);
        string[] lost = [.. _pool.Paths.Load().Nodes.Where(node => node.Zone == "a").Select(node => node.Name), "node-1"];
        Assert.Equal(3, lost.Distinct().Count());

        await Task.WhenAll(lost.Select(_pool.LoseAsync));
        await DrillAsync(_pool.Clusters.Dir("shop"), "wipe", "primary");
        Array.ForEach(lost, node => File.Delete(Path.Combine(_pool.Paths.DataOf(node), "node.json")));

        await _pool.ReadyAsync("shop");
        _ = await shop.FinishAsync();
        await _pool.Clusters.OnAsync("shop", "verify", "cluster");
    }
}
