using Redoubt.Control.Environments;
using Redoubt.Local.Clusters;
using Redoubt.Local.Requests;
using Redoubt.Orchestration.Pools;

namespace Redoubt.Local.Pools;

/// <summary>Moves copies between a pool's nodes, several clusters at once, in the <see cref="MoveOrder"/>. Each is tried once.</summary>
internal sealed class PoolMoves(PoolPaths paths, CancellationToken cancellation)
{
    private readonly Dictionary<Task, GrantedMove> _underWay = [];
    private readonly HashSet<(string Volume, int Copy)> _tried = [];

    /// <summary>Runs a move. A failure is printed and returned as false, so that the other clusters can go on.</summary>
    public static async Task<bool> TryAsync(string cluster, Func<Task> move)
    {
        try
        {
            await move();
            return true;
        }
        catch (CliException e)
        {
            await Console.Error.WriteLineAsync($"{cluster} has not moved: {e.Message}");
            return false;
        }
    }

    /// <summary>Moves all copies off a node, except those that cannot move now.</summary>
    public Task EmptyAsync(string node) => RunAsync([node], isOptional: false);

    /// <summary>Moves copies until no further one makes a zone more even.</summary>
    public Task EvenOutAsync(string zone) =>
        RunAsync([.. paths.Load().Present.Where(node => node.Zone == zone).Select(node => node.Name)], isOptional: true);

    private async Task RunAsync(HashSet<string> sources, bool isOptional)
    {
        await StartAsync(sources, isOptional);
        while (_underWay.Count > 0)
        {
            await Task.WhenAny(_underWay.Keys);
            foreach (var ended in _underWay.Keys.Where(move => move.IsCompleted).ToList())
            {
                _underWay.Remove(ended);
                await ended;
            }

            await StartAsync(sources, isOptional);
        }
    }

    private async Task StartAsync(HashSet<string> sources, bool isOptional)
    {
        var movable = PoolCluster.All(paths).Where(cluster => cluster.TryLoad() is { Copies: > 1, Replacing: null } spec
            && spec.StoragePool == paths.Folder && sources.Overlaps(ClusterPlacement.NodesOf(spec)));
        var clusters = (await PoolCluster.AskAsync(paths, movable, cancellation)).ToDictionary(cluster => $"{cluster.Spec.Volume}");
        using var client = new PoolClient(paths);
        var members = await client.MembersAsync(cancellation);
        var sizes = members.SelectMany(node => node.Status.Tenants).ToLookup(tenant => tenant.Id.Volume, tenant => (long)tenant.UsedBytes);
        var wanted = clusters.SelectMany(cluster => cluster.Value.Copies
            .Where(copy => copy.Node is { } node && sources.Contains(node) && !_tried.Contains((cluster.Key, copy.Index)))
            .Select(copy => cluster.Value.MoveOf(copy, sizes[cluster.Key].DefaultIfEmpty().Max()) with { IsOptional = isOptional }));
        foreach (var granted in new MoveOrder(members, client.Spec.Overcommit).Next(wanted, _underWay.Values))
        {
            _tried.Add((granted.Move.Volume, granted.Move.Copy));
            var cluster = clusters[granted.Move.Volume];
            var request = new ControlRequest.Replace(StorageEnvironment.NameOf(granted.Move.Copy), granted.To);
            Console.WriteLine($"{cluster.Spec.Name}: {request.Copy} moves from {granted.Move.From} to {granted.To}");
            _underWay.Add(Task.Run(() => TryAsync(cluster.Spec.Name, () => MoveAsync(cluster, request)), cancellation), granted);
        }
    }

    private async Task MoveAsync(PoolCluster cluster, ControlRequest request) =>
        Console.WriteLine($"{cluster.Spec.Name}: {(await ControlClient.AskAsync(cluster.Paths, request, cancellation)).Done}");
}
