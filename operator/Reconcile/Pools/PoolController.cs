using System.Collections.Concurrent;
using k8s;
using k8s.Models;
using Redoubt.Control.Resources;
using Redoubt.Operator.Planning;
using Redoubt.Operator.Planning.Pools;
using Redoubt.Operator.Planning.Tenants;
using Redoubt.Operator.Reconcile.Rollouts;
using Redoubt.Operator.Runtime;

namespace Redoubt.Operator.Reconcile.Pools;

/// <summary>Reconciles each pool and its claims: observes, plans, acts, and writes the statuses (docs/decisions/0282).</summary>
internal sealed partial class PoolController(
    KubeApi api, ObjectCaches caches, PoolObserver observer, RolloutTurns rollouts, AgentOrders agents, EventRecorder events,
    PoolMetrics metrics, TimeProvider time, ILogger log)
{
    private const int Workers = 4;

    private static readonly TimeSpan Soon = TimeSpan.FromMilliseconds(100), Busy = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan Quiet = TimeSpan.FromSeconds(3);

    private readonly WorkQueue<ObjectKey> _queue = new(time, TimeSpan.FromMilliseconds(50), Quiet);
    private readonly Expectations _expectations = new(TimeProvider.System);
    private readonly Refusals _refusals = new(time);
    private readonly SerialPlanner _planner = new();
    private readonly ConcurrentDictionary<ObjectKey, (NodeCalls Nodes, GatewayCalls Gateways)> _calls = new();

    public async Task RunAsync(CancellationToken cancel)
    {
        await Task.WhenAll(caches.Pools.Synced, caches.PoolClaims.Synced).WaitAsync(cancel)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        Follow(caches.Pools, pool => [ObjectKey.Of(pool)]);
        Follow(caches.PoolClaims, claim => [claim.Pool()]);
        Follow(caches.Pods, PoolOf);
        Follow(caches.Claims, PoolOf);
        Follow(caches.Services, PoolOf);
        Follow(caches.Secrets, file => [.. PoolOf(file), .. ReadersOf(file)]);
        Follow(caches.ConfigMaps, ReadersOf);
        var executor = new PlanExecutor(api, caches, _expectations, _refusals, agents, time, log);
        var worker = new QueueWorker(
            _queue, new Repeats(time), (key, token) => ReconcileAsync(key, executor, token), (key, e, n) => Failed(log, key, e, n));
        await Task.WhenAll(Enumerable.Range(0, Workers).Select(_ => worker.RunAsync(cancel)));
        _calls.Keys.ToList().ForEach(Forget);

        static ObjectKey[] PoolOf(IMetadata<V1ObjectMeta> part) => ObjectCaches.PoolOf(part) is { } pool ? [pool] : [];

        IEnumerable<ObjectKey> ReadersOf(IMetadata<V1ObjectMeta> file) =>
            caches.Clusters.Get(new(file.Namespace(), file.Metadata.Label(Names.ClusterLabel) ?? "")) is { } cluster
                ? caches.PoolsOf(cluster) : [];
    }

    [LoggerMessage(90, LogLevel.Warning, "Storage pool {Pool}: {Error} (failure {Times})")]
    private static partial void Failed(ILogger log, string pool, string error, int times);

    private void Follow<T>(Informer<T> informer, Func<T, IEnumerable<ObjectKey>> poolsOf)
        where T : class, IKubernetesObject<V1ObjectMeta>
    {
        informer.Changed += (old, now) => poolsOf((now ?? old)!).ToList().ForEach(_queue.Add);
        informer.All.SelectMany(poolsOf).ToList().ForEach(_queue.Add);
    }

    private async Task<TimeSpan?> ReconcileAsync(ObjectKey key, PlanExecutor executor, CancellationToken cancel)
    {
        if (!_expectations.AreMet(key))
        {
            return Soon;
        }

        var pool = caches.Pools.Get(key);
        if (pool is null || observer.IsForeign(pool))
        {
            Forget(key);
            executor.Forget(key);
            await ReleaseWithoutPoolAsync(key, cancel);
            return pool is null ? null : OperatorClaim.Renewal;
        }

        var (calls, gateways) = _calls.GetOrAdd(key, _ => (
            new NodeCalls(new OrderWriter(api, caches, time)),
            new GatewayCalls(caches.SharedGateways, new GatewayOrders(caches, new OrderWriter(api, caches, time)))));
        var view = await observer.ObserveAsync(pool, cancel);
        var certificates = caches.Secrets.Get(key with { Name = PoolNames.TlsSecret(key.Name) });
        var (answers, owesOrders) = (calls.AskAsync(view.Pods, certificates, cancel), gateways.SendAsync(view, certificates, cancel));
        await Task.WhenAll(answers, owesOrders);
        view = view with { Turn = rollouts.Ask(pool.Metadata, pool.Status?.Rollout) };
        var plan = _planner.Plan(
            view with { Answers = await answers, Orders = calls.Results, Misses = gateways.Misses, Refusals = _refusals.Of(key) });
        foreach (var done in await executor.DoAsync(pool, plan.Steps, cancel))
        {
            await events.RecordAsync(pool, done, cancel);
        }

        bool hasOrdered = await calls.SendAsync(plan, cancel);
        await WriteStatusesAsync(plan, cancel);
        foreach (var planned in plan.Events)
        {
            await events.RecordAsync(pool, planned, cancel);
        }

        PoolSeries.Publish(metrics, key, plan);
        bool isStarting = plan.ClaimStatuses.Values.Any(status => status is { Phase: ClaimPhases.Starting, Message: null });
        return hasOrdered || await owesOrders ? Soon : isStarting ? Busy : Quiet;
    }

    private async Task WriteStatusesAsync(PoolDraft plan, CancellationToken cancel)
    {
        var pool = plan.Pool;
        var changed = plan.ClaimStatuses.Select(each => (each.Key, Value: each.Value with { ClaimUid = each.Key.Uid() }))
            .Where(each => each.Value != each.Key.Status);
        var limits = new ParallelOptions { MaxDegreeOfParallelism = 8, CancellationToken = cancel };
        await Parallel.ForEachAsync(changed, limits, async (each, _) => await WriteAsync(each.Key, each.Value));
        if (plan.Status is { } status && KubernetesJson.Serialize(status) != KubernetesJson.Serialize(pool.Status ?? new()))
        {
            await WriteAsync(pool, status);
        }

        async Task WriteAsync(IKubernetesObject<V1ObjectMeta> read, object status)
        {
            try
            {
                var written = await api.ReplaceStatusAsync(ResourceType.Of(read), read.Metadata, status, cancel);
                _expectations.Expect(ObjectKey.Of(pool), () => caches.HasSeen(ResourceType.Of(read), written.ResourceVersion));
            }
            catch (KubeApiException e) when (e.IsConflict || e.IsNotFound)
            {
                // The object has changed or is gone, which triggers the next pass.
            }
        }
    }

    /// <summary>Releases the deleted claims of a pool that is gone. If the pool comes back, it lists their copies as unclaimed.</summary>
    private async Task ReleaseWithoutPoolAsync(ObjectKey key, CancellationToken cancel)
    {
        var held = await observer.ReleasedAsync(caches.PoolClaims.OwnedBy(key).Where(c => c.HasFinalizer(PoolNames.Finalizer)), cancel);
        foreach (var claim in held.Count > 0 && await api.GetMetadataAsync(ResourceType.StoragePools, key, cancel) is null ? held : [])
        {
            await api.PatchAsync(ResourceType.PoolClaims, ObjectKey.Of(claim), PoolDraft.Finalizers(claim, isPresent: false), cancel);
        }
    }

    private void Forget(ObjectKey key)
    {
        PoolSeries.Publish(metrics, key, null);
        _planner.Forget(key);
        if (_calls.TryRemove(key, out var calls))
        {
            calls.Nodes.Dispose();
            caches.SharedGateways.Set(key, []);
        }
    }
}
