using System.Net.Sockets;
using System.Text.Json.Nodes;
using Redoubt.Control.Imports;
using Redoubt.Local;
using Redoubt.Local.Clusters;
using Redoubt.Local.Requests;
using Redoubt.Local.Supervision;

namespace Redoubt.Cli.Tests;

/// <summary>Against the answers of supervisors that do not name their release.</summary>
public sealed class OlderSupervisorTests : IDisposable
{
    private readonly ClusterPaths _paths = new(Directory.CreateTempSubdirectory("redoubt-older-").FullName);
    private readonly Socket _listener = new(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
    private readonly List<string> _commands = [];

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public void Dispose()
    {
        _listener.Dispose();
        Directory.Delete(_paths.Folder, recursive: true);
    }

    [Fact]
    public async Task It_gets_no_request_but_can_be_looked_at_and_stopped()
    {
        new ClusterSpec { Name = "shop", Volume = Guid.NewGuid() }.Save(_paths.Spec);
        _ = ServeAsync("""{"name":"shop","phase":"Ready"}""");

        var refused = await Assert.ThrowsAsync<CliException>(() => ControlClient.AskAsync(_paths, new ControlRequest.Sleep(), Token));
        Assert.Equal("Ready", (await ControlClient.StatusAsync(_paths, Token)).Phase);
        await ControlClient.AskAsync(_paths, new ControlRequest.Down(), Token);

        Assert.StartsWith("shop runs release 0.4.0 or older; run ./redoubt down", refused.Message, StringComparison.Ordinal);
        Assert.Equal(["release", "status", "down"], _commands);
    }

    [Fact]
    public async Task Its_cluster_is_not_destroyed_with_an_import_that_cannot_be_cancelled()
    {
        new ClusterSpec { Name = "shop", Volume = Guid.NewGuid() }.Save(_paths.Spec);
        new ImportFolder(_paths).Save(new ImportOrder { Id = "1" }, "postgresql://127.0.0.1:9/source", null);
        _ = ServeAsync("""{"name":"shop","phase":"Ready"}""");

        await Assert.ThrowsAsync<CliException>(() => ClusterStop.RunAsync(_paths, destroy: true, force: false, Token));

        Assert.True(File.Exists(_paths.Spec));
        Assert.Equal(["release"], _commands);
    }

    private async Task ServeAsync(string status)
    {
        _listener.Bind(new UnixDomainSocketEndPoint(_paths.ControlSocket));
        _listener.Listen();
        while (true)
        {
            await using var stream = new NetworkStream(await _listener.AcceptAsync(Token), ownsSocket: true);
            using var reader = new StreamReader(stream, leaveOpen: true);
            await using var writer = new StreamWriter(stream, leaveOpen: true);
            string command = (string)JsonNode.Parse((await reader.ReadLineAsync(Token))!)!["command"]!;
            _commands.Add(command);
            await writer.WriteLineAsync(command switch
            {
                "release" => """{"error":"There is no '' here","exitCode":2}""",
                "status" => $$"""{"status":{{status}}}""",
                _ => $$"""{"done":"{{command}}"}""",
            });
        }
    }
}
