using System.Collections.Concurrent;
using Grpc.Core;
using Redoubt.Control.Resources;
using Redoubt.Operator.Planning;
using Redoubt.Operator.Reconcile.Snapshots;
using Redoubt.Orchestration.Storage;
using Redoubt.Protocol.V1;

namespace Redoubt.Operator.Tests.Runtime;

/// <summary>The snapshots of all volumes. A volume answers only while it has a pod. Real storage runs in the end-to-end suite.</summary>
internal sealed class FakeSnapshotStorage(Registry registry) : ISnapshotStorage
{
    public ConcurrentDictionary<(string Volume, string Name), Snapshot> Stored { get; } = new();

    public bool Answers { get; set; }

    /// <summary>A volume that lists nothing although it has a pod.</summary>
    public string? SilentVolume { get; set; }

    public Task<IReadOnlyList<Snapshot>> ListAsync(DatabaseCluster cluster, int generation, string volume, CancellationToken cancel)
    {
        Reach(cluster, generation, volume == SilentVolume);
        return Task.FromResult<IReadOnlyList<Snapshot>>([.. Stored.Where(s => s.Key.Volume == volume).Select(s => s.Value)]);
    }

    public Task<CallResult> CallAsync(DatabaseCluster cluster, StorageCall request, CancellationToken cancel)
    {
        Reach(cluster, Names.StorageGeneration(cluster));
        if (request is StorageCall.DropSnapshot drop)
        {
            Stored.TryRemove((drop.Volume, drop.Name), out _);
            return Task.FromResult(new CallResult(request.Subject));
        }

        var take = (StorageCall.TakeSnapshot)request;
        var made = new Snapshot { Id = $"{Guid.NewGuid()}", Name = take.Name, NeededBy = take.NeededBy, Lsn = 0x2000000 };
        return Task.FromResult(new CallResult(request.Subject) { Snapshot = Stored.GetOrAdd((take.Volume, take.Name), made) });
    }

    private void Reach(DatabaseCluster cluster, int generation, bool isSilent = false)
    {
        string pod = Names.StoragePod(cluster.Metadata.Name, 0, generation);
        if (!Answers || isSilent || registry.TryGet(BuiltInTypes.Pods, cluster.Metadata.NamespaceProperty, pod) is null)
        {
            throw new RpcException(new Status(StatusCode.Unavailable, "no storage process is ready"));
        }
    }
}
