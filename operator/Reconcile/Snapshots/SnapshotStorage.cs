using Redoubt.Control.Resources;
using Redoubt.Orchestration.Storage;
using Redoubt.Protocol.V1;

namespace Redoubt.Operator.Reconcile.Snapshots;

/// <summary>Asks the ready storage pods of a volume.</summary>
internal sealed class SnapshotStorage(ObjectCaches caches) : ISnapshotStorage
{
    public async Task<IReadOnlyList<Snapshot>> ListAsync(DatabaseCluster cluster, int generation, string volume, CancellationToken cancel)
    {
        using var client = StoragePods.Open(caches, cluster, (generation, volume));
        return await client.ListSnapshotsAsync(volume, cancel);
    }

    public async Task<CallResult> CallAsync(DatabaseCluster cluster, StorageCall request, CancellationToken cancel)
    {
        using var client = StoragePods.Open(caches, cluster);
        return await client.CallAsync(cluster.Status!.VolumeId!, request, cancel);
    }
}
