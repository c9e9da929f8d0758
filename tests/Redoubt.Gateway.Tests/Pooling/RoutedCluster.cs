using System.Text.Json.Nodes;
using Redoubt.Local.Children;
using Redoubt.Local.Toolchain;

namespace Redoubt.Gateway.Tests.Pooling;

/// <summary>A real cluster with a replica, pools of two backends and <c>--reads auto</c>.</summary>
internal sealed class RoutedCluster : IAsyncDisposable
{
    private readonly string _folder = Path.Combine(Path.GetTempPath(), $"redoubt-routed-{Guid.NewGuid():N}"[..24]);
    private readonly int[] _ports = FreePorts.Take(2);

    public (int Direct, int Gateway) Ports => (_ports[0], _ports[1]);

    public async Task StartAsync(int major)
    {
        await RunAsync($"up --postgres {major} --copies 1 --replicas 1 --pool 2 --reads auto --detach"
            + $" --port {Ports.Direct} --gateway-port {Ports.Gateway}");
        using var client = await PooledServer.LogInAsync(Ports.Gateway, "postgres", "postgres", []);
        await client.ScalarAsync("create role app login");
        await Wait.UntilAsync("a routed read", async () => await client.ScalarAsync("select current_setting('in_hot_standby')") == "on");
    }

    public async Task<JsonNode> ReadsAsync() => JsonNode.Parse(await RunAsync("status -o json"))!["reads"]!;

    public async ValueTask DisposeAsync() => await (Directory.Exists(_folder) ? RunAsync("down --destroy") : Task.CompletedTask);

    private async Task<string> RunAsync(string words)
    {
        var run = await Tool.RunAsync(
            RepositoryLayout.DotnetHost, [RepositoryLayout.Service("Redoubt.Cli") + ".dll", .. words.Split(' '), "--dir", _folder]);
        Assert.True(run.ExitCode == 0, run.Error);
        return run.Output;
    }
}
