using Grpc.Core;
using Redoubt.Control.Resources;
using Redoubt.Orchestration.Storage;
using Redoubt.Protocol.V1;

namespace Redoubt.Operator.Reconcile.Snapshots;

/// <summary>The snapshots in a cluster's storage. Every failure is an <see cref="RpcException"/>.</summary>
public interface ISnapshotStorage
{
    /// <summary>The snapshots of the present or of a kept volume. None that was acknowledged is left out.</summary>
    Task<IReadOnlyList<Snapshot>> ListAsync(DatabaseCluster cluster, int generation, string volume, CancellationToken cancel);

    /// <summary>Takes or drops a snapshot of the present volume.</summary>
    Task<CallResult> CallAsync(DatabaseCluster cluster, StorageCall request, CancellationToken cancel);
}
