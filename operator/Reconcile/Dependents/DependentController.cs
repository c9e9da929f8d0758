using k8s;
using k8s.Models;
using Redoubt.Control.Resources;
using Redoubt.Operator.Planning;
using Redoubt.Operator.Reconcile.Adoption;
using Redoubt.Operator.Runtime;

namespace Redoubt.Operator.Reconcile.Dependents;

/// <summary>
/// The controller loop of a kind that depends on a cluster: branches and change streams. It runs apart from the clusters' loop, which must
/// also work where the kind is not installed.
/// </summary>
internal abstract class DependentController<T>
    where T : class, IKubernetesObject<V1ObjectMeta>, new()
{
    private readonly TimeSpan _cachesBehind = TimeSpan.FromMilliseconds(200);
    private readonly Informer<T> _cache;
    private readonly WorkQueue<ObjectKey> _queue;
    private readonly Expectations _expectations;
    private readonly Refusals _refusals;
    private readonly RecordKeeper _records;

    protected DependentController(OperatorServices services, AgentOrders orders, Informer<T> cache)
    {
        Services = services;
        _cache = cache;
        _queue = new(services.Time, TimeSpan.FromMilliseconds(50), TimeSpan.FromSeconds(10));
        _expectations = new(services.Time);
        _refusals = new(services.Time);
        _records = new(services.Api, _expectations, services.Time, services.Log);
        Executor = new(services.Api, services.Caches, _expectations, _refusals, orders, services.Time, services.Log);
    }

    protected OperatorServices Services { get; }

    protected PlanExecutor Executor { get; }

    protected static bool IsSame(object? old, object status) => KubernetesJson.Serialize(old) == KubernetesJson.Serialize(status);

    protected void Enqueue(ObjectKey? key)
    {
        if (key is not null)
        {
            _queue.Add(key.Value);
        }
    }

    protected void EnqueueAll(ObjectKey cluster) => _cache.OwnedBy(cluster).Select(ObjectKey.Of).ToList().ForEach(_queue.Add);

    /// <summary>Fills the cache, and then runs the workers and the other loops until cancelled.</summary>
    protected async Task WorkAsync(int workers, Func<CancellationToken, Task>[] others, CancellationToken cancel)
    {
        _cache.Changed += (old, now) => _queue.Add(ObjectKey.Of((now ?? old)!));
        var informer = _cache.RunAsync(cancel);

        // A partial cache would hide a stream's neighbours, and an empty list of routes would end the branches' sessions.
        await _cache.Synced.WaitAsync(cancel).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        string kind = new T().Kind;
        var worker = new QueueWorker(
            _queue, new Repeats(Services.Time), ReconcileAsync, (key, e, times) => Log.ObjectFailed(Services.Log, kind, key, e, times));
        var loops = cancel.IsCancellationRequested ? [] : others.Concat(Enumerable.Repeat(worker.RunAsync, workers));
        await Task.WhenAll([informer, .. loops.Select(run => run(cancel))]);
    }

    protected abstract ObjectKey ClusterOf(T value);

    /// <summary>The object's cluster, or null if it has none; and whether this operator must leave the object alone.</summary>
    protected virtual async Task<(DatabaseCluster? Cluster, bool IsForeign)> FindClusterAsync(T value, CancellationToken cancel)
    {
        var key = ClusterOf(value);
        var cluster = Services.Caches.Clusters.Get(key);

        // With a selector, the cache cannot tell a cluster that is gone from one that another operator has.
        return (cluster, Services.IsForeign(key) || (cluster is null && Services.Options.ClusterSelector is not null
            && await Services.Api.GetMetadataAsync(ResourceType.DatabaseClusters, key, cancel) is not null));
    }

    /// <summary>Observes an object, plans, and carries the plan out.</summary>
    /// <returns>The delay after which to plan again even if nothing changes, or null.</returns>
    protected abstract Task<TimeSpan?> StepAsync(T value, DatabaseCluster? host, IReadOnlyList<Refusal> refused, CancellationToken cancel);

    /// <summary>Drops all state about an object that is gone, or belongs to another operator.</summary>
    protected abstract void Forget(ObjectKey key);

    /// <param name="newPhase">The status message to log if the phase has changed; otherwise null.</param>
    protected async Task WriteAsync(T value, object status, string? newPhase, IEnumerable<PlannedEvent> events, CancellationToken cancel)
    {
        var written = await Services.Api.ApplyStatusAsync(value, status, cancel);
        _expectations.Expect(ObjectKey.Of(value), () => _cache.HasSeen(written.ResourceVersion));
        if (newPhase is not null)
        {
            Log.ObjectPhase(Services.Log, value.Kind, ObjectKey.Of(value), newPhase);
        }

        foreach (var planned in events)
        {
            await Services.Events.RecordAsync(value, planned, cancel);
        }
    }

    private async Task<TimeSpan?> ReconcileAsync(ObjectKey key, CancellationToken cancel)
    {
        // This is checked before the caches are read. Otherwise they could catch up in between, and a stale object would be planned.
        if (!_expectations.AreMet(key))
        {
            return _cachesBehind;
        }

        var value = _cache.Get(key);
        if (value is null || await FindClusterAsync(value, cancel) is not (var cluster, IsForeign: false))
        {
            Executor.Forget(key);
            Forget(key);
            return null;
        }

        value = await _records.KeepAsync(value, _cache, key, cancel);
        var refusals = _refusals.Of(key);
        try
        {
            var again = await StepAsync(value, cluster, refusals, cancel);
            return new[] { again, _refusals.Of(key).SequenceEqual(refusals) ? _refusals.NextTry(key) : TimeSpan.Zero }.Min();
        }
        catch (KubeApiException e) when (e.IsConflict || e.IsNotFound)
        {
            return _cachesBehind;
        }
    }
}
