using Redoubt.Local.Children;
using Redoubt.Local.Clusters;
using Redoubt.Local.Pools;
using Redoubt.Processes;
using static Redoubt.Cluster.Tests.Commands;

namespace Redoubt.Cluster.Tests.StoragePools;

/// <summary>A storage pool and its clusters, run through the command line.</summary>
internal sealed class TestPool : IAsyncDisposable
{
    public CommandClusters Clusters { get; } = new();

    public PoolPaths Paths { get; } = new(Directory.CreateTempSubdirectory("redoubt-pool-").FullName);

    public Task<string> OnAsync(params string[] arguments) => SucceedAsync(["storage-pool", .. arguments, "--dir", Paths.Folder]);

    /// <summary>What a command of the pool says that must fail.</summary>
    public Task<string> RefusedAsync(params string[] arguments) => FailAsync(["storage-pool", .. arguments, "--dir", Paths.Folder]);

    public static async Task<string> FailAsync(params string[] arguments)
    {
        var result = await RunAsync(arguments);
        Assert.True(result.ExitCode is 1 or 2, result.Output);
        return result.Error;
    }

    public Task<PoolStatus> StatusAsync() => PoolStatus.ReadAsync(Paths, default);

    /// <summary>Creates a cluster in it, by default of three copies.</summary>
    /// <returns>Its URI.</returns>
    public async Task<string> CreateAsync(string name, params string[] options)
    {
        string[] copies = options.Contains("--copies") ? [] : ["--copies", "3"];
        await Clusters.OnAsync(name, ["up", "--storage-pool", Paths.Folder, .. copies, "--port", FreePort(), "--detach", .. options]);
        return await UriAsync(Clusters.Dir(name));
    }

    public Task ReadyAsync(string name) =>
        Wait.ForAsync($"{name} to be ready", () => Clusters.StatusAsync(name), status => status.Phase == "Ready");

    /// <summary>The node has no data, and cannot start again.</summary>
    public async Task LoseAsync(string node)
    {
        await File.WriteAllTextAsync(Path.Combine(Paths.DataOf(node), "node.json"), "damaged");
        ProcessTree.Kill((await StatusAsync()).Processes.Single(each => each.Name == node).Pid!.Value);
        _ = Folders.Delete(Path.Combine(Paths.DataOf(node), "tenants"));
    }

    public async ValueTask DisposeAsync()
    {
        try
        {
            await Clusters.DisposeAsync();
        }
        finally
        {
            _ = await new PoolLife(Paths, default).StopAsync(destroy: true, force: true);
        }
    }
}
