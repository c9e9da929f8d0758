using System.Text.Json;
using Npgsql;
using Redoubt.Cluster.Tests.Branches;
using Redoubt.Local.Children;
using Redoubt.Local.Clusters;
using Redoubt.Local.Toolchain;
using Redoubt.Processes;
using static Redoubt.Cluster.Tests.Commands;

namespace Redoubt.Cluster.Tests.StoragePools;

/// <summary>Local clusters whose copies are tenants of a pool.</summary>
[Full]
public sealed class StoragePoolTests : IAsyncLifetime
{
    private const string Count = "SELECT count(*)::text FROM marks";

    private readonly TestPool _pool = new();

    private CommandClusters Clusters => _pool.Clusters;

    public async ValueTask InitializeAsync() => await _pool.OnAsync("up", "--nodes", "3", "--detach");

    public ValueTask DisposeAsync() => _pool.DisposeAsync();

    [Fact]
    public async Task A_cluster_enters_follows_a_drain_and_leaves_under_load_with_its_snapshot_and_branch()
    {
        string uri = await ClusterTemplate.UpAsync(Clusters.Dir("shop"), copies: 3);
        await ExecuteAsync(uri, "CREATE TABLE marks AS SELECT 1 AS i");
        await Clusters.OnAsync("shop", "snapshot", "create", "before");
        string branch = JsonElement.Parse(await Clusters.OnAsync("shop", "branch", "create", "dev", "-o", "json"))
            .GetProperty("uri").GetString()!;
        await BranchCluster.SqlAsync(branch, "INSERT INTO marks VALUES (2)");
        await ExecuteAsync(uri, "DELETE FROM marks");
        var bank = new Bank(uri, scale: 1) { ThinkTime = TimeSpan.FromMilliseconds(50) };
        await bank.CreateAsync();
        using var stop = new CancellationTokenSource();
        var clients = bank.RunAsync(2, stop.Token);
        try
        {
            await Clusters.OnAsync("shop", "up", "--storage-pool", _pool.Paths.Folder);
            Assert.Contains("add-node", await _pool.RefusedAsync("drain", "node-0"));
            await _pool.OnAsync("add-node");
            await _pool.OnAsync("drain", "node-0");
            Assert.Equal(["node-3", "node-1", "node-2"], (await _pool.StatusAsync()).Tenants.Select(tenant => tenant.Node));
            Assert.Contains("has the data of shop", await _pool.RefusedAsync("down", "--destroy"));
            await Clusters.OnAsync("shop", "up", "--storage-pool", "none");
            await _pool.OnAsync("down", "--destroy");
            await bank.GoOnAsync(10);
        }
        finally
        {
            await stop.CancelAsync();
            await clients;
        }

        Assert.Empty(bank.Failures);
        Assert.False(Directory.Exists(_pool.Paths.Folder));
        Assert.False(new ClusterPaths(Clusters.Dir("shop")).TryLoad()!.IsPooled);
        await DrillAsync(Clusters.Dir("shop"), "wipe", "primary");
        await _pool.ReadyAsync("shop");
        await bank.AssertNothingLostAsync();
        Assert.Equal("2", await BranchCluster.SqlAsync(branch, Count));
        await Clusters.OnAsync("shop", ["snapshot", "restore", "before", .. Clusters.As("clone")]);
        Assert.Equal("1", await Clusters.SqlAsync("clone", Count));
    }

    [Fact]
    public async Task A_sleeping_cluster_parks_outlasts_a_kill_and_a_move_and_wakes_with_its_history_and_a_node_down()
    {
        string uri = await _pool.CreateAsync("shop", "--gateway", "--archive", Clusters.Archive);
        await ExecuteAsync(uri, "CREATE TABLE marks AS SELECT 1 AS i");
        string early = $"{await Clusters.SqlAsync("shop", "SELECT pg_current_wal_flush_lsn()::text")}";
        await ExecuteAsync(uri, "INSERT INTO marks VALUES (2)");
        await ParkAsync();
        await Clusters.OnAsync("shop", "wake");
        await ExecuteAsync(uri, "INSERT INTO marks VALUES (3)");
        await ParkAsync();
        await Wait.ForAsync("the status to say so", () => _pool.OnAsync("status"), text => text.Contains("parked"));
        ProcessTree.Kill((await _pool.StatusAsync()).SupervisorPid!.Value);
        await _pool.OnAsync("up", "--detach");

        // The agent may have woken, as it does when all storage is silent.
        await Clusters.OnAsync("shop", "wake");
        await ParkAsync();
        await _pool.OnAsync("add-node");
        await _pool.OnAsync("drain", "node-0");
        await Clusters.OnAsync("shop", "wake");
        await _pool.ReadyAsync("shop");
        await Clusters.OnAsync("shop", "verify", "cluster");
        await ParkAsync();

        await File.WriteAllTextAsync(Path.Combine(_pool.Paths.DataOf("node-2"), "node.json"), "damaged");
        ProcessTree.Kill((await _pool.StatusAsync()).Processes.Single(node => node.Name == "node-2").Pid!.Value);
        await Clusters.OnAsync("shop", "wake");
        await ExecuteAsync(uri, "INSERT INTO marks VALUES (4)");
        Assert.Equal("4", await Clusters.SqlAsync("shop", Count));
        Assert.Contains("marks", await Clusters.OnAsync("shop", "history", "-o", "json"));
        using var branch = JsonDocument.Parse(await Clusters.OnAsync("shop", "branch", "create", "past", "--at", early, "-o", "json"));
        Assert.Equal("1", await BranchCluster.SqlAsync(branch.RootElement.GetProperty("uri").GetString()!, Count));

        async Task ParkAsync()
        {
            await Clusters.OnAsync("shop", "sleep");
            await ParkedAsync();
        }

        // An idle copy tries again every 30 s, and asks the archiving one every minute.
        Task ParkedAsync() => Wait.UntilAsync(
            "all copies to park", async () => (await _pool.StatusAsync()).Tenants.Count(tenant => tenant.Parked) == 3,
            patience: TimeSpan.FromMinutes(3));
    }

    [Fact]
    public async Task A_full_quota_stops_only_its_own_cluster_until_it_is_raised()
    {
        const string Grow = "INSERT INTO noise SELECT (SELECT string_agg(uuid_send(gen_random_uuid()), '') "
            + "FROM generate_series(1, 100) WHERE i > 0) FROM generate_series(1, 5000) i";
        string small = await _pool.CreateAsync("small", "--storage-size", "256MiB"), other = await _pool.CreateAsync("other");
        await ExecuteAsync(small, "CREATE TABLE noise (v bytea)");

        var full = await Assert.ThrowsAsync<PostgresException>(async () =>
        {
            for (int round = 0; round < 64; round++)
            {
                await ExecuteAsync(small, Grow);
            }
        });

        Assert.Equal(PostgresErrorCodes.DiskFull, full.SqlState);
        await ExecuteAsync(other, $"CREATE TABLE noise (v bytea); {Grow}");
        await _pool.ReadyAsync("other");
        await _pool.OnAsync("add-node");
        await _pool.OnAsync("drain", "node-0");
        Assert.Contains("no room", await TestPool.FailAsync("up", "--dir", Clusters.Dir("small"), "--storage-size", "999TiB"));
        await Clusters.OnAsync("small", "up", "--storage-size", "1GiB");
        await Wait.ForAsync("the quota", _pool.StatusAsync, pool => pool.Tenants.Count(tenant => tenant.QuotaBytes == 1L << 30) == 3);
        await Wait.UntilAsync("the table to grow", async () => await Record.ExceptionAsync(() => ExecuteAsync(small, Grow)) is null);
    }

    [Fact]
    public async Task Data_outlasts_a_killed_pool_a_lost_node_and_a_copied_folder_and_goes_with_its_cluster()
    {
        await ExecuteAsync(await _pool.CreateAsync("shop"), "CREATE TABLE marks AS SELECT 1 AS i");
        await _pool.ReadyAsync("shop");
        ProcessTree.Kill((await _pool.StatusAsync()).SupervisorPid!.Value);
        _ = Folders.Delete(_pool.Paths.DataOf("node-1"));
        await _pool.OnAsync("up", "--detach");
        await _pool.ReadyAsync("shop");

        // A node that cannot start again holds up no drain.
        await File.WriteAllTextAsync(Path.Combine(_pool.Paths.DataOf("node-2"), "node.json"), "damaged");
        ProcessTree.Kill((await _pool.StatusAsync()).Processes[2].Pid!.Value);
        await _pool.OnAsync("add-node", "--zone", "c");
        await Wait.ForAsync(
            "its copy to fail", () => Clusters.StatusAsync("shop"), s => s.Processes.Any(p => p is { Node: "node-2", State: "failed" }));
        await _pool.OnAsync("drain", "node-2");
        await _pool.ReadyAsync("shop");
        await Clusters.OnAsync("shop", "verify", "cluster");

        ProcessTree.Kill((await Clusters.StatusAsync("shop")).SupervisorPid!.Value);
        await Clusters.OnAsync("shop", "down");
        var tenants = (await _pool.StatusAsync()).Tenants;
        Assert.Equal(["stopped", "stopped", "stopped"], tenants.Select(tenant => tenant.State));
        string renamed = Clusters.Dir("renamed"), away = Path.Combine(Directory.CreateDirectory(Clusters.Dir("far")).FullName, "away");
        Directory.Move(Clusters.Dir("shop"), renamed);
        Assert.Contains("belongs to the cluster", await _pool.RefusedAsync("delete-volume", tenants[0].Volume, "--force"));
        Assert.Equal(0, (await Tool.RunAsync("cp", ["-a", renamed, Clusters.Dir("shop")])).ExitCode);
        Assert.Contains("is a copy of", await TestPool.FailAsync("up", "--dir", Clusters.Dir("shop"), "--detach"));

        // The copy takes over only when it is told to, and the original is then the copy.
        Directory.Move(renamed, away);
        Assert.Contains("add --force", await _pool.RefusedAsync("delete-volume", tenants[0].Volume));
        Assert.Contains("storage-pool adopt", await TestPool.FailAsync("up", "--dir", Clusters.Dir("shop"), "--detach"));
        await _pool.OnAsync("adopt", Clusters.Dir("shop"));
        await Clusters.OnAsync("shop", "up", "--detach");
        await SucceedAsync("down", "--destroy", "--dir", away);
        Assert.Equal(3, (await _pool.StatusAsync()).Tenants.Count);
        Assert.Equal("1", await Clusters.SqlAsync("shop", Count));

        await Clusters.OnAsync("shop", "down");
        await _pool.OnAsync("down");
        Assert.Contains("is not running", await TestPool.FailAsync("up", "--dir", Clusters.Dir("shop"), "--detach"));
        await Clusters.OnAsync("shop", "down", "--destroy");
        await _pool.OnAsync("up", "--detach");
        Assert.Empty((await _pool.StatusAsync()).Tenants);
    }

    [Fact]
    public async Task A_cluster_is_archived_restored_in_place_and_upgraded_and_its_earlier_volume_moves_with_it()
    {
        string uri = await _pool.CreateAsync("source", "--archive", Clusters.Archive, "--postgres", "17");
        await ExecuteAsync(uri, "CREATE TABLE marks AS SELECT 1 AS i");
        await Clusters.ArchivedAsync();
        await Clusters.OnAsync("source", "restore", "--in-place", "--detach");
        await HydratedAsync(Clusters.Dir("source"));
        string previous = Directory.GetDirectories(Clusters.Dir(""), "source-*").Single();
        await SucceedAsync("down", "--destroy", "--force", "--dir", previous);
        Assert.Equal(3, (await _pool.StatusAsync()).Tenants.Count);

        await Clusters.OnAsync("source", "upgrade", "--postgres", "18");
        await Clusters.SqlAsync("source", "INSERT INTO marks VALUES (2)");
        await HydratedAsync(Clusters.Dir("source"));
        await _pool.OnAsync("add-node");
        await _pool.OnAsync("drain", "node-0");
        Assert.Equal(2, (await _pool.StatusAsync()).Tenants.Count(tenant => tenant.Node == "node-3"));

        await Clusters.OnAsync("source", ["snapshot", "restore", "before-18", .. Clusters.As("clone")]);
        Assert.Equal(("1", "2"), (await Clusters.SqlAsync("clone", Count), await Clusters.SqlAsync("source", Count)));
        await HydratedAsync(Clusters.Dir("clone"));
        await Clusters.OnAsync("source", "snapshot", "delete", "before-18");
        Assert.Equal([3, 3], (await _pool.StatusAsync()).Tenants.CountBy(tenant => tenant.Cluster).Select(each => each.Value));
    }
}
