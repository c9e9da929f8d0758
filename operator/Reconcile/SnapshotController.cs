using System.Collections.Concurrent;
using System.Text.Json.Nodes;
using Grpc.Core;
using k8s;
using k8s.Models;
using Microsoft.Extensions.Logging;
using Redoubt.Control.Resources;
using Redoubt.Operator.Planning;
using Redoubt.Operator.Runtime;
using Redoubt.Orchestration.Storage;
using Redoubt.Protocol;

namespace Redoubt.Operator.Reconcile;

/// <summary>
/// Keeps the snapshots in storage and the <see cref="DatabaseSnapshot"/>s the same. What storage has and no object asks for is deleted there, so no finalizer is needed: an object,
/// a cluster and a namespace go at once, whatever storage does. A loop of its own: without the kinds (an older chart) clusters are looked after all the same.
/// </summary>
public sealed class SnapshotController(OperatorOptions options, KubeApi api, ObjectCaches caches, OperatorMetrics metrics, TimeProvider time, ILogger log)
{
    private const int Workers = 2;

    private readonly Informer<DatabaseSnapshot> snapshots = caches.Snapshots;
    private readonly Informer<SnapshotSchedule> schedules = new(api, options.WatchNamespace, null, s => ClusterOf(s.Metadata, s.Spec.Cluster), log, metrics);
    private readonly WorkQueue<ObjectKey> queue = new(time, TimeSpan.FromMilliseconds(200), TimeSpan.FromSeconds(10));
    private readonly Repeats repeats = new(time);

    /// <summary>Volumes whose snapshots were compared with the objects since one of those went.</summary>
    private readonly ConcurrentDictionary<ObjectKey, string> compared = new();

    /// <summary>Runs until cancelled.</summary>
    public async Task RunAsync(CancellationToken cancel)
    {
        snapshots.Changed += (old, now) =>
        {
            var key = ClusterOf((now ?? old)!.Metadata, (now ?? old)!.Spec.Cluster);
            if (now is null)
            {
                compared.TryRemove(key, out _);
            }

            queue.Add(key);
        };
        schedules.Changed += (old, now) => queue.Add(ClusterOf((now ?? old)!.Metadata, (now ?? old)!.Spec.Cluster));
        caches.Clusters.Changed += (old, now) =>
        {
            if (old?.Status?.SegmentsReady != now?.Status?.SegmentsReady || old?.Status?.VolumeId != now?.Status?.VolumeId || old?.Status?.Epoch != now?.Status?.Epoch
                || InventoryPlan.Losses(old) != InventoryPlan.Losses(now)
                || (old is { Metadata.DeletionTimestamp: null }) != (now is { Metadata.DeletionTimestamp: null }) || now is null)
            {
                queue.Add(ObjectKey.Of((now ?? old)!));
            }

            // A cluster that was made from a snapshot needs it no more: it may go if its object has gone.
            if (old?.Status?.Restore is { Cluster: { } source, Copied: false } && now?.Status?.Restore?.Copied != false)
            {
                var key = new ObjectKey(old.Metadata.NamespaceProperty, source);
                compared.TryRemove(key, out _);
                queue.Add(key);
            }
        };
        caches.Claims.Changed += (old, now) =>
        {
            if ((old is null || now is null) && (now ?? old)!.Metadata is var claim && claim.Label(Names.ClusterLabel) is { } cluster)
            {
                queue.Add(ClusterOf(claim, cluster));
            }
        };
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

        await KeepAsync(key, view, cancel);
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

    /// <summary>Makes what is asked for and missing in storage, and deletes there what nobody asks for.</summary>
    private async Task KeepAsync(ObjectKey key, SnapshotsView view, CancellationToken cancel)
    {
        var volume = view.Cluster is { Metadata.DeletionTimestamp: null } ? view.Cluster.Status?.VolumeId : null;
        var wanted = view.Snapshots.Where(s => s.Metadata.DeletionTimestamp is null).ToList();
        foreach (var made in wanted.Where(s => s.Status?.Lsn is not null))
        {
            await TellAsync<DatabaseSnapshot>(ObjectKey.Of(made), made.Status, SnapshotPhases.Made(made, view.Cluster, caches.Claims.OwnedBy(key), view.Now), cancel);
        }

        var missing = wanted.Where(s => s.Status?.Lsn is null).ToList();
        if (view.Cluster?.Status?.Epoch is null || volume is null)
        {
            foreach (var snapshot in missing)
            {
                string why = view.Cluster is null ? $"There is no DatabaseCluster {key.Name} in this namespace: create it, or delete the snapshot"
                    : view.Cluster.Metadata.DeletionTimestamp is not null ? $"DatabaseCluster {key.Name} is being deleted" : $"{key.Name} has no database yet";
                await TellAsync<DatabaseSnapshot>(ObjectKey.Of(snapshot), snapshot.Status, SnapshotPhases.WaitsFor(snapshot, why, view.Now), cancel);
            }

            return;
        }

        if (missing.Count == 0 && compared.GetValueOrDefault(key) == volume)
        {
            return;
        }

        var left = missing.ToList();
        try
        {
            using var storage = StoragePods.Open(caches, view.Cluster);
            foreach (var snapshot in missing)
            {
                var made = (await storage.CallAsync(volume, new StorageCall.TakeSnapshot(volume, Names.StoredSnapshot(snapshot), $"DatabaseSnapshot {snapshot.Metadata.Name}"), cancel)).Snapshot!;
                await TellAsync<DatabaseSnapshot>(ObjectKey.Of(snapshot), snapshot.Status, SnapshotPhases.Taken(snapshot, made, volume, view.Now), cancel);
                left.Remove(snapshot);
            }

            // Looked at before the list is asked for: what goes while this runs is compared again.
            compared[key] = volume;
            var names = snapshots.OwnedBy(key).Select(Names.StoredSnapshot).ToHashSet();
            var needed = caches.Clusters.All.SelectMany(c => new[] { c.Status?.Restore, c.Status?.Restoring }).Where(r => r is { Copied: false, Pin: not null }).Select(r => r!.Pin).ToHashSet();
            foreach (var orphan in (await storage.ListSnapshotsAsync(volume, cancel)).Where(s => s.Name.StartsWith(Names.StoredSnapshotPrefix, StringComparison.Ordinal) && !names.Contains(s.Name) && !needed.Contains(s.Id)))
            {
                await storage.DeleteSnapshotAsync(volume, orphan.Name, cancel);
            }
        }
        catch (RpcException e)
        {
            compared.TryRemove(key, out _);
            foreach (var snapshot in left)
            {
                await TellAsync<DatabaseSnapshot>(ObjectKey.Of(snapshot), snapshot.Status, SnapshotPhases.WaitsFor(snapshot, $"Storage of {key.Name} cannot take the snapshot yet: {e.Reason()}", view.Now), cancel);
            }

            throw;
        }
    }

    private async Task TellAsync<T>(ObjectKey key, object? before, object status, CancellationToken cancel)
        where T : class, IKubernetesObject<V1ObjectMeta>
    {
        var wanted = JsonNode.Parse(KubernetesJson.Serialize(status))!.AsObject();
        if (before is not null && JsonNode.DeepEquals(wanted, JsonNode.Parse(KubernetesJson.Serialize(before))))
        {
            return;
        }

        try
        {
            try
            {
                await ApplyAsync();
            }
            catch (KubeApiException e) when (Definitions.AreOldBy(e))
            {
                // Definitions of revision 1 lack the fields that say health, and snapshots must not wait for those.
                wanted.Remove("observedGeneration");
                if (status is SnapshotScheduleStatus)
                {
                    wanted.Remove("conditions");
                }

                await ApplyAsync();
            }
        }
        catch (KubeApiException e) when (e.IsNotFound)
        {
            // Deleted meanwhile.
        }

        Task ApplyAsync() => api.ApplyAsync<T>(key, new JsonObject { ["status"] = wanted.DeepClone() }, "status", cancel);
    }
}
