using Redoubt.Cluster.Tests.StoragePools;
using Redoubt.Control.Status;

namespace Redoubt.Cluster.Tests.Health;

/// <summary>The data of a copy is taken away while its process runs.</summary>
public sealed class EmptiedCopyTests
{
    [Fact]
    public async Task A_storage_process_whose_folder_is_taken_away_starts_again_and_is_rebuilt()
    {
        await using var cluster = await ClusterTemplate.StartAsync(copies: 3, change: TestCluster.WithLongLease);
        await cluster.ExecuteAsync("CREATE TABLE t AS SELECT 1 AS i");
        var copy = (await cluster.StatusAsync()).Processes.Single(p => p.Name == "storage-0");

        Directory.Move(copy.DataDir, copy.DataDir + "-away");
        await cluster.ExecuteAsync("INSERT INTO t VALUES (2)");

        await cluster.WaitForAsync(
            "its rebuild", s => s.Phase == ClusterPhases.Ready && s.Processes.Single(p => p.Name == copy.Name).Pid != copy.Pid);
        await cluster.LoggedAsync(copy.Name, "was emptied or replaced");
        await cluster.VerifyAsync();
        await cluster.DrillAsync("stop", "storage-1");
        await cluster.ExecuteAsync("INSERT INTO t VALUES (3)");
    }

    [Fact]
    public async Task A_parked_tenant_whose_folder_is_deleted_is_rebuilt_while_its_node_goes_on()
    {
        await using var pool = new TestPool();
        await pool.OnAsync("up", "--nodes", "3", "--detach");
        await Commands.ExecuteAsync(await pool.CreateAsync("shop", "--gateway"), "CREATE TABLE t AS SELECT 1 AS i");
        await pool.Clusters.OnAsync("shop", "sleep");
        var before = await Wait.ForAsync(
            "all copies to park", pool.StatusAsync, s => s.Tenants.Count(t => t.Parked) == 3, patience: TimeSpan.FromMinutes(3));
        string tenant = Directory.GetDirectories(Path.Combine(pool.Paths.DataOf("node-0"), "tenants")).Single();

        Directory.Delete(tenant, recursive: true);

        await Wait.UntilAsync("its files", () => File.Exists(Path.Combine(tenant, "data", "group-0", "segment")));
        await Wait.ForAsync("its rebuild", () => pool.Clusters.StatusAsync("shop"), s => s.Phase == ClusterPhases.Sleeping, s => s.Message);
        Assert.True(File.Exists(Path.Combine(tenant, "tenant.json")));
        Assert.Equal(before.Processes.Select(node => node.Pid), (await pool.StatusAsync()).Processes.Select(node => node.Pid));
        await pool.Clusters.OnAsync("shop", "wake");
        await pool.Clusters.OnAsync("shop", "verify", "cluster");
    }
}
