using System.Collections.Concurrent;
using System.Text.Json.Nodes;
using k8s;
using Microsoft.Extensions.Logging;
using Redoubt.Control.Resources;
using Redoubt.Operator.Planning.Streams;
using Redoubt.Operator.Reconcile.Adoption;
using Redoubt.Operator.Runtime;

namespace Redoubt.Operator.Reconcile.Streams;

/// <summary>
/// Brings each change stream a step further: observe, plan, do, tell. It runs apart from the loop of the clusters, which are looked after
/// also where the kind is not installed.
/// </summary>
internal sealed class StreamController
{
    /// <summary>A worker waits for its stream's answer.</summary>
    private const int Workers = 16;
    private static readonly TimeSpan CachesBehind = TimeSpan.FromMilliseconds(200);

    private readonly KubeApi _api;
    private readonly ObjectCaches _caches;
    private readonly StreamObserver _observer;
    private readonly EventRecorder _events;
    private readonly OperatorMetrics _metrics;
    private readonly TimeProvider _time;
    private readonly ILogger _log;
    private readonly WorkQueue<ObjectKey> _queue;
    private readonly Expectations _expectations;
    private readonly Refusals _refusals;
    private readonly PlanExecutor _executor;
    private readonly RecordKeeper _records;
    private readonly ConcurrentDictionary<ObjectKey, DateTimeOffset> _written = new();

    /// <summary>The cluster in the labels of each stream's metric.</summary>
    private readonly ConcurrentDictionary<ObjectKey, string> _measured = new();

    public StreamController(
        KubeApi api, ObjectCaches caches, StreamObserver observer, AgentOrders orders, EventRecorder events, OperatorMetrics metrics,
        TimeProvider time, ILogger log)
    {
        (_api, _caches, _observer, _events, _metrics, _time, _log) = (api, caches, observer, events, metrics, time, log);
        _queue = new WorkQueue<ObjectKey>(time, TimeSpan.FromMilliseconds(50), TimeSpan.FromSeconds(10));
        (_expectations, _refusals) = (new Expectations(time), new Refusals(time));
        _records = new RecordKeeper(api, _expectations, time, log);
        _executor = new PlanExecutor(api, caches, _expectations, _refusals, orders, time, log);
    }

    /// <summary>Runs until cancelled.</summary>
    public async Task RunAsync(CancellationToken cancel)
    {
        _caches.Streams.Changed += (old, now) => _queue.Add(ObjectKey.Of((now ?? old)!));
        _caches.Pods.Changed += (old, now) =>
        {
            if (ObjectCaches.StreamOf((now ?? old)!) is { } stream)
            {
                _queue.Add(stream);
            }
        };
        _caches.Clusters.Changed += (old, now) =>
        {
            foreach (var stream in _caches.Streams.OwnedBy(ObjectKey.Of((now ?? old)!)))
            {
                _queue.Add(ObjectKey.Of(stream));
            }
        };

        // A stream is judged against its neighbours, so all must be known.
        var informer = _caches.Streams.RunAsync(cancel);
        await _caches.Streams.Synced.WaitAsync(cancel).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        var worker = new QueueWorker(_queue, new Repeats(_time), ReconcileAsync, (key, e, times) => StreamLog.Failed(_log, key, e, times));
        await Task.WhenAll([informer, .. Enumerable.Range(0, Workers).Select(_ => worker.RunAsync(cancel))]);
    }

    private static bool IsSame(object a, object b) =>
        JsonNode.DeepEquals(JsonNode.Parse(KubernetesJson.Serialize(a)), JsonNode.Parse(KubernetesJson.Serialize(b)));

    private async Task<TimeSpan?> ReconcileAsync(ObjectKey key, CancellationToken cancel)
    {
        // Before the caches are read, or they could catch up in between.
        if (!_expectations.AreMet(key))
        {
            return CachesBehind;
        }

        if (_caches.Streams.Get(key) is not { } stream || await _observer.IsForeignAsync(stream, cancel))
        {
            Forget(key);
            return null;
        }

        stream = await _records.KeepAsync(stream, _caches.Streams, key, cancel);
        var view = await _observer.ObserveAsync(stream, cancel) with { Refusals = _refusals.Of(key) };
        var plan = StreamPlanner.Plan(view);
        if (plan.NeedsReferences)
        {
            plan = StreamPlanner.Plan(await _observer.WithReferencesAsync(view, cancel));
        }

        Measure(key, stream.Spec.Cluster, StreamStatusPlan.Publishes(plan.Status?.Phase));
        try
        {
            var done = await _executor.DoAsync(stream, plan.Steps, cancel);
            foreach (var planned in done)
            {
                await _events.RecordAsync(stream, planned, cancel);
            }

            await TellAsync(stream, plan, cancel);
        }
        catch (KubeApiException e) when (e.IsConflict || e.IsNotFound)
        {
            return CachesBehind;
        }

        return new[] { plan.CheckAgainAfter, _refusals.NextTry(key) }.Min();
    }

    /// <summary>Position and lag change with every answer; alone they are written as rarely as a cluster's LSNs.</summary>
    private async Task TellAsync(ChangeStream stream, StreamPlan plan, CancellationToken cancel)
    {
        var (key, now) = (ObjectKey.Of(stream), _time.GetUtcNow());
        if (plan.Status is not { } status || (stream.Status is { } old && (IsSame(old, status)
            || (StreamStatusPlan.SayTheSame(old, status) && now - _written.GetValueOrDefault(key) < StatusWriter.LsnPeriod))))
        {
            return;
        }

        var written = await _api.ApplyStatusAsync(stream, status, cancel);
        _written[key] = now;
        _expectations.Expect(key, () => _caches.Streams.HasSeen(written.ResourceVersion));
        if (status.Phase != stream.Status?.Phase)
        {
            StreamLog.Phase(_log, key, status.Message);
        }

        foreach (var planned in plan.Events)
        {
            await _events.RecordAsync(stream, planned, cancel);
        }
    }

    private void Measure(ObjectKey key, string cluster, bool isReady)
    {
        if (_measured.TryGetValue(key, out string? before) && before != cluster)
        {
            _metrics.StreamReady.RemoveLabelled(key.Namespace, before, key.Name);
        }

        _measured[key] = cluster;
        _metrics.StreamReady.WithLabels(key.Namespace, cluster, key.Name).Set(isReady ? 1 : 0);
    }

    private void Forget(ObjectKey key)
    {
        _executor.Forget(key);
        _observer.Forget(key);
        _written.TryRemove(key, out _);
        if (_measured.TryRemove(key, out string? cluster))
        {
            _metrics.StreamReady.RemoveLabelled(key.Namespace, cluster, key.Name);
        }
    }
}
