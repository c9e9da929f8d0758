using System.Collections.Concurrent;
using Grpc.Core;
using Redoubt.Archive;
using Redoubt.Archive.Stores;
using Redoubt.Control.Restores;
using Redoubt.Processes;
using Redoubt.Protocol;
using Redoubt.Wal;

namespace Redoubt.Storage.Restore;

/// <summary>A moment in an archive.</summary>
internal sealed class ArchiveSource : RestoreSource
{
    private readonly ArchivePoint _point;
    private readonly VolumeArchive _archive;
    private readonly IObjectStore _store;
    private readonly ArchiveLease _lease;
    private readonly ConcurrentDictionary<int, ArchivedPages> _groups = [];

    /// <exception cref="ConfigurationException">The URL or the key file cannot be used.</exception>
    public ArchiveSource(string volume, ArchivePoint point, DrillState drills, Action<string>? warn = null)
    {
        _point = point;
        (_archive, _store) = new ArchiveOptions(point.Url, point.KeyFile).Open(volume, drills);
        _lease = new ArchiveLease(_archive, TimeProvider.System) { Warn = warn };
        Name = $"{new Lsn(point.At)} of volume {volume} in {point.Url}";
    }

    /// <inheritdoc/>
    public override string Name { get; }

    /// <inheritdoc/>
    public override long Rate(VolumeOptions options) => options.Node.RestoreBytesPerSecond;

    /// <inheritdoc/>
    public override async Task<T> AskAsync<T>(int group, Func<IVolumePages, Task<T>> ask, CancellationToken cancellation)
    {
        using var held = _lease.Hold(_point.Base);
        try
        {
            var pages = _groups.GetOrAdd(group, g => new ArchivedPages(_archive, g, _point, TimeProvider.System));
            return await ask(pages).ConfigureAwait(false);
        }
        catch (Exception e) when (e is ObjectStoreException or ArchiveException or LogFrameException)
        {
            throw new RpcException(new Status(e is ObjectStoreException ? StatusCode.Unavailable : StatusCode.DataLoss, e.Message));
        }
    }

    /// <inheritdoc/>
    public override void Dispose() => _store.Dispose();
}
