using System.Diagnostics;

namespace Redoubt.Cluster.Tests;

/// <summary>Disks that fail for a moment: everything goes on by itself, no process is started again.</summary>
public sealed class DiskFaultTests
{
    private const int Eio = 5;
    private const int Erofs = 30;
    private const int Edquot = 122;

    [Fact, Exclusive]
    public async Task After_disks_failed_for_a_moment_everything_goes_on_within_ten_seconds()
    {
        await using var cluster = await TestCluster.StartAsync(copies: 3);
        using var faults = await DiskFaults.UnderAsync(cluster);
        var bank = new Bank(cluster, scale: 1);
        await bank.CreateAsync();
        var before = await cluster.StatusAsync();
        using var stop = new CancellationTokenSource();
        var clients = bank.RunAsync(4, stop.Token);
        foreach (int error in new[] { Eio, Erofs, Edquot })
        {
            int seen = bank.Committed;
            await TestCluster.UntilAsync(() => Task.FromResult(bank.Committed > seen + 100), "work");

            var load = LoadAsync(cluster, $"load_{error}");
            seen = bank.Committed;
            await TestCluster.UntilAsync(() => Task.FromResult(bank.Committed > seen + 20 || load.IsCompleted), "work beside the load");
            faults.Set(error);

            // Without a quorum nothing more may be sent, so one copy may not have been asked to write.
            await cluster.WaitForAsync($"errno {error} to be said", s => s.Processes.Count(p => p.Role == "storage" && p.State == "failed") >= 2);

            seen = bank.Committed;
            faults.Set(0);
            var clock = Stopwatch.StartNew();
            await TestCluster.UntilAsync(() => Task.FromResult(bank.Committed > seen + 10), $"commits after errno {error}");
            Assert.True(clock.Elapsed < TimeSpan.FromSeconds(10), $"errno {error}: it took {clock.Elapsed}");
            await load;
            await cluster.WaitForAsync("all copies", s => s.Phase == "Ready");
        }

        // The log goes on, so page stores have their files to write before long.
        faults.SetPages(Eio);
        var pages = LoadAsync(cluster, "load_pages");
        await TestCluster.UntilAsync(
            () => Task.FromResult(before.Processes.Where(p => p.Role == "storage").All(p => cluster.LogOf(p.Name).Contains("the page store failed and is reopened", StringComparison.Ordinal))),
            "page stores to fail");
        faults.SetPages(0);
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

    private static Task LoadAsync(TestCluster cluster, string table) =>
        cluster.ExecuteAsync($"create table {table} as select i, repeat(md5(i::text), 20) s from generate_series(1, 100000) i");
}
