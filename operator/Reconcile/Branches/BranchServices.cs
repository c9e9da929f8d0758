using Microsoft.Extensions.Logging;
using Redoubt.Operator.Runtime;

namespace Redoubt.Operator.Reconcile.Branches;

/// <summary>
/// What the loops of branches take from the operator. They run apart from that of the clusters, which are looked after also where the
/// kind is not installed.
/// </summary>
/// <param name="Caches">Filled, but for the branches.</param>
/// <param name="Clusters">Has the reports of the clusters' pods.</param>
public sealed record BranchServices(
    OperatorOptions Options, KubeApi Api, ObjectCaches Caches, HttpClient Http, DataPlaneMonitor Clusters, EventRecorder Events,
    OperatorMetrics Metrics, TimeProvider Time, ILogger Log)
{
    /// <summary>Runs until cancelled.</summary>
    public async Task RunAsync(IBranchStorage storage, CancellationToken cancel)
    {
        using var monitor = new DataPlaneMonitor(Http, Time);
        var orders = new AgentOrders(Http, Caches, monitor, new Repeats(Time), Log);
        var (catalogs, routes) = (new BranchCatalogs(), new RouteKeeper(Http, orders.Sign, Time, Log, cancel));
        var catalog = new CatalogController(this, storage, catalogs);
        var calls = new StorageCalls(storage, catalogs, catalog.Refresh, Time);
        var branches = new BranchController(this, new BranchObserver(this, monitor, routes, catalogs, calls), monitor, orders, calls);
        routes.Changed += branches.Enqueue;
        catalog.Changed += branches.Enqueue;

        // Nothing runs on a cache that is not filled: an empty list of routes would end sessions.
        var informer = Caches.Branches.RunAsync(cancel);
        await Caches.Branches.Synced.WaitAsync(cancel).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        Task[] loops = cancel.IsCancellationRequested ? [] :
        [
            monitor.RunAsync(cancel), branches.RunAsync(cancel), catalog.RunAsync(cancel),
            new RouteController(this, routes).RunAsync(cancel),
        ];
        await Task.WhenAll([informer, .. loops]);
    }

    /// <summary>Whether the namespace is excluded, or another operator has claimed the cluster.</summary>
    internal bool IsForeign(ObjectKey cluster) => Options.ExcludeNamespaces.Contains(cluster.Namespace)
        || (Caches.Clusters.Get(cluster) is { } found
            && Planning.OperatorClaim.OfAnother(found, Options.Name, Time.GetUtcNow().UtcDateTime) is not null);
}
