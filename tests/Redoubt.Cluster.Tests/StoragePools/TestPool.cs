using Redoubt.Local.Clusters;
using Redoubt.Local.Pools;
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

    /// <summary>Creates a cluster of three copies in it.</summary>
    /// <returns>Its URI.</returns>
    public async Task<string> CreateAsync(string name, params string[] options)
    {
        await Clusters.OnAsync(name, ["up", "--storage-pool", Paths.Folder, "--copies", "3", "--port", FreePort(), "--detach", .. options]);
        return await UriAsync(Clusters.Dir(name));
    }

    public Task ReadyAsync(string name) =>
        Wait.ForAsync($"{name} to be ready", () => Clusters.StatusAsync(name), status => status.Phase == "Ready");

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
