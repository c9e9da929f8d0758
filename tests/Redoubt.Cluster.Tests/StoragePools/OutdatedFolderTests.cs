using Redoubt.Local.Children;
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
    public async Task A_folder_from_before_an_upgrade_does_not_start_and_a_node_without_its_disk_is_not_drained()
    {
        await _pool.CreateAsync("shop", "--copies", "1", "--postgres", "17");
        await Clusters.OnAsync("shop", "down");
        Assert.Equal(0, (await Tool.RunAsync("cp", ["-a", Shop, Clusters.Dir("old")])).ExitCode);
        await Clusters.OnAsync("shop", "up", "--detach");
        await Clusters.OnAsync("shop", "upgrade", "--postgres", "18");
        await Clusters.OnAsync("shop", "down");
        _ = Folders.Delete(Shop);
        Directory.Move(Clusters.Dir("old"), Shop);
        await _pool.OnAsync("adopt", Shop);
        Assert.Contains("may have later commits", await TestPool.FailAsync("up", "--dir", Shop, "--detach"));

        string node = (await _pool.StatusAsync()).Tenants[0].Node;
        await _pool.LoseAsync(node);
        Assert.Contains("has the only copy", await _pool.RefusedAsync("drain", node));
    }

    [Fact]
    public async Task A_spec_from_before_a_move_deletes_no_copy()
    {
        string spec = Path.Combine(Shop, "cluster.json");
        await Clusters.OnAsync("shop", "up", "--copies", "3", "--port", Commands.FreePort(), "--detach");
        string old = await File.ReadAllTextAsync(spec);
        await Clusters.OnAsync("shop", "up", "--storage-pool", _pool.Paths.Folder, "--detach");
        await Clusters.OnAsync("shop", "down");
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
