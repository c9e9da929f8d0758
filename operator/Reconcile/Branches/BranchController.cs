using k8s.Models;
using Redoubt.Control.Resources;
using Redoubt.Operator.Planning;
using Redoubt.Operator.Planning.Branches;
using Redoubt.Operator.Reconcile.Adoption;
using Redoubt.Operator.Reconcile.Dependents;
using Redoubt.Operator.Runtime;

namespace Redoubt.Operator.Reconcile.Branches;

/// <summary>Plans each branch when something about it changes. The steps come first, then the status, then the call to storage.</summary>
internal sealed class BranchController(
    OperatorServices services, BranchObserver observer, DataPlaneMonitor monitor, AgentOrders orders, StorageCalls calls)
    : DependentController<DatabaseBranch>(services, orders, services.Caches.Branches)
{
    /// <summary>Several workers are needed, because each waits for its call to storage.</summary>
    private const int Workers = 8;

    public static async Task RunAsync(OperatorServices services, IBranchStorage storage, CancellationToken cancel)
    {
        using var monitor = new DataPlaneMonitor(services.Http, services.Time);
        var orders = new AgentOrders(services.Http, services.Caches, monitor, new Repeats(services.Time), services.Log);
        var routes = new RouteKeeper(services.Http, orders.Sign, services.Time, services.Log, cancel);
        var catalogs = new BranchCatalogs();
        var catalog = new CatalogController(services, storage, catalogs);
        var calls = new StorageCalls(storage, catalogs, catalog.Refresh, services.Time);
        var loop = new BranchController(services, new BranchObserver(services, monitor, routes, catalogs, calls), monitor, orders, calls);
        routes.Changed += key => loop.Enqueue(key);
        catalog.Changed += key => loop.Enqueue(key);
        monitor.Changed += key => loop.Enqueue(key);
        services.Caches.Pods.Changed += (old, now) => loop.Enqueue(ObjectCaches.BranchOf((now ?? old)!));
        services.Caches.Secrets.Changed += loop.OnSecret;
        services.Caches.Clusters.Changed += loop.OnCluster;
        AbsentReaders.OnRelease(services.Caches, loop.EnqueueAll);
        await loop.WorkAsync(Workers, [monitor.RunAsync, catalog.RunAsync, new RouteController(services, routes).RunAsync], cancel);
    }

    protected override ObjectKey ClusterOf(DatabaseBranch value) => ObjectCaches.ClusterOf(value);

    protected override async Task<TimeSpan?> StepAsync(
        DatabaseBranch value, DatabaseCluster? host, IReadOnlyList<Refusal> refused, CancellationToken cancel)
    {
        var view = observer.Observe(value, host) with { Refusals = refused };
        var plan = BranchPlanner.Plan(view);
        if (plan.NeedsScript)
        {
            plan = BranchPlanner.Plan(view with { Script = await observer.ReadScriptAsync(value, cancel) });
        }

        bool isBusy = plan.Status?.Phase is BranchPhases.Waking or BranchPhases.Detaching;
        monitor.Track(ObjectKey.Of(value), view.Pods, isBusy, draining: plan.Stopping);
        await Executor.DoAsync(value, plan.Steps, cancel);
        if (plan.Status is { } status && !IsSame(value.Status, status))
        {
            await WriteAsync(value, status, status.Phase == value.Status?.Phase ? null : status.Message, plan.Events, cancel);
        }

        TimeSpan? called = plan.Call is { } call ? await calls.MakeAsync(value, host!, call, cancel) : null;
        return new[] { plan.CheckAgainAfter, called }.Min();
    }

    protected override void Forget(ObjectKey key)
    {
        monitor.Track(key, [], busy: false);
        calls.Forget(key);
    }

    /// <summary>The parts of a cluster on which its branches' plans depend. The rest of its status may change every few seconds.</summary>
    private static object Facts(DatabaseCluster? cluster) => (
        cluster?.Metadata.Uid, cluster?.Metadata.Generation, cluster?.Metadata.DeletionTimestamp, InventoryPlan.Losses(cluster),
        cluster is null ? null : OperatorClaim.On(cluster)?.Operator, cluster?.Status?.VolumeId, cluster?.Status?.Restoring is null,
        cluster?.Status?.LastGoodComputeImage, cluster?.Status?.LastGoodAgentImage, cluster?.Status?.Restore?.Copied,
        cluster?.Status?.LastGoodExtensions, cluster?.Status?.Gateway?.StoragePool, cluster?.Status?.StorageImage);

    private void OnSecret(V1Secret? old, V1Secret? now)
    {
        var secret = (now ?? old)!;
        Enqueue(ObjectCaches.BranchOf(secret));
        if (secret.Metadata.Label(Names.ClusterLabel) is { } cluster)
        {
            EnqueueAll(new ObjectKey(secret.Metadata.NamespaceProperty, cluster));
        }
    }

    private void OnCluster(DatabaseCluster? old, DatabaseCluster? now)
    {
        if (!Facts(old).Equals(Facts(now)))
        {
            EnqueueAll(ObjectKey.Of((now ?? old)!));
            Enqueue(ObjectCaches.DetachedFrom(old));
            Enqueue(ObjectCaches.DetachedFrom(now));
        }
    }
}
