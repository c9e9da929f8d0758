using Redoubt.Control.Resources;
using Redoubt.Operator.Planning;
using Redoubt.Operator.Planning.Branches;
using Redoubt.Operator.Reconcile.Dependents;
using Redoubt.Operator.Runtime;

namespace Redoubt.Operator.Reconcile.Branches;

/// <summary>Derives each cluster's routes and metrics from its branches' objects, so an outage of storage ends no session.</summary>
internal sealed class RouteController(OperatorServices services, RouteKeeper routes)
{
    private readonly WorkQueue<ObjectKey> _queue = new(services.Time, TimeSpan.FromMilliseconds(200), TimeSpan.FromSeconds(10));
    private readonly ObjectCaches _caches = services.Caches;

    public Task RunAsync(CancellationToken cancel)
    {
        _caches.Branches.Changed += (old, now) => _queue.Add(ObjectCaches.ClusterOf((now ?? old)!));
        _caches.SharedGateways.Changed += _queue.Add;
        _caches.BranchAccess.Changed += _queue.Add;
        _caches.Clusters.Changed += (old, now) =>
        {
            if (old?.Metadata.Annotation(Names.OperatorAnnotation) != now?.Metadata.Annotation(Names.OperatorAnnotation) || now is null
                || !SharedGateways.PoolsOf(old).SequenceEqual(SharedGateways.PoolsOf(now)))
            {
                _queue.Add(ObjectKey.Of((now ?? old)!));
            }
        };
        _caches.Pods.Changed += (old, now) =>
        {
            var pod = (now ?? old)!;
            if (pod.Role() == Names.Gateway && pod.Metadata.Label(Names.ClusterLabel) is { } cluster)
            {
                _queue.Add(new ObjectKey(pod.Metadata.NamespaceProperty, cluster));
            }
        };
        foreach (var cluster in _caches.Clusters.All)
        {
            _queue.Add(ObjectKey.Of(cluster));
        }

        return new QueueWorker(
            _queue, new Repeats(services.Time), ReconcileAsync, (key, e, n) => Log.BranchesFailed(services.Log, key, e, n))
            .RunAsync(cancel);
    }

    private Task<TimeSpan?> ReconcileAsync(ObjectKey key, CancellationToken cancel)
    {
        var cluster = services.IsForeign(key) ? null : _caches.Clusters.Get(key);
        var branches = cluster is null ? [] : _caches.BranchAccess.Of(key);
        var pods = cluster is null ? [] : _caches.Pods.OwnedBy(key).Concat(_caches.SharedGateways.Serving(cluster));
        routes.Track(key, pods, BranchHostPlan.Routes(cluster, branches));
        var phases = branches.ToLookup(b => b.Status?.Phase ?? BranchPhases.Creating);
        foreach (string phase in BranchPhases.All)
        {
            if (branches.Count > 0)
            {
                services.Metrics.ClusterBranches.WithLabels(key.Namespace, key.Name, phase).Set(phases[phase].Count());
            }
            else
            {
                services.Metrics.ClusterBranches.RemoveLabelled(key.Namespace, key.Name, phase);
            }
        }

        return Task.FromResult<TimeSpan?>(null);
    }
}
