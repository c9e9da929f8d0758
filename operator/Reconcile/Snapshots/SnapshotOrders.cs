using System.Text.Json.Nodes;
using k8s.Models;
using Redoubt.Control.Resources;
using Redoubt.Operator.Planning;
using Redoubt.Operator.Planning.Adoption;
using Redoubt.Operator.Reconcile.Adoption;
using Redoubt.Operator.Runtime;

namespace Redoubt.Operator.Reconcile.Snapshots;

/// <summary>
/// Turns the deletion of a DatabaseSnapshot into an order on its volume's claims. The finalizer stays only until the order is written, so
/// no deletion waits for storage.
/// </summary>
internal sealed class SnapshotOrders(KubeApi api, ObjectCaches caches, Expectations expectations)
{
    /// <summary>After this timeout the finalizer is removed even if the order was not recorded, which leaves an orphan.</summary>
    private static readonly TimeSpan DeletionLimit = TimeSpan.FromMinutes(1);

    /// <summary>Adds the finalizer. For a deleted snapshot, writes the order and then removes the finalizer.</summary>
    /// <exception cref="KubeApiException">The cache is behind, or the server refuses.</exception>
    public async Task KeepAsync(DatabaseSnapshot snapshot, SnapshotsView view, CancellationToken cancel)
    {
        // Without a cluster there may be no operator either when the snapshot is deleted.
        bool isHeld = view.Cluster is not null && snapshot.DeletionTimestamp() is null;
        var finalizers = snapshot.Finalizers() ?? [];
        if (finalizers.Contains(Names.SnapshotFinalizer) == isHeld)
        {
            return;
        }

        var key = new ObjectKey(view.Namespace, view.ClusterName);
        try
        {
            if (snapshot.DeletionTimestamp() is not null)
            {
                await OrderAsync(key, snapshot, view.Cluster, cancel);
            }
        }
        catch (KubeApiException) when (snapshot.DeletionTimestamp() + DeletionLimit <= view.Now)
        {
            // The order is given up. The snapshot stays in storage, and the cluster reports it as an orphan.
        }

        var wanted = isHeld ? finalizers.Append(Names.SnapshotFinalizer) : finalizers.Where(f => f != Names.SnapshotFinalizer);
        var patch = new JsonObject
        {
            ["finalizers"] = new JsonArray([.. wanted.Select(f => (JsonNode)f)]),
            ["resourceVersion"] = snapshot.ResourceVersion(),
        };
        var written = await api.PatchMetadataAsync(ResourceType.DatabaseSnapshots, ObjectKey.Of(snapshot), patch, cancel);
        expectations.Expect(key, () => caches.Snapshots.HasSeen(written.ResourceVersion));
    }

    private async Task OrderAsync(ObjectKey key, DatabaseSnapshot snapshot, DatabaseCluster? cluster, CancellationToken cancel)
    {
        var known = ObjectRecord.For(snapshot).Snapshot;
        string? id = known?.VolumeId ?? cluster?.Status?.VolumeId;
        if (VolumeLedger.Of(key.Name, caches.Claims.OwnedBy(key)).Find(v => v.Id == id) is { } volume)
        {
            string order = VolumeLedger.SnapshotOrder + (known?.Pin ?? Names.StoredSnapshotPrefix + snapshot.Uid());
            var isSeen = await volume.WriteAsync(api, new Dictionary<string, string?> { [order] = VolumeLedger.Yes }, cancel);
            expectations.Expect(key, () => isSeen(caches));
        }
    }
}
