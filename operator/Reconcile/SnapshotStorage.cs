using Grpc.Core;
using Redoubt.Operator.Planning;
using Redoubt.Protocol.Tls;
using Redoubt.Protocol.V1;
using k8s.Models;

namespace Redoubt.Operator.Reconcile;

/// <summary>The snapshots that the storage of one cluster keeps. Any of its processes does it together with the others.</summary>
public sealed class SnapshotStorage : IDisposable
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(12);
    private readonly string volume;
    private readonly StorageChannels channels;

    /// <param name="volumeId">Of the cluster.</param>
    /// <param name="pods">Its storage pods.</param>
    /// <param name="certificates">The Secret with its processes' certificates; the operator comes as one of them.</param>
    /// <exception cref="TlsFilesException">They are of no use.</exception>
    public SnapshotStorage(string volumeId, IEnumerable<V1Pod> pods, V1Secret certificates)
    {
        volume = volumeId;
        channels = new StorageChannels(volumeId, pods.Where(p => p.IsReady()), certificates);
    }

    /// <summary>Makes a snapshot of now; one of that name is taken as it is.</summary>
    /// <exception cref="RpcException">It cannot be made.</exception>
    public async Task<Snapshot> CreateAsync(string name, string why, CancellationToken cancel)
    {
        try
        {
            return await AskAsync(c => c.CreateAsync(new CreateSnapshotRequest { Volume = volume, Name = name, NeededBy = why }, deadline: DateTime.UtcNow + Patience, cancellationToken: cancel), cancel);
        }
        catch (RpcException e) when (e.StatusCode == StatusCode.AlreadyExists && e.Status.Detail.Length > 0)
        {
            return (await ListAsync(cancel)).FirstOrDefault(s => s.Name == name) ?? throw new RpcException(new Status(StatusCode.Unavailable, e.Status.Detail));
        }
    }

    /// <summary>All that are in force.</summary>
    /// <exception cref="RpcException">Nobody answers.</exception>
    public async Task<IReadOnlyList<Snapshot>> ListAsync(CancellationToken cancel) =>
        (await AskAsync(c => c.ListAsync(new ListSnapshotsRequest { Volume = volume }, deadline: DateTime.UtcNow + Patience, cancellationToken: cancel), cancel)).Snapshots;

    /// <summary>Deletes one: its room comes back.</summary>
    /// <exception cref="RpcException">It cannot be deleted now.</exception>
    public Task DeleteAsync(string name, CancellationToken cancel) =>
        AskAsync(c => c.DeleteAsync(new DeleteSnapshotRequest { Volume = volume, Name = name }, deadline: DateTime.UtcNow + Patience, cancellationToken: cancel), cancel);

    public void Dispose() => channels.Dispose();

    private async Task<T> AskAsync<T>(Func<SnapshotService.SnapshotServiceClient, AsyncUnaryCall<T>> ask, CancellationToken cancel)
    {
        var last = new RpcException(new Status(StatusCode.Unavailable, "no storage pod is ready"));
        foreach (var (_, channel) in channels.All)
        {
            try
            {
                return await ask(new SnapshotService.SnapshotServiceClient(channel));
            }
            catch (RpcException e) when (e.StatusCode == StatusCode.Unavailable && !cancel.IsCancellationRequested)
            {
                last = e;
            }
        }

        throw last;
    }
}
