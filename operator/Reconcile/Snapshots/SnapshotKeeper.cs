using System.Collections.Concurrent;
using System.Text.Json.Nodes;
using Grpc.Core;
using k8s;
using k8s.Models;
using Redoubt.Control.Resources;
using Redoubt.Operator.Planning;
using Redoubt.Operator.Planning.Adoption;
using Redoubt.Operator.Reconcile.Adoption;
using Redoubt.Operator.Runtime;
using Redoubt.Orchestration.Storage;
using Redoubt.Protocol;

namespace Redoubt.Operator.Reconcile.Snapshots;

/// <summary>
/// Reconciles the snapshots in a cluster's volumes with the DatabaseSnapshots. It adopts or takes those that are asked for, deletes those
/// that an order names, and reports the rest as orphans.
/// </summary>
internal sealed class SnapshotKeeper(
    KubeApi api, ObjectCaches caches, ISnapshotStorage storage, Expectations expectations, EventRecorder events,
    Func<DatabaseSnapshot, DatabaseSnapshotStatus, CancellationToken, Task> writeStatus)
{
    /// <summary>By cluster: what the last comparison depended on. Storage is not asked again until that changes.</summary>
    private readonly ConcurrentDictionary<ObjectKey, string> _compared = new();

    public void Forget(ObjectKey cluster) => _compared.TryRemove(cluster, out _);

    /// <param name="objects">The cluster's DatabaseSnapshots that are not being deleted.</param>
    /// <param name="now">UTC.</param>
    /// <exception cref="RpcException">The storage of a volume does not answer; try again.</exception>
    public async Task KeepAsync(DatabaseCluster cluster, List<DatabaseSnapshot> objects, DateTime now, CancellationToken cancel)
    {
        var key = ObjectKey.Of(cluster);
        var volumes = VolumeLedger.Of(key.Name, caches.Claims.OwnedBy(key)).FindAll(v => v.Generation <= Names.StorageGeneration(cluster));
        var missing = objects.FindAll(s => s.Status?.Lsn is null);

        // Collect the pins from which clusters still copy pages. Clusters without a status are read first, or one that gets its status in
        // between would be in neither set.
        var copied = AbsentReaders.In(caches, key.Namespace).Select(r => r.Pin).ToHashSet();
        copied.UnionWith(caches.Clusters.All.Where(c => c.Namespace() == key.Namespace)
            .SelectMany(c => new[] { c.Status?.Restore, c.Status?.Restoring })
            .Where(r => r is { Copied: false, Pin: not null }).Select(r => r!.Pin!));
        string facts = string.Join(' ', objects.Select(s => s.StoredName()).Concat(copied).Append(cluster.Status!.VolumeId)
            .Concat(volumes.SelectMany(v => v.Claims).Select(c => c.ResourceVersion())));
        if (missing.Count == 0 && _compared.GetValueOrDefault(key) == facts)
        {
            return;
        }

        try
        {
            var present = StoredSnapshot.Among(
                await storage.ListAsync(cluster, Names.StorageGeneration(cluster), cluster.Status.VolumeId!, cancel));
            List<(VolumeLedger Volume, StoredSnapshot Snapshot)> stored =
                [.. volumes.SelectMany(v => (v.Id == cluster.Status.VolumeId ? present : v.Snapshots ?? []).Select(s => (v, s)))];
            var held = objects.Select(s => s.Status?.Pin).ToHashSet();
            while (missing.Count > 0)
            {
                var adoption = SnapshotAdoption.Of(missing[0], cluster, volumes, stored, objects, now);
                held.Add(await FillAsync(cluster, missing[0], adoption, now, cancel));

                // The snapshot leaves the list only after success: if storage fails, the catch block reports that on all that are left.
                missing.RemoveAt(0);
            }

            foreach (var (made, name) in objects.Join(stored, s => s.Status?.Pin, s => s.Snapshot.Pin, (s, t) => (s, t.Snapshot.Name)))
            {
                await NameAsync(made, name, cancel);
            }

            var unheld = stored.FindAll(s => !held.Contains(s.Snapshot.Pin));
            var byDeletion = unheld.ToLookup(s => s.Volume.IsOrdered(s.Snapshot) || s.Volume.IsReleased);
            caches.Orphans.Set(key, ResourceType.DatabaseSnapshots,
            [
                .. byDeletion[false].Select(s => Orphan.Of(s.Volume, s.Snapshot)),
                .. byDeletion[true].Where(s => s.Volume.AwaitsReader(s.Snapshot, cluster))
                    .Select(s => Orphan.WithoutReader(s.Volume, s.Snapshot)),
            ]);

            foreach (var volume in volumes.Where(v => v.Id == cluster.Status.VolumeId || v.Snapshots is not null))
            {
                var ordered = unheld.Where(s => s.Volume.Id == volume.Id).Select(s => s.Snapshot).Where(volume.IsOrdered).ToList();
                var annotations = await SettleAsync(cluster, volume, ordered, copied, cancel);
                foreach (var (_, snapshot) in stored.Where(s => s.Volume.Id == volume.Id))
                {
                    bool isCopied = copied.Contains(snapshot.Pin);
                    if (isCopied || !volume.AwaitsReader(snapshot, cluster))
                    {
                        annotations[VolumeLedger.ReaderMark + snapshot.Pin] = isCopied ? cluster.Uid() : null;
                    }
                }

                var isSeen = await volume.WriteAsync(api, annotations, cancel);
                expectations.Expect(key, () => isSeen(caches));
            }

            // This comes last, because the storage of a kept volume may not answer.
            await ListKeptAsync(cluster, objects, cancel);
            _compared[key] = facts;
        }
        catch (RpcException e)
        {
            foreach (var snapshot in missing)
            {
                string why = $"Storage of {key.Name} cannot take the snapshot yet: {e.Reason()}";
                await writeStatus(snapshot, SnapshotPhases.WaitsFor(snapshot, why, now), cancel);
            }

            throw;
        }
    }

    /// <summary>Writes the snapshots of each kept volume onto its claims, once.</summary>
    /// <exception cref="RpcException">The storage of a volume does not answer; try again.</exception>
    public async Task ListKeptAsync(DatabaseCluster cluster, List<DatabaseSnapshot> objects, CancellationToken cancel)
    {
        var key = ObjectKey.Of(cluster);
        var volumes = VolumeLedger.Of(key.Name, caches.Claims.OwnedBy(key));
        foreach (var volume in volumes.Where(v => v.IsUnlisted(cluster) && v.HasQuorum(cluster)).Reverse())
        {
            var listed = StoredSnapshot.Among(await storage.ListAsync(cluster, volume.Generation, volume.Id, cancel)).ConvertAll(
                s => volume.HasKeptItsObjects(objects) && !objects.Exists(o => o.Status?.Pin == s.Pin) ? s with { IsLeftOver = true } : s);
            var annotations = new Dictionary<string, string?> { [VolumeLedger.SnapshotsAnnotation] = KubernetesJson.Serialize(listed) };
            var isSeen = await volume.WriteAsync(api, annotations, cancel);
            expectations.Expect(key, () => isSeen(caches));
        }
    }

    /// <summary>Adopts or takes the snapshot of an object, and writes its status. Returns its pin, or null if it has to wait.</summary>
    private async Task<string?> FillAsync(
        DatabaseCluster cluster, DatabaseSnapshot snapshot, SnapshotAdoption adoption, DateTime now, CancellationToken cancel)
    {
        if (adoption.Refusal is { } refusal)
        {
            await writeStatus(snapshot, refusal, cancel);
            return null;
        }

        string volume = adoption.Found?.Volume ?? cluster.Status!.VolumeId!;
        var take = new StorageCall.TakeSnapshot(
            volume, Names.StoredSnapshotPrefix + snapshot.Uid(), StoredSnapshot.NeededByPrefix + snapshot.Name());
        var made = adoption.Found?.Snapshot.ToSnapshot() ?? (await storage.CallAsync(cluster, take, cancel)).Snapshot!;

        // The stored name is written before the status, because whoever sees the snapshot as ready asks storage for it by that name.
        await NameAsync(snapshot, made.Name, cancel);
        var status = SnapshotPhases.Taken(snapshot, made, volume, now);
        await writeStatus(snapshot, status, cancel);
        if (made.Name != take.Name)
        {
            string message = $"The object has adopted the snapshot that was taken at {status.Time}, at {status.Lsn}";
            await events.RecordAsync(snapshot, new PlannedEvent(false, "Adopted", message), cancel);
        }

        return made.Id;
    }

    private Task NameAsync(DatabaseSnapshot snapshot, string name, CancellationToken cancel) => snapshot.StoredName() == name
        ? Task.CompletedTask
        : api.PatchMetadataAsync(
            ResourceType.DatabaseSnapshots, ObjectKey.Of(snapshot),
            new JsonObject { ["annotations"] = new JsonObject { [DatabaseSnapshot.StoredNameAnnotation] = name } }, cancel);

    /// <summary>
    /// Carries out the deletion orders of the present volume. A kept volume's orders stay, because it is deleted as a whole.
    /// </summary>
    /// <returns>
    /// The changes to the claims' annotations, where null removes one. An order is removed once its snapshot is gone, or an object has
    /// adopted the snapshot again.
    /// </returns>
    private async Task<Dictionary<string, string?>> SettleAsync(
        DatabaseCluster cluster, VolumeLedger volume, List<StoredSnapshot> ordered, HashSet<string> copied, CancellationToken cancel)
    {
        bool isPresent = volume.Id == cluster.Status!.VolumeId;
        var annotations = volume.Ordered(VolumeLedger.SnapshotOrder)
            .ToDictionary(id => VolumeLedger.SnapshotOrder + id, _ => (string?)null);
        annotations[VolumeLedger.SnapshotsAnnotation] = isPresent ? null : KubernetesJson.Serialize(volume.Snapshots);
        foreach (var snapshot in ordered)
        {
            if (isPresent && !copied.Contains(snapshot.Pin) && !volume.AwaitsReader(snapshot, cluster))
            {
                await storage.CallAsync(cluster, new StorageCall.DropSnapshot(volume.Id, snapshot.Name), cancel);
            }
            else
            {
                annotations[VolumeLedger.SnapshotOrder + snapshot.Pin] = VolumeLedger.Yes;
            }
        }

        return annotations;
    }
}
