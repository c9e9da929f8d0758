using Redoubt.Local.Children;
using Redoubt.Local.Clusters;
using Redoubt.Local.Toolchain;

namespace Redoubt.Cluster.Tests.StoragePools;

/// <summary>A record that is old or missing neither deletes data nor shows old data.</summary>
[Full]
public sealed class OutdatedFolderTests : IAsyncLifetime
{
    private readonly TestPool _pool = new();

    private CommandClusters Clusters => _pool.Clusters;

    private string Shop => Clusters.Dir("shop");

    public async ValueTask InitializeAsync() => await _pool.OnAsync("up", "--nodes", "3", "--detach");

    public ValueTask DisposeAsync() => _pool.DisposeAsync();

    [Fact]
    public async Task A_cluster_is_not_destroyed_while_its_pool_is_not_mounted()
    {
        await _pool.CreateAsync("shop", "--copies", "1");
        await Clusters.OnAsync("shop", "down");
        await _pool.OnAsync("down");
        Directory.Move(_pool.Paths.Folder, Clusters.Dir("unmounted"));
        var refused = await Commands.RunAsync("down", "--dir", Shop, "--destroy");
        Directory.Move(Clusters.Dir("unmounted"), _pool.Paths.Folder);
        Assert.Contains($"its data is missing from {_pool.Paths.Folder}", refused.Error);
        await Clusters.OnAsync("shop", "down", "--destroy");
    }

    [Fact]
    public async Task A_folder_from_the_middle_of_an_upgrade_does_not_start_and_a_node_without_its_disk_is_not_drained()
    {
        await _pool.CreateAsync("shop", "--copies", "1", "--postgres", "17");
        string before = await File.ReadAllTextAsync(Path.Combine(Shop, "cluster.json"));
        await Clusters.OnAsync("shop", "upgrade", "--postgres", "18");
        await Clusters.OnAsync("shop", "down");

        // Until the switch, a folder claims the new volume, and has the order to delete it.
        var old = new ClusterPaths(Clusters.Dir("old"));
        Assert.Equal(0, (await Tool.RunAsync("cp", ["-a", Shop, old.Folder])).ExitCode);
        VolumeFolders.Release(old.For(ClusterSpec.Load(old.Spec)!));
        await File.WriteAllTextAsync(old.Spec, before);
        _ = Folders.Delete(Shop);
        Directory.Move(Clusters.Dir("old"), Shop);
        await _pool.OnAsync("adopt", Shop);
        Assert.Contains("may have later commits", await TestPool.FailAsync("up", "--dir", Shop, "--detach"));
        Assert.Contains("may have later commits", await TestPool.FailAsync("down", "--dir", Shop, "--destroy"));

        string node = (await _pool.StatusAsync()).Tenants[0].Node;
        await _pool.LoseAsync(node);
        Assert.Contains("has the only copy", await _pool.RefusedAsync("drain", node));
        _ = Folders.Delete(Shop);
        await _pool.OnAsync("add-node", "--zone", _pool.Paths.Load().Node(node).Zone);
        Assert.Contains("no cluster was found", await _pool.RefusedAsync("drain", node));

        string twin = Directory.CreateDirectory(Clusters.Dir("twin")).FullName;
        File.Copy(_pool.Paths.Spec, new PoolPaths(twin).Spec);
        Assert.Contains("was copied or moved", await TestPool.FailAsync("storage-pool", "up", "--dir", twin, "--detach"));
    }

    [Fact]
    public async Task A_spec_from_before_a_move_deletes_no_copy()
    {
        string spec = Path.Combine(Shop, "cluster.json");
        await Clusters.OnAsync("shop", "up", "--copies", "3", "--port", Commands.FreePort(), "--detach");
        string old = await File.ReadAllTextAsync(spec);
        await Clusters.OnAsync("shop", "up", "--storage-pool", _pool.Paths.Folder, "--detach");
        await Clusters.OnAsync("shop", "down");
        string twin = Directory.CreateDirectory(Clusters.Dir("twin")).FullName;
        await File.WriteAllTextAsync(new ClusterPaths(twin).Spec, old);
        Assert.Contains("the same volume", await TestPool.FailAsync("up", "--dir", twin, "--storage-pool", _pool.Paths.Folder, "--detach"));
        await File.WriteAllTextAsync(spec, old);
        var starting = Commands.RunAsync("up", "--dir", Shop, "--detach");
        await Wait.ForAsync(
            "the refusal", () => TestPool.FailAsync("storage", "replace", "storage-0", "--dir", Shop),
            said => said.Contains("may be needed", StringComparison.Ordinal));
        Assert.Equal(3, (await _pool.StatusAsync()).Tenants.Count);
        await Clusters.OnAsync("shop", "down");
        await starting;
    }
}
