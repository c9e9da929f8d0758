using Redoubt.Local;
using Redoubt.Local.Pools;
using Redoubt.Local.Toolchain;
using Redoubt.Processes;
using static Redoubt.Cluster.Tests.Commands;

namespace Redoubt.Cluster.Tests.StoragePools;

/// <summary>The nodes of a pool are added, drained and restarted under several clusters.</summary>
[Full]
public sealed class NodeChangeTests : IAsyncLifetime
{
    private readonly TestPool _pool = new();

    public async ValueTask InitializeAsync() => await _pool.OnAsync("up", "--nodes", "3", "--detach");

    public ValueTask DisposeAsync() => _pool.DisposeAsync();

    [Fact]
    public async Task Several_volumes_move_at_once_onto_a_new_node_and_off_a_lost_one_under_load()
    {
        string[] names = ["shop", "blog", "wiki", "chat"];
        string[] uris = await Task.WhenAll(names.Select(name => _pool.CreateAsync(name)));
        await using var shop = await BankLoad.StartAsync(uris[0]);
        await using var blog = await BankLoad.StartAsync(uris[1]);
        await Task.WhenAll(names.Select(_pool.ReadyAsync));

        Assert.Equal(2, StartedTogether(await _pool.OnAsync("add-node", "--zone", "a")));
        Assert.Equal("node-0:2 node-1:4 node-2:4 node-3:2", await SpreadAsync());
        await Task.WhenAll(names.Select(_pool.ReadyAsync));

        await _pool.LoseAsync("node-1");
        await _pool.OnAsync("add-node", "--zone", "b");
        await _pool.OnAsync("add-node", "--zone", "b");
        Assert.Contains("node-1 cannot start", await _pool.RefusedAsync("restart"));
        Assert.Equal(4, StartedTogether(await _pool.OnAsync("drain", "node-1")));
        Assert.Equal("node-0:2 node-2:4 node-3:2 node-4:2 node-5:2", await SpreadAsync());

        await Task.WhenAll(names.Select(_pool.ReadyAsync));
        Assert.Empty(await shop.FinishAsync());
        Assert.Empty(await blog.FinishAsync());
        await _pool.Clusters.OnAsync("shop", "verify", "cluster");
    }

    [Fact]
    public async Task The_drain_of_a_lost_node_can_be_repeated_after_its_cluster_was_killed_in_the_move()
    {
        await ExecuteAsync(await _pool.CreateAsync("shop"), "CREATE TABLE marks AS SELECT 1 AS i");
        await _pool.ReadyAsync("shop");
        await _pool.OnAsync("add-node", "--zone", "b");
        var copy = (await _pool.StatusAsync()).Tenants.Single(tenant => tenant.Node == "node-1");
        await _pool.LoseAsync("node-1");

        // Without a write quorum the move begins, and cannot end.
        await DrillAsync(copy.Dir, "stop", $"storage-{(copy.Copy + 1) % 3}");
        var interrupted = _pool.RefusedAsync("drain", "node-1");
        await Wait.ForAsync("the successor", _pool.StatusAsync, pool => pool.Tenants.Any(tenant => tenant.Node == "node-3"));
        ProcessTree.Kill((await _pool.Clusters.StatusAsync("shop")).SupervisorPid!.Value);
        await interrupted;

        await _pool.Clusters.OnAsync("shop", "up", "--detach");
        await _pool.OnAsync("drain", "node-1");
        await _pool.ReadyAsync("shop");
        Assert.Equal("node-0:1 node-2:1 node-3:1", await SpreadAsync());
        Assert.Equal("1", await _pool.Clusters.SqlAsync("shop", "SELECT count(*)::text FROM marks"));
    }

    [Fact]
    public async Task A_restart_waits_for_weak_volumes_and_takes_each_node_to_the_commands_build_under_load()
    {
        await using var shop = await BankLoad.StartAsync(await _pool.CreateAsync("shop"));
        await using var blog = await BankLoad.StartAsync(await _pool.CreateAsync("blog"));
        int[] before = await PidsAsync();
        await DrillBothAsync("stop");

        var refusal = await Assert.ThrowsAsync<CliException>(() => new PoolRestart(_pool.Paths, default).RunAsync(TimeSpan.Zero));
        Assert.Matches(@"for copy \d of \w+ on node-\d to be complete", refusal.Message);
        Assert.Equal(before, await PidsAsync());

        string build = Directory.CreateDirectory(_pool.Clusters.Dir("build")).FullName;
        foreach (string program in (string[])["Redoubt.Cli", "Redoubt.Storage"])
        {
            string folder = Path.GetDirectoryName(RepositoryLayout.Service(program))!;
            Assert.Equal(0, (await Tool.RunAsync("cp", ["-aL", folder, Path.Combine(build, program)])).ExitCode);
        }

        await DrillBothAsync("start");
        var restart = await Tool.RunAsync(
            RepositoryLayout.DotnetHost, [$"{build}/Redoubt.Cli/Redoubt.Cli.dll", "storage-pool", "restart", "--dir", _pool.Paths.Folder],
            environment: Variables());

        Assert.True(restart.ExitCode == 0, restart.Error);
        Assert.All(await PidsAsync(), pid => Assert.StartsWith(build, File.ReadAllText($"/proc/{pid}/cmdline"), StringComparison.Ordinal));
        Assert.Empty(await shop.FinishAsync());
        Assert.Empty(await blog.FinishAsync());
    }

    [Fact]
    public async Task A_node_starts_by_itself_once_its_folder_is_repaired()
    {
        await _pool.LoseAsync("node-1");
        await Wait.ForAsync("it to fail", _pool.StatusAsync, pool => pool.Processes[1].Message?.Contains("delete that file") == true);

        File.Delete(Path.Combine(_pool.Paths.DataOf("node-1"), "node.json"));

        await Wait.ForAsync("it to start", _pool.StatusAsync, pool => pool.Phase == "Ready");
    }

    [Fact]
    public async Task A_cluster_sleeps_through_a_drain_and_finds_its_copies_after_all_have_moved()
    {
        await ExecuteAsync(await _pool.CreateAsync("shop", "--gateway"), "CREATE TABLE marks AS SELECT 1 AS i");
        await _pool.Clusters.OnAsync("shop", "sleep");
        await _pool.OnAsync("add-node");
        await _pool.OnAsync("drain", "node-0");
        Assert.Equal("Sleeping", (await _pool.Clusters.StatusAsync("shop")).Phase);

        await _pool.Clusters.OnAsync("shop", "up", "--storage-pool", "none");

        await _pool.Clusters.OnAsync("shop", "wake");
        Assert.Equal("2", await _pool.Clusters.SqlAsync("shop", "INSERT INTO marks SELECT i + 1 FROM marks RETURNING i::text"));
    }

    private static int StartedTogether(string output) => output.Split('\n')
        .TakeWhile(line => !line.EndsWith(" now", StringComparison.Ordinal)).Count(line => line.Contains(" moves from "));

    private async Task<int[]> PidsAsync() => [.. (await _pool.StatusAsync()).Processes.Select(node => node.Pid!.Value)];

    private async Task<string> SpreadAsync() => string.Join(
        ' ', (await _pool.StatusAsync()).Tenants.CountBy(tenant => tenant.Node).Select(node => $"{node.Key}:{node.Value}").Order());

    /// <summary>While these two copies are stopped, every node has one that a write quorum needs.</summary>
    private async Task DrillBothAsync(string drill)
    {
        var tenants = (await _pool.StatusAsync()).Tenants;
        foreach (var copy in tenants.Where(t => (t.Cluster, t.Node) is ("shop", "node-0") or ("blog", "node-1")))
        {
            await DrillAsync(copy.Dir, drill, $"storage-{copy.Copy}");
        }
    }
}
