using System.Collections.Concurrent;
using System.Text.Json;
using Grpc.Core;
using k8s.Models;
using Redoubt.Control.Resources;
using Redoubt.Operator.Planning;
using Redoubt.Operator.Planning.Pools;
using Redoubt.Operator.Runtime;
using Redoubt.Orchestration.Storage;
using Redoubt.Protocol.V1;

namespace Redoubt.Operator.Reconcile.Pools;

/// <summary>Queries the nodes of one pool, and sends each order that its node is not known to have.</summary>
internal sealed class NodeCalls(OrderWriter writer) : IDisposable
{
    /// <summary>The timeouts of a query and of an order. A node finishes an order that takes longer, and the next pass sees that.</summary>
    private static readonly TimeSpan AnswerLimit = TimeSpan.FromSeconds(2), OrderLimit = TimeSpan.FromSeconds(5);

    private readonly ConcurrentDictionary<string, (TenantOrder? Accepted, OrderResult Result)> _sent = new();
    private (string For, StorageClient Channels)? _client;

    public Dictionary<string, OrderResult> Results => _sent.ToDictionary(each => each.Key, each => each.Value.Result);

    public async Task<Dictionary<string, NodeStatus>> AskAsync(IEnumerable<V1Pod> pods, V1Secret? certificates, CancellationToken cancel)
    {
        var running = pods.Where(pod => pod.IsLiving() && pod.Status is { Phase: "Running", PodIP: [_, ..] }).ToList();
        Connect(certificates, running);
        var answers = await Task.WhenAll(running.Where(_ => _client is not null).Select(async pod =>
        {
            try
            {
                // After a reboot, a pod's last address may be another node's.
                var answer = await ClientOf(pod).GetNodeAsync(new(), null, DateTime.UtcNow + AnswerLimit, cancel);
                return answer.Name == pod.Name() ? answer : null;
            }
            catch (RpcException) when (!cancel.IsCancellationRequested)
            {
                return null;
            }
        }));
        return answers.OfType<NodeStatus>().ToDictionary(answer => answer.Name);
    }

    /// <returns>Whether a node has taken an order.</returns>
    public async Task<bool> SendAsync(PoolDraft plan, CancellationToken cancel)
    {
        writer.Expire();
        _sent.Keys.Except(plan.View.Claims.Select(claim => claim.Uid())).ToList().ForEach(gone => _sent.TryRemove(gone, out _));
        int taken = 0;
        var limits = new ParallelOptions { MaxDegreeOfParallelism = 32, CancellationToken = cancel };
        await Parallel.ForEachAsync(plan.Orders, limits, async (order, token) =>
        {
            try
            {
                Interlocked.Add(ref taken, await SendAsync(plan.Pool, order, token) ? 1 : 0);
            }
            catch (Exception e)
                when (e is RpcException or InvalidDataException or JsonException or KubeApiException or HttpRequestException)
            {
                var call = e as RpcException;
                if (order.Claim is { } claim
                    && call?.StatusCode is not (StatusCode.Aborted or StatusCode.Unavailable or StatusCode.DeadlineExceeded))
                {
                    _sent[claim.Uid()] = (null, new(null, call?.Status.Detail ?? e.Message, call?.StatusCode == StatusCode.NotFound));
                }
            }
        });
        return taken > 0;
    }

    public void Dispose() => _client?.Channels.Dispose();

    private async Task<bool> SendAsync(StoragePool pool, NodeOrder wanted, CancellationToken cancel)
    {
        var node = ClientOf(wanted.Node.Pod!);
        if (wanted.Claim is not { } claim)
        {
            await node.DeleteTenantAsync(wanted.Id, null, DateTime.UtcNow + OrderLimit, cancel);
            return true;
        }

        var order = await writer.WriteAsync(pool, wanted, cancel);
        order.Revision = wanted.Node.Find(wanted.Id)?.Revision ?? 0;
        if (order.Equals(_sent.GetValueOrDefault(claim.Uid()).Accepted))
        {
            return false;
        }

        order.Revision++;
        await node.PutTenantAsync(order, null, DateTime.UtcNow + OrderLimit, cancel);
        _sent[claim.Uid()] = (order, new OrderResult((long)order.Run));
        return true;
    }

    private PoolService.PoolServiceClient ClientOf(V1Pod pod) => new(_client!.Value.Channels.ChannelTo(StoragePods.EndpointOf(pod)));

    /// <summary>Opens new channels if the certificates or the pods have changed.</summary>
    private void Connect(V1Secret? secret, List<V1Pod> pods)
    {
        string purpose = string.Join(' ', [secret?.ResourceVersion(), .. pods.Select(pod => $"{pod.Host()} {pod.IsReady()}")]);
        if (_client?.For == purpose)
        {
            return;
        }

        Dispose();
        _client = PoolSecrets.Manager(secret) is not { } credentials ? null : (purpose, new StorageClient(
            () => [], () => new SocketsHttpHandler { UseProxy = false, ConnectCallback = credentials.ConnectAsync }));
    }
}
