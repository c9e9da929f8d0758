namespace Redoubt.Cluster.Tests;

/// <summary>Disks that fail for a moment: everything goes on by itself, no process is started again.</summary>
public sealed class DiskFaultTests
{
    private const int Eio = 5;
    private const int Erofs = 30;
    private const int Edquot = 122;

    [Fact]
    public async Task After_disks_failed_for_a_moment_everything_goes_on_within_ten_seconds()
    {
        await using var cluster = await ClusterTemplate.StartAsync(copies: 3);
        using var faults = await DiskFaults.UnderAsync(cluster);
        var bank = new Bank(cluster, scale: 1) { ThinkTime = TimeSpan.FromMilliseconds(20) };
        await bank.CreateAsync();
        var before = await cluster.StatusAsync();
        using var stop = new CancellationTokenSource();
        var clients = bank.RunAsync(4, stop.Token);
        foreach (int error in new[] { Eio, Erofs, Edquot })
        {
            await bank.GoOnAsync(100);
            using var loaded = new CancellationTokenSource();
            var load = LoadAsync(cluster, loaded.Token);
            await bank.GoOnAsync(20);
            faults.Set(error);

            // Without a quorum nothing more may be sent, so one copy may not have been asked to write.
            await cluster.WaitForAsync($"errno {error} to be said", s => s.Processes.Count(p => p.Role == "storage" && p.State == "failed") >= 2);

            int seen = bank.Committed;
            faults.Set(0);
            await loaded.CancelAsync();
            await Wait.UntilAsync($"commits after errno {error}", () => bank.Committed > seen + 10, patience: TimeSpan.FromSeconds(10));
            await load;
            await cluster.WaitForAsync("all copies", s => s.Phase == "Ready");
        }

        // The log goes on, so page stores have their files to write before long.
        faults.SetPages(Eio);
        using var enough = new CancellationTokenSource();
        var pages = LoadAsync(cluster, enough.Token);
        await TestCluster.UntilAsync(
            () => Task.FromResult(before.Processes.Where(p => p.Role == "storage").All(p => cluster.LogOf(p.Name).Contains("the page store failed and is reopened", StringComparison.Ordinal))),
            "page stores to fail");
        faults.SetPages(0);
        await enough.CancelAsync();
        await pages;
        await cluster.WaitForAsync("all copies with their pages", s => s.Phase == "Ready");

        await stop.CancelAsync();
        await clients;
        var after = await cluster.StatusAsync();
        Assert.Equal(before.Processes.Select(p => (p.Name, p.Pid)), after.Processes.Select(p => (p.Name, p.Pid)));
        await bank.AssertNothingLostAsync();
        await cluster.DrillAsync("wipe", "compute");
        await bank.AssertNothingLostAsync();
        await cluster.VerifyAsync();
    }

    /// <summary>Bulk writes, one table after the other.</summary>
    private static async Task LoadAsync(TestCluster cluster, CancellationToken stop)
    {
        while (!stop.IsCancellationRequested)
        {
            await cluster.ExecuteAsync(
                $"create table load_{Guid.NewGuid():N} as select i, repeat(md5(i::text), 20) s from generate_series(1, 10000) i");
        }
    }
}
