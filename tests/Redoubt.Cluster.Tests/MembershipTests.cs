using Redoubt.Local.Clusters;

namespace Redoubt.Cluster.Tests;

/// <summary>A copy is given to another process while clients work.</summary>
public class MembershipTests
{
    [Fact]
    public async Task A_storage_process_is_replaced_at_another_address_while_clients_write_and_the_new_one_counts()
    {
        await using var cluster = await ClusterTemplate.StartAsync(copies: 3);
        var bank = new Bank(cluster, scale: 1) { ThinkTime = TimeSpan.FromMilliseconds(20) };
        await bank.CreateAsync();
        using (var stop = new CancellationTokenSource())
        {
            var clients = bank.RunAsync(2, stop.Token);
            await TestCluster.UntilAsync(() => Task.FromResult(bank.Committed > 0), "clients to begin");
            var old = cluster.Supervisor.Definitions[1];
            for (int time = 0; time < 2; time++)
            {
                int before = bank.Committed;
                await Wait.ForAsync("the replacement", cluster.Supervisor.Moves.ReplaceAsync("storage-1"));
                Assert.True(bank.Committed > before, "nobody could commit meanwhile");
            }

            var now = cluster.Supervisor.Definitions[1];
            Assert.NotEqual((old.Endpoint, old.DataDir), (now.Endpoint, now.DataDir));

            // Without one of the others every commit needs the new process.
            await cluster.DrillAsync("stop", "storage-0");
            await bank.GoOnAsync(51);
            await cluster.DrillAsync("start", "storage-0");
            await stop.CancelAsync();
            await clients;
        }

        await cluster.WaitForAsync("all copies", s => s.Phase == "Ready");
        await cluster.DownAndUpAsync();
        await cluster.DrillAsync("wipe", "storage-1");
        await cluster.WaitForAsync("all copies again", s => s.Phase == "Ready");
        await bank.AssertNothingLostAsync();
        await cluster.VerifyAsync();
    }

    [Fact]
    public async Task A_replacement_that_a_stop_of_the_cluster_ends_leaves_one_process_and_one_disk_with_the_copy()
    {
        await using var cluster = await ClusterTemplate.StartAsync(copies: 3);
        await cluster.ExecuteAsync("CREATE TABLE t AS SELECT g FROM generate_series(1, 10000) g");
        var replacement = cluster.Supervisor.Moves.ReplaceAsync("storage-1");
        string folder = cluster.Supervisor.Definitions[1].DataDir;
        await TestCluster.UntilAsync(() => Task.FromResult(File.Exists(Path.Combine(folder + ".1", "group-0", "segment"))), "the new process");
        await cluster.DownAndUpAsync();
        await Task.WhenAny(replacement); // it may have been quicker
        await TestCluster.UntilAsync(() => Task.FromResult(ClusterSpec.Load(cluster.Paths.Spec)!.Replacing is null), "the place to be settled");
        string holder = cluster.Supervisor.Definitions[1].DataDir;
        Assert.All(Directory.GetDirectories(Path.GetDirectoryName(folder)!, "storage-1*"), f => Assert.Equal(f == holder, Directory.EnumerateFileSystemEntries(f).Any()));
        await cluster.DrillAsync("stop", "storage-0");
        await cluster.ExecuteAsync("INSERT INTO t VALUES (0)");
        Assert.Equal(10001, await cluster.QueryAsync<long>("SELECT count(*) FROM t"));
    }
}
