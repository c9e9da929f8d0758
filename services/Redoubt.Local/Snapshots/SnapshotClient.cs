using Redoubt.Control.Status;
using Redoubt.Local.Clusters;
using Redoubt.Local.Requests;
using Redoubt.Orchestration.Storage;
using Redoubt.Protocol.Tls;
using Redoubt.Protocol.V1;

namespace Redoubt.Local.Snapshots;

/// <summary>The snapshots of a local cluster, or of one of its branches. The compute has no part in them.</summary>
/// <param name="spec">What the cluster is.</param>
/// <param name="endpoints">Name and gRPC address of each storage process that runs.</param>
/// <param name="identity">For TLS; null: none.</param>
internal sealed class SnapshotClient(ClusterSpec spec, IEnumerable<(string Name, string Endpoint)> endpoints, TlsIdentity? identity) : IDisposable
{
    private readonly string _volume = spec.Volume.ToString("D");
    private readonly StorageClient _storage = LocalStorage.Open(() => endpoints, identity);

    /// <summary>Of a cluster that runs.</summary>
    /// <exception cref="CliException">It does not.</exception>
    public static Task<SnapshotClient> OpenAsync(ClusterPaths paths, CancellationToken cancellation) => OpenAsync(paths, null, cancellation);

    /// <summary>Of one volume of a cluster that runs; null: the present one.</summary>
    /// <exception cref="CliException">It does not run.</exception>
    public static async Task<SnapshotClient> OpenAsync(ClusterPaths paths, Guid? volume, CancellationToken cancellation)
    {
        var status = (await ControlClient.AskAsync(paths, ControlRequest.StatusOf(paths, volume), cancellation)).Status!;
        var spec = ClusterSpec.Load(paths.Spec)!;
        spec = spec.Kept?.FirstOrDefault(kept => kept.Volume == volume)?.In(spec) ?? spec;
        return new SnapshotClient(spec, status.Processes.Where(p => p is { Role: ProcessRoles.Storage, Pid: not null }).Select(p => (p.Name, p.Endpoint!)), paths.Identity(spec));
    }

    /// <summary>Makes a snapshot.</summary>
    /// <param name="name">Its name.</param>
    /// <param name="of">A snapshot whose LSN it shall have; empty: of now.</param>
    /// <param name="neededBy">What reads it.</param>
    /// <param name="cancellation">Ends it.</param>
    public Task<Snapshot> CreateAsync(string name, string of, string neededBy, CancellationToken cancellation) =>
        AskAsync(_storage.CreateSnapshotAsync(new CreateSnapshotRequest { Volume = _volume, Name = name, Of = of, NeededBy = neededBy }, cancellation));

    /// <summary>Snapshots in force, oldest first.</summary>
    public Task<IReadOnlyList<Snapshot>> ListAsync(CancellationToken cancellation) => AskAsync(_storage.ListSnapshotsAsync(_volume, cancellation));

    /// <summary>Whether a user, a replica or another cluster would miss a snapshot of the volume.</summary>
    public async Task<bool> HasAnyButTheArchivesAsync(CancellationToken cancellation) =>
        (await ListAsync(cancellation)).Any(snapshot => snapshot.NeededBy != Protocol.ArchivePin.NeededBy);

    /// <summary>Deletes a snapshot.</summary>
    public Task<ListSnapshotsReply> DeleteAsync(string name, CancellationToken cancellation) => AskAsync(_storage.DeleteSnapshotAsync(_volume, name, cancellation));

    /// <inheritdoc/>
    public void Dispose() => _storage.Dispose();

    private Task<T> AskAsync<T>(Task<T> call) => LocalStorage.AskAsync(call, spec.Name, $"--name {spec.Name}");
}
