using Grpc.Core;
using Grpc.Net.Client;
using Redoubt.Control.Status;
using Redoubt.Local.Clusters;
using Redoubt.Local.Requests;
using Redoubt.Protocol;
using Redoubt.Protocol.Tls;
using Redoubt.Protocol.V1;

namespace Redoubt.Local.Snapshots;

/// <summary>Snapshots of a local cluster: one storage process is asked, which does it with the others; the next one when it does not answer. The compute has
/// no part in it.</summary>
internal sealed class SnapshotClient : IDisposable
{
    private readonly string _volume;
    private readonly string _cluster;
    private readonly List<(string Name, GrpcChannel Channel)> _storage;

    /// <param name="spec">What the cluster is.</param>
    /// <param name="endpoints">Name and gRPC address of each storage process that runs.</param>
    /// <param name="identity">For TLS; null: none.</param>
    public SnapshotClient(ClusterSpec spec, IEnumerable<(string Name, string Endpoint)> endpoints, TlsIdentity? identity)
    {
        _volume = spec.Volume.ToString("D");
        _cluster = spec.Name;
        _storage = [.. endpoints.Select(e => (e.Name, GrpcChannel.ForAddress(
            e.Endpoint, new GrpcChannelOptions { HttpHandler = TlsIdentity.Use(new SocketsHttpHandler { UseProxy = false }, identity), DisposeHttpClient = true })))];
    }

    /// <summary>Of a cluster that runs.</summary>
    /// <exception cref="CliException">It does not.</exception>
    public static async Task<SnapshotClient> OpenAsync(ClusterPaths paths, CancellationToken cancellation)
    {
        var status = await ControlClient.StatusAsync(paths, cancellation);
        var spec = ClusterSpec.Load(paths.Spec)!;
        return new SnapshotClient(spec, status.Processes.Where(p => p is { Role: ProcessRoles.Storage, Pid: not null }).Select(p => (p.Name, p.Endpoint!)), paths.Identity(spec));
    }

    /// <summary>Makes a snapshot.</summary>
    /// <param name="name">Its name.</param>
    /// <param name="of">A snapshot whose LSN it shall have; empty: of now.</param>
    /// <param name="neededBy">What reads it.</param>
    /// <param name="cancellation">Ends it.</param>
    public Task<Snapshot> CreateAsync(string name, string of, string neededBy, CancellationToken cancellation) => AskAsync(
        client => client.CreateAsync(
            new CreateSnapshotRequest { Volume = _volume, Name = name, Of = of, NeededBy = neededBy }, deadline: DateTime.UtcNow.AddSeconds(20), cancellationToken: cancellation),
        cancellation);

    /// <summary>Snapshots in force, oldest first.</summary>
    public async Task<IReadOnlyList<Snapshot>> ListAsync(CancellationToken cancellation) => (await AskAsync(
        client => client.ListAsync(new ListSnapshotsRequest { Volume = _volume }, deadline: DateTime.UtcNow.AddSeconds(10), cancellationToken: cancellation), cancellation)).Snapshots;

    /// <summary>Deletes a snapshot.</summary>
    public Task<ListSnapshotsReply> DeleteAsync(string name, CancellationToken cancellation) => AskAsync(
        client => client.DeleteAsync(
            new DeleteSnapshotRequest { Volume = _volume, Name = name }, deadline: DateTime.UtcNow.AddSeconds(20), cancellationToken: cancellation),
        cancellation);

    /// <inheritdoc/>
    public void Dispose() => _storage.ForEach(s => s.Channel.Dispose());

    private async Task<T> AskAsync<T>(Func<SnapshotService.SnapshotServiceClient, AsyncUnaryCall<T>> ask, CancellationToken cancellation)
    {
        string problem = "none of them runs";
        foreach (var (name, channel) in _storage)
        {
            try
            {
                return await ask(new SnapshotService.SnapshotServiceClient(channel));
            }
            catch (RpcException e) when (e.StatusCode == StatusCode.Unavailable)
            {
                cancellation.ThrowIfCancellationRequested();
                problem = $"{name}: {e.Reason()}";
            }
            catch (RpcException e)
            {
                cancellation.ThrowIfCancellationRequested();
                throw new CliException($"{char.ToUpperInvariant(e.Status.Detail[0])}{e.Status.Detail[1..].TrimEnd('.')}.");
            }
        }

        throw new CliException($"No storage process of {_cluster} answers ({problem}); see ./redoubt status --name {_cluster}");
    }
}
