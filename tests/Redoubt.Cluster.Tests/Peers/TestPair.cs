using Npgsql;
using Redoubt.Control.Peers;
using Redoubt.Local.Clusters;
using Redoubt.Local.Requests;
using static Redoubt.Cluster.Tests.Commands;

namespace Redoubt.Cluster.Tests.Peers;

/// <summary>The peers <c>east</c> and <c>west</c>, made with the manual's commands. East begins as the primary.</summary>
internal sealed class TestPair : IAsyncDisposable
{
    public const string East = "east", West = "west";

    private readonly List<string> _hosts = [];

    public CommandClusters Clusters { get; } = new();

    public string ArchiveOf(string name) => $"{Clusters.Archive}-{name}";

    public async Task StartAsync(params string[] options)
    {
        await Clusters.OnAsync(East, [.. Up(East, West), "--port", FreePort(), .. options]);
        await Clusters.SqlAsync(East, "CHECKPOINT");
        await Archives.CaughtUpAsync(Clusters.Dir(East));
        await SucceedAsync(["restore", "--from", ArchiveOf(East), "--follow", .. Clusters.As(West)]);
        await StopAsync(Clusters.Dir(West));
        await Clusters.OnAsync(West, [.. Up(West, East), .. options]);
        foreach (string name in (string[])[East, West])
        {
            var at = (await UntilAsync(name, peer => peer.Problem is null)).Endpoints!;
            _hosts.Add(new Uri(at.Gateway ?? at.Primary!).Authority);
        }

        string[] Up(string own, string peer) => ["up", "--archive", ArchiveOf(own), "--peer", ArchiveOf(peer), "--detach"];
    }

    /// <summary>As a client with both hosts in its connection string.</summary>
    public async Task<NpgsqlConnection> ConnectAsync()
    {
        var connection = new NpgsqlConnection(
            $"Host={string.Join(',', _hosts)};Username=postgres;Pooling=false;Target Session Attributes=read-write;Host Recheck Seconds=0");
        await connection.OpenAsync();
        return connection;
    }

    public Task<ClusterStatus> UntilAsync(string name, Func<PeerStatus, bool> holds) => Wait.ForAsync(
        $"the role of {name}", () => Clusters.StatusAsync(name),
        status => status is { Peer: { } peer, Phase: "Ready" or "Degraded" } && holds(peer));

    public Task<ClusterStatus> IsAsync(string name, string role, long term) =>
        UntilAsync(name, peer => (peer.Role, peer.Term) == (role, term));

    /// <summary>Asks the supervisor for what the command would, without the cost of a process.</summary>
    public Task DemoteAsync(string name) =>
        ControlClient.AskAsync(new ClusterPaths(Clusters.Dir(name)), new ControlRequest.Demote(), default);

    public Task<string> RefusedAsync(string name, params string[] arguments) =>
        StoragePools.TestPool.FailAsync([.. arguments, "--name", name, "--dir", Clusters.Dir(name)]);

    public async Task AssertReadOnlyAsync(string name)
    {
        await Clusters.UntilAsync(name, "SELECT 1", "1");
        Assert.Equal("True", await Clusters.SqlAsync(name, "SELECT pg_is_in_recovery()"));
    }

    public ValueTask DisposeAsync() => Clusters.DisposeAsync();
}
