using Grpc.Core;
using Redoubt.Local.Clusters;
using Redoubt.Orchestration.Pools;
using Redoubt.Orchestration.Storage;
using Redoubt.Protocol.V1;

namespace Redoubt.Local.Pools;

/// <summary>Calls the nodes of a local pool with the pool's certificate.</summary>
internal sealed class PoolClient : IDisposable
{
    /// <summary>Orders get longer than status calls, because an order may have to close a tenant first.</summary>
    private static readonly TimeSpan OrderTimeout = TimeSpan.FromSeconds(30), StatusTimeout = TimeSpan.FromSeconds(10);

    private readonly PoolPaths _paths;
    private readonly StorageClient _channels;

    /// <exception cref="CliException">There is no such pool, or its files cannot be used.</exception>
    public PoolClient(PoolPaths paths)
    {
        _paths = paths;
        Spec = paths.Load();
        _channels = LocalStorage.Open(static () => [], paths.Common.Identity(new ClusterSpec { Name = Spec.Name, Volume = Spec.Id }));
    }

    /// <summary>The pool as it was when the client was made.</summary>
    public PoolSpec Spec { get; }

    public static CallOptions Call(CancellationToken cancellation) => new(null, DateTime.UtcNow + OrderTimeout, cancellation);

    /// <summary>Delivers a pool's <see cref="PendingOrders"/> now, as far as its nodes answer.</summary>
    public static async Task DeliverAsync(PoolPaths paths, CancellationToken cancellation)
    {
        if (!new PendingOrders(paths).IsEmpty)
        {
            using var client = new PoolClient(paths);
            await client.DeliverAsync(cancellation);
        }
    }

    public PoolService.PoolServiceClient Of(PoolNodeSpec node) => new(_channels.ChannelTo(node.Endpoint));

    /// <summary>Delivers the pending orders, and then returns each node's status; null for a node that does not answer.</summary>
    public async Task<(PoolNodeSpec Node, NodeStatus? Status)[]> AskAsync(CancellationToken cancellation)
    {
        await DeliverAsync(cancellation);
        return await Task.WhenAll(Spec.Present.Select(async node =>
        {
            try
            {
                return (node, (NodeStatus?)await Of(node).GetNodeAsync(new(), null, DateTime.UtcNow + StatusTimeout, cancellation));
            }
            catch (RpcException)
            {
                cancellation.ThrowIfCancellationRequested();
                return (node, null);
            }
        }));
    }

    /// <summary>The nodes that may get copies.</summary>
    /// <exception cref="CliException">None answers.</exception>
    public async Task<List<PoolMember>> MembersAsync(CancellationToken cancellation)
    {
        var answers = (await AskAsync(cancellation)).Where(each => each.Status is not null).ToList();
        return answers.Count == 0 ? throw PoolSupervisor.NotRunning(_paths)
            : [.. answers.Where(one => !one.Node.IsDraining).Select(one => new PoolMember(one.Node.Name, one.Node.Zone, one.Status!))];
    }

    public void Dispose() => _channels.Dispose();

    private Task DeliverAsync(CancellationToken cancellation) => new PendingOrders(_paths).DeliverAsync((claim, deletes) =>
    {
        var node = Spec.Node(claim.Placement.Node);
        if (node.IsRemoved && !Directory.Exists(_paths.DataOf(node.Name)))
        {
            return Task.CompletedTask;
        }

        return deletes
            ? Of(node).DeleteTenantAsync(claim.Id, Call(cancellation)).ResponseAsync
            : Of(node).StopTenantAsync(new() { Id = claim.Id, Run = claim.Run }, Call(cancellation)).ResponseAsync;
    });
}
