using System.Text.Json.Nodes;
using k8s;
using k8s.Models;
using Redoubt.Control.Resources;
using Redoubt.Operator.Planning;
using Redoubt.Operator.Planning.Branches;
using Redoubt.Operator.Reconcile.Adoption;
using Redoubt.Operator.Runtime;

namespace Redoubt.Operator.Reconcile.Branches;

/// <summary>Brings each branch a step further when something about it changes: observe, plan, do, tell, call storage.</summary>
internal sealed class BranchController
{
    /// <summary>A worker waits for its call to storage.</summary>
    private const int Workers = 8;

    private readonly BranchServices _services;
    private readonly ObjectCaches _caches;
    private readonly BranchObserver _observer;
    private readonly DataPlaneMonitor _monitor;
    private readonly StorageCalls _calls;
    private readonly WorkQueue<ObjectKey> _queue;
    private readonly Expectations _expectations;
    private readonly Refusals _refusals;
    private readonly PlanExecutor _executor;
    private readonly RecordKeeper _records;

    public BranchController(
        BranchServices services, BranchObserver observer, DataPlaneMonitor monitor, AgentOrders orders, StorageCalls calls)
    {
        (_services, _caches, _observer, _monitor, _calls) = (services, services.Caches, observer, monitor, calls);
        _queue = new WorkQueue<ObjectKey>(services.Time, TimeSpan.FromMilliseconds(50), TimeSpan.FromSeconds(10));
        (_expectations, _refusals) = (new Expectations(services.Time), new Refusals(services.Time));
        _records = new RecordKeeper(services.Api, _expectations, services.Time, services.Log);
        _executor = new PlanExecutor(services.Api, _caches, _expectations, _refusals, orders, services.Time, services.Log);
    }

    public void Enqueue(ObjectKey branch) => _queue.Add(branch);

    /// <summary>Runs until cancelled.</summary>
    public Task RunAsync(CancellationToken cancel)
    {
        _monitor.Changed += Enqueue;
        _caches.Branches.Changed += (old, now) => Enqueue(ObjectKey.Of((now ?? old)!));
        _caches.Pods.Changed += (old, now) => Enqueue(ObjectCaches.BranchOf((now ?? old)!));
        _caches.Secrets.Changed += OnSecret;
        _caches.Clusters.Changed += OnCluster;
        AbsentReaders.OnRelease(_caches, EnqueueAll);
        foreach (var branch in _caches.Branches.All)
        {
            Enqueue(ObjectKey.Of(branch));
        }

        var worker = new QueueWorker(
            _queue, new Repeats(_services.Time), ReconcileAsync, (key, e, times) => Log.BranchFailed(_services.Log, key, e, times));
        return Task.WhenAll(Enumerable.Range(0, Workers).Select(_ => worker.RunAsync(cancel)));
    }

    /// <summary>What the plans of its branches depend on. The rest of a busy cluster's status changes every few seconds.</summary>
    private static object Facts(DatabaseCluster? cluster) => (
        cluster?.Metadata.Uid, cluster?.Metadata.Generation, cluster?.Metadata.DeletionTimestamp, InventoryPlan.Losses(cluster),
        cluster is null ? null : OperatorClaim.On(cluster)?.Operator, cluster?.Status?.VolumeId, cluster?.Status?.Restoring is null,
        cluster?.Status?.LastGoodComputeImage, cluster?.Status?.LastGoodAgentImage, cluster?.Status?.Restore?.Copied,
        cluster?.Status?.Gateway?.StoragePool);

    private static bool IsSame(object? a, object b) =>
        a is not null && JsonNode.DeepEquals(JsonNode.Parse(KubernetesJson.Serialize(a)), JsonNode.Parse(KubernetesJson.Serialize(b)));

    private void Enqueue(ObjectKey? branch)
    {
        if (branch is { } key)
        {
            Enqueue(key);
        }
    }

    private void EnqueueAll(ObjectKey cluster)
    {
        foreach (var branch in _caches.Branches.OwnedBy(cluster))
        {
            Enqueue(ObjectKey.Of(branch));
        }
    }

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

    private async Task<TimeSpan?> ReconcileAsync(ObjectKey key, CancellationToken cancel)
    {
        // Before the caches are read, or they could catch up in between.
        if (!_expectations.AreMet(key))
        {
            return TimeSpan.FromMilliseconds(200);
        }

        var branch = _caches.Branches.Get(key);
        var cluster = branch is null ? null : _caches.Clusters.Get(ObjectCaches.ClusterOf(branch));
        if (branch is null || await IsForeignAsync(branch, cluster, cancel))
        {
            _monitor.Track(key, [], busy: false);
            _executor.Forget(key);
            _calls.Forget(key);
            return null;
        }

        branch = await _records.KeepAsync(branch, _caches.Branches, key, cancel);
        var view = _observer.Observe(branch, cluster) with { Refusals = _refusals.Of(key) };
        var plan = BranchPlanner.Plan(view);
        if (plan.NeedsScript)
        {
            plan = BranchPlanner.Plan(view with { Script = await _observer.ReadScriptAsync(branch, cancel) });
        }

        _monitor.Track(key, view.Pods, busy: plan.Status?.Phase is BranchPhases.Waking or BranchPhases.Detaching, draining: plan.Stopping);
        try
        {
            await _executor.DoAsync(branch, plan.Steps, cancel);
            await TellAsync(branch, plan, cancel);
        }
        catch (KubeApiException e) when (e.IsConflict || e.IsNotFound)
        {
            // The caches are behind.
            return TimeSpan.FromMilliseconds(200);
        }

        TimeSpan? called = plan.Call is { } call ? await _calls.MakeAsync(branch, cluster!, call, cancel) : null;
        TimeSpan? refused = _refusals.Of(key).SequenceEqual(view.Refusals) ? _refusals.NextTry(key) : TimeSpan.Zero;
        return new[] { plan.CheckAgainAfter, called, refused }.Min();
    }

    /// <summary>With a selector, the cache cannot tell a cluster that is gone from one that another operator has.</summary>
    private async Task<bool> IsForeignAsync(DatabaseBranch branch, DatabaseCluster? cluster, CancellationToken cancel) =>
        _services.IsForeign(ObjectCaches.ClusterOf(branch))
        || (cluster is null && _services.Options.ClusterSelector is not null
            && await _services.Api.GetMetadataAsync(ResourceType.DatabaseClusters, ObjectCaches.ClusterOf(branch), cancel) is not null);

    private async Task TellAsync(DatabaseBranch branch, BranchPlan plan, CancellationToken cancel)
    {
        if (plan.Status is not { } status || IsSame(branch.Status, status))
        {
            return;
        }

        var written = await _services.Api.ApplyStatusAsync(branch, status, cancel);
        _expectations.Expect(ObjectKey.Of(branch), () => _caches.Branches.HasSeen(written.ResourceVersion));
        if (status.Phase != branch.Status?.Phase)
        {
            Log.BranchPhase(_services.Log, ObjectKey.Of(branch), status.Message);
        }

        foreach (var planned in plan.Events)
        {
            await _services.Events.RecordAsync(branch, planned, cancel);
        }
    }
}
