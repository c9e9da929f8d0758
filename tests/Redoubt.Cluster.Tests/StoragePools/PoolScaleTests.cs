using static Redoubt.Cluster.Tests.Commands;

namespace Redoubt.Cluster.Tests.StoragePools;

/// <summary>A pool of six nodes loses half of them under load.</summary>
public sealed class PoolScaleTests : IAsyncLifetime
{
    private readonly TestPool _pool = new();

    public async ValueTask InitializeAsync() => await _pool.OnAsync("up", "--nodes", "6", "--detach");

    public ValueTask DisposeAsync() => _pool.DisposeAsync();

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
