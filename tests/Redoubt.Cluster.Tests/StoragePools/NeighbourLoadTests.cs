using System.Diagnostics;
using Redoubt.Tools.Bench;
using static Redoubt.Cluster.Tests.Commands;

namespace Redoubt.Cluster.Tests.StoragePools;

/// <summary>No limit of the WAL rate is needed to keep a neighbour going (docs/decisions/0285).</summary>
public sealed class NeighbourLoadTests
{
    [Soak]
    [Fact]
    public async Task A_cluster_commits_beside_COPY_at_full_speed()
    {
        await using var pool = new TestPool();
        await pool.OnAsync("up", "--nodes", "3", "--detach");
        string noisy = await pool.CreateAsync("noisy");
        await ExecuteAsync(noisy, CopyRows.Table);
        await using var shop = await BankLoad.StartAsync(await pool.CreateAsync("shop"));
        var (began, before, clock) = (DateTime.UtcNow, shop.Bank.Committed, Stopwatch.StartNew());

        await Task.WhenAll(Enumerable.Range(0, 4).Select(async _ =>
        {
            await using var connection = await OpenAsync(noisy);
            await CopyRows.SendAsync(connection, 96 << 20, default);
        }));

        Console.WriteLine($"{shop.Bank.Committed - before} commits in {clock.Elapsed}; longest pause: {shop.Bank.LongestPause(began)}");
        Assert.Empty(await shop.FinishAsync());
        Assert.InRange(shop.Bank.LongestPause(began), TimeSpan.Zero, clock.Elapsed / 4);
    }
}
