using System.Collections.Concurrent;
using Redoubt.Control.Resources;
using Redoubt.Operator.Planning;
using Redoubt.Operator.Planning.Streams;
using Redoubt.Operator.Reconcile.Dependents;
using Redoubt.Operator.Runtime;

namespace Redoubt.Operator.Reconcile.Streams;

/// <summary>Plans each change stream when something about it changes, and every few seconds for its position.</summary>
internal sealed class StreamController(OperatorServices services, AgentOrders orders)
    : DependentController<ChangeStream>(services, orders, services.Caches.Streams)
{
    /// <summary>Many workers are needed, because each waits for the answer of its stream's process.</summary>
    private const int Workers = 16;

    private readonly StreamObserver _observer = new(services);
    private readonly ConcurrentDictionary<ObjectKey, DateTimeOffset> _written = new();

    /// <summary>By stream, the cluster label of its metric, which is needed to remove the series.</summary>
    private readonly ConcurrentDictionary<ObjectKey, string> _measured = new();

    public Task RunAsync(CancellationToken cancel)
    {
        Services.Caches.Pods.Changed += (old, now) => Enqueue(ObjectCaches.StreamOf((now ?? old)!));
        Services.Caches.Clusters.Changed += (old, now) => EnqueueAll(ObjectKey.Of((now ?? old)!));
        return WorkAsync(Workers, [], cancel);
    }

    protected override ObjectKey ClusterOf(ChangeStream value) => ObjectCaches.ClusterOf(value);

    protected override async Task<TimeSpan?> StepAsync(
        ChangeStream value, DatabaseCluster? host, IReadOnlyList<Refusal> refused, CancellationToken cancel)
    {
        var key = ObjectKey.Of(value);
        var view = await _observer.ObserveAsync(value, host, cancel) with { Refusals = refused };
        var plan = StreamPlanner.Plan(view);
        if (plan.NeedsReferences)
        {
            plan = StreamPlanner.Plan(await _observer.WithReferencesAsync(view, cancel));
        }

        Measure(key, value.Spec.Cluster, StreamStatusPlan.Publishes(plan.Status?.Phase));
        foreach (var planned in await Executor.DoAsync(value, plan.Steps, cancel))
        {
            await Services.Events.RecordAsync(value, planned, cancel);
        }

        // Position and lag change with every answer. Alone, they are written as rarely as a cluster's LSNs.
        var now = Services.Time.GetUtcNow();
        bool isRecent = now - _written.GetValueOrDefault(key) < StatusWriter.LsnPeriod;
        if (plan.Status is { } status && !IsSame(value.Status, status)
            && !(isRecent && value.Status is { } old && StreamStatusPlan.SayTheSame(old, status)))
        {
            await WriteAsync(value, status, status.Phase == value.Status?.Phase ? null : status.Message, plan.Events, cancel);
            _written[key] = now;
        }

        return plan.CheckAgainAfter;
    }

    protected override void Forget(ObjectKey key)
    {
        _observer.Forget(key);
        _written.TryRemove(key, out _);
        if (_measured.TryRemove(key, out string? cluster))
        {
            Services.Metrics.StreamReady.RemoveLabelled(key.Namespace, cluster, key.Name);
        }
    }

    private void Measure(ObjectKey key, string cluster, bool isReady)
    {
        if (_measured.TryGetValue(key, out string? before) && before != cluster)
        {
            Services.Metrics.StreamReady.RemoveLabelled(key.Namespace, before, key.Name);
        }

        _measured[key] = cluster;
        Services.Metrics.StreamReady.WithLabels(key.Namespace, cluster, key.Name).Set(isReady ? 1 : 0);
    }
}
