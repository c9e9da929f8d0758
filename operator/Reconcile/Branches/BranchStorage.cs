using Redoubt.Control.Resources;
using Redoubt.Orchestration.Storage;
using Redoubt.Protocol.V1;

namespace Redoubt.Operator.Reconcile.Branches;

/// <summary>Asks the ready storage pods, with the certificate that the cluster has now.</summary>
public sealed class BranchStorage(ObjectCaches caches) : IBranchStorage
{
    public async Task<IReadOnlyList<Branch>> ListAsync(DatabaseCluster cluster, CancellationToken cancel)
    {
        using var client = StoragePods.Open(caches, cluster);
        return (await client.ListBranchesAsync(cluster.Status!.VolumeId!, [], cancel)).Branches;
    }

    public async Task<CallResult> CallAsync(DatabaseCluster cluster, StorageCall request, CancellationToken cancel)
    {
        using var client = StoragePods.Open(caches, cluster);
        return await client.CallAsync(cluster.Status!.VolumeId!, request, cancel);
    }
}
