using System.Text.Json.Nodes;
using k8s;
using k8s.Models;
using Microsoft.Extensions.Logging;
using Redoubt.Control.Resources;
using Redoubt.Operator.Planning;
using Redoubt.Operator.Reconcile.Adoption;
using Redoubt.Operator.Reconcile.Snapshots;
using Redoubt.Operator.Runtime;

namespace Redoubt.Operator.Reconcile;

/// <summary>
/// Runs the schedules, and keeps the snapshots in storage and the <see cref="DatabaseSnapshot"/>s the same. A loop of its own: without the
/// kinds (an older chart) clusters are looked after all the same.
/// </summary>
public sealed class SnapshotController(
    OperatorOptions options, KubeApi api, ObjectCaches caches, ISnapshotStorage storage, EventRecorder events, OperatorMetrics metrics,
    TimeProvider time, ILogger log)
{
    private const int Workers = 2;
    private static readonly TimeSpan CachesBehind = TimeSpan.FromMilliseconds(50);

    private readonly Informer<DatabaseSnapshot> snapshots = caches.Snapshots;
    private readonly Informer<SnapshotSchedule> schedules = new(api, options.WatchNamespace, null, s => ClusterOf(s.Metadata, s.Spec.Cluster), log, metrics);
    private readonly WorkQueue<ObjectKey> queue = new(time, TimeSpan.FromMilliseconds(200), TimeSpan.FromSeconds(10));
    private readonly Repeats repeats = new(time);
    private readonly Expectations expectations = new(TimeProvider.System);

    private RecordKeeper Records => field ??= new(api, expectations, time, log);

    private SnapshotOrders Orders => field ??= new(api, caches, expectations);

    private SnapshotKeeper Keeper => field ??= new(api, caches, storage, expectations, events, TellAsync);

    /// <summary>Runs until cancelled.</summary>
    public async Task RunAsync(CancellationToken cancel)
    {
        snapshots.Changed += (old, now) => queue.Add(ClusterOf((now ?? old)!.Metadata, (now ?? old)!.Spec.Cluster));
        schedules.Changed += (old, now) => queue.Add(ClusterOf((now ?? old)!.Metadata, (now ?? old)!.Spec.Cluster));
        caches.Clusters.Changed += (old, now) =>
        {
            if (old?.Status?.SegmentsReady != now?.Status?.SegmentsReady || old?.Status?.VolumeId != now?.Status?.VolumeId || old?.Status?.Epoch != now?.Status?.Epoch
                || InventoryPlan.Losses(old) != InventoryPlan.Losses(now)
                || (old is { Metadata.DeletionTimestamp: null }) != (now is { Metadata.DeletionTimestamp: null }) || now is null
                || (old is not null && OperatorClaim.On(old)?.Operator != OperatorClaim.On(now)?.Operator))
            {
                queue.Add(ObjectKey.Of((now ?? old)!));
            }

            // A cluster that was made from a snapshot needs it no more: it may go if its object was deleted.
            if (old?.Status?.Restore is { Cluster: { } source, Copied: false } && now?.Status?.Restore?.Copied != false)
            {
                queue.Add(new ObjectKey(old.Metadata.NamespaceProperty, source));
            }
        };
        caches.Claims.Changed += (old, now) =>
        {
            if ((now ?? old)!.Metadata is var claim && claim.Label(Names.ClusterLabel) is { } cluster)
            {
                queue.Add(ClusterOf(claim, cluster));
            }
        };
        AbsentReaders.OnRelease(caches, queue.Add);
        var informers = Task.WhenAll(snapshots.RunAsync(cancel), schedules.RunAsync(cancel));
        try
        {
            await Task.WhenAll(snapshots.Synced, schedules.Synced).WaitAsync(cancel);
            foreach (var cluster in caches.Clusters.All)
            {
                queue.Add(ObjectKey.Of(cluster));
            }

            var worker = new QueueWorker(queue, repeats, ReconcileAsync, (key, error, times) => Log.SnapshotsFailed(log, key, error, times));
            await Task.WhenAll(Enumerable.Range(0, Workers).Select(_ => worker.RunAsync(cancel)));
        }
        catch (OperationCanceledException) when (cancel.IsCancellationRequested)
        {
            // Ordered.
        }

        await informers;
    }

    private static ObjectKey ClusterOf(V1ObjectMeta metadata, string cluster) => new(metadata.NamespaceProperty, cluster);

    /// <returns>When to look again though nothing changes.</returns>
    private async Task<TimeSpan?> ReconcileAsync(ObjectKey key, CancellationToken cancel)
    {
        // Before the caches are read, or they could catch up in between.
        if (!expectations.AreMet(key))
        {
            return CachesBehind;
        }

        var now = time.GetUtcNow().UtcDateTime;
        now = new DateTime(now.Ticks - (now.Ticks % TimeSpan.TicksPerSecond), DateTimeKind.Utc);
        var cluster = caches.Clusters.Get(key);
        if (options.ExcludeNamespaces.Contains(key.Namespace) || (cluster is null ? await IsOfAnotherShardAsync(key, cancel) : OperatorClaim.OfAnother(cluster, options.Name, now) is not null))
        {
            return null;
        }

        var view = new SnapshotsView(key.Namespace, key.Name, cluster, snapshots.OwnedBy(key), schedules.OwnedBy(key), now);
        var plan = SchedulePlan.Of(view);
        foreach (var snapshot in plan.Create)
        {
            await CreateAsync(snapshot, cancel);
        }

        foreach (var (schedule, status) in plan.Statuses)
        {
            await TellAsync<SnapshotSchedule>(ObjectKey.Of(schedule), schedule.Status, status, cancel);
        }

        foreach (var old in plan.Delete.Where(s => s.Metadata.DeletionTimestamp is null))
        {
            await api.DeleteAsync(ResourceType.DatabaseSnapshots, ObjectKey.Of(old), old.Metadata.Uid, null, cancel);
        }

        // One object that the server refuses holds up no other.
        List<DatabaseSnapshot> wanted = [];
        KubeApiException? refusal = null;
        foreach (var cached in view.Snapshots)
        {
            try
            {
                var snapshot = await Records.KeepAsync(cached, snapshots, key, cancel);
                await Orders.KeepAsync(snapshot, view, cancel);
                wanted.Add(snapshot);
            }
            catch (KubeApiException e) when (e.IsConflict || e.IsNotFound)
            {
                return CachesBehind;
            }
            catch (KubeApiException e)
            {
                refusal = e;
                wanted.AddRange(cached.Status?.Lsn is null ? [] : [cached]);
            }
        }

        await KeepAsync(key, view, wanted.FindAll(s => s.Metadata.DeletionTimestamp is null), cancel);
        if (refusal is not null)
        {
            throw refusal;
        }

        return plan.Next is { } next ? Durations.Max(next - time.GetUtcNow().UtcDateTime, TimeSpan.FromSeconds(1)) : null;
    }

    /// <summary>With a selector the cache cannot tell a cluster that is gone from one that another operator has. The server is asked only where there is something to report.</summary>
    private async Task<bool> IsOfAnotherShardAsync(ObjectKey key, CancellationToken cancel) =>
        options.ClusterSelector is not null
        && (snapshots.OwnedBy(key).Count + schedules.OwnedBy(key).Count == 0 || await api.GetMetadataAsync(ResourceType.DatabaseClusters, key, cancel) is not null);

    private async Task CreateAsync(DatabaseSnapshot snapshot, CancellationToken cancel)
    {
        try
        {
            await api.CreateAsync(snapshot, cancel);
        }
        catch (KubeApiException e) when (e.IsConflict)
        {
            // Made by the operator before this one, which could not say so any more.
        }
    }

    private async Task KeepAsync(ObjectKey key, SnapshotsView view, List<DatabaseSnapshot> wanted, CancellationToken cancel)
    {
        var volume = view.Cluster is { Metadata.DeletionTimestamp: null } ? view.Cluster.Status?.VolumeId : null;
        foreach (var made in wanted.Where(s => s.Status?.Lsn is not null))
        {
            await TellAsync(made, SnapshotPhases.Made(made, view.Cluster, caches.Claims.OwnedBy(key), view.Now), cancel);
        }

        var missing = wanted.Where(s => s.Status?.Lsn is null).ToList();
        if (view.Cluster?.Status?.Epoch is null || volume is null)
        {
            Keeper.Forget(key);
            foreach (var snapshot in missing)
            {
                string why = view.Cluster is null ? $"There is no DatabaseCluster {key.Name} in this namespace: create it, or delete the snapshot"
                    : view.Cluster.Metadata.DeletionTimestamp is not null ? $"DatabaseCluster {key.Name} is being deleted" : $"{key.Name} has no database yet";
                await TellAsync(snapshot, SnapshotPhases.WaitsFor(snapshot, why, view.Now), cancel);
            }

            // The replaced volume's pods may soon have to make way for those of the new one.
            await (volume is null ? Task.CompletedTask : Keeper.ListKeptAsync(view.Cluster!, wanted, cancel));
            return;
        }

        await Keeper.KeepAsync(view.Cluster, wanted, view.Now, cancel);
    }

    private async Task TellAsync(DatabaseSnapshot snapshot, DatabaseSnapshotStatus status, CancellationToken cancel)
    {
        string? version = await TellAsync<DatabaseSnapshot>(ObjectKey.Of(snapshot), snapshot.Status, status, cancel);
        expectations.Expect(ClusterOf(snapshot.Metadata, snapshot.Spec.Cluster), () => snapshots.HasSeen(version));
    }

    /// <returns>The version that was written; null: none was.</returns>
    private async Task<string?> TellAsync<T>(ObjectKey key, object? before, object status, CancellationToken cancel)
        where T : class, IKubernetesObject<V1ObjectMeta>
    {
        var wanted = JsonNode.Parse(KubernetesJson.Serialize(status))!.AsObject();
        if (before is not null && JsonNode.DeepEquals(wanted, JsonNode.Parse(KubernetesJson.Serialize(before))))
        {
            return null;
        }

        try
        {
            try
            {
                return (await ApplyAsync()).ResourceVersion();
            }
            catch (KubeApiException e) when (Definitions.AreOldBy(e))
            {
                // Definitions of revision 1 lack the fields that say health, and snapshots must not wait for those.
                wanted.Remove("observedGeneration");
                if (status is SnapshotScheduleStatus)
                {
                    wanted.Remove("conditions");
                }

                return (await ApplyAsync()).ResourceVersion();
            }
        }
        catch (KubeApiException e) when (e.IsNotFound)
        {
            // Deleted meanwhile.
            return null;
        }

        Task<T> ApplyAsync() => api.ApplyAsync<T>(key, new JsonObject { ["status"] = wanted.DeepClone() }, "status", cancel);
    }
}
