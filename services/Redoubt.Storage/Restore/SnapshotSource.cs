using Grpc.Core;
using Redoubt.Control.Restores;
using Redoubt.Processes;
using Redoubt.Protocol;
using Redoubt.Protocol.Tls;
using Redoubt.Protocol.V1;
using Redoubt.Storage.Peers;

namespace Redoubt.Storage.Restore;

/// <summary>A snapshot, as the storage processes of its volume have it.</summary>
internal sealed class SnapshotSource : RestoreSource
{
    private static readonly TimeSpan PinPollInterval = TimeSpan.FromMilliseconds(25);
    private readonly Lock _gate = new();
    private readonly string _path;
    private RestoreDocument _file;
    private Peer[] _copies = [];
    private readonly int _groups;
    private int _first;

    /// <param name="path">The restore file.</param>
    /// <param name="file">What it says.</param>
    /// <param name="index">Which of them is asked first: the copies of a new volume spread their questions.</param>
    /// <param name="groups">Of the new volume.</param>
    public SnapshotSource(string path, RestoreDocument file, int index, int groups)
    {
        _path = path;
        _groups = groups;
        _first = index;
        _file = file;
    }

    /// <inheritdoc/>
    public override string Name => $"snapshot '{_file.Snapshot}' of volume {_file.Volume}";

    /// <inheritdoc/>
    public override bool IsUpgrade => _file.Upgrade;

    /// <summary>Waits until the file names a pin.</summary>
    public override async Task WhenKnownAsync(CancellationToken cancellation)
    {
        if (_file.Pin is null)
        {
            _ = await WorkingSetAsync(cancellation).ConfigureAwait(false); // makes the connection
        }

        while (_file.Pin is null)
        {
            await Task.Delay(PinPollInterval, cancellation).ConfigureAwait(false);
            LookAgain(_copies);
        }
    }

    /// <summary>Its copies have clients of their own.</summary>
    public override long Rate(VolumeOptions options) => options.Node.RebuildBytesPerSecond;

    /// <summary>Asks one copy after the other until one answers.</summary>
    /// <exception cref="RpcException">None does; a refusal of the kind <see cref="Refusal.NoSnapshot"/> when one says that the snapshot is gone.</exception>
    public override async Task<T> AskAsync<T>(int group, Func<IVolumePages, Task<T>> ask, CancellationToken cancellation)
    {
        var (file, copies) = Open();
        RpcException? last = null;
        for (int i = 0; i < copies.Length; i++)
        {
            int at = (_first + i) % copies.Length;
            try
            {
                var answer = await ask(Pages(copies[at], file, group)).ConfigureAwait(false);
                _first = at;
                return answer;
            }
            catch (Exception e) when (e is RpcException or ObjectDisposedException)
            {
                // Disposed: another question found that all have moved.
                cancellation.ThrowIfCancellationRequested();
                var error = e as RpcException ?? new RpcException(new Status(StatusCode.Unavailable, "its processes have moved"));
                last = last is null || error.Refusal() == Refusal.NoSnapshot ? error : last;
            }
        }

        LookAgain(copies);
        throw last!;
    }

    /// <summary>Asks the copy that answered last, once: the list is advice.</summary>
    public override async Task<StoredWorkingSet?> WorkingSetAsync(CancellationToken cancellation)
    {
        try
        {
            var (file, copies) = Open();
            return await copies[_first % copies.Length].Client.GetWorkingSetAsync(
                new GetWorkingSetRequest { Volume = file.Volume }, deadline: DateTime.UtcNow.AddSeconds(2), cancellationToken: cancellation).ConfigureAwait(false);
        }
        catch (Exception e) when (e is RpcException or ObjectDisposedException)
        {
            return null;
        }
    }

    /// <inheritdoc/>
    public override void Dispose() => Array.ForEach(_copies, c => c.Dispose());

    private IVolumePages Pages(Peer copy, RestoreDocument file, int group)
    {
        return file.Groups == 0 || file.Groups == _groups ? Of(group, null)
            : new RegroupedPages([.. Enumerable.Range(0, file.Groups).Select(g => Of(g, (group, _groups)))], group, _groups);
        SnapshotPages Of(int g, (int, int)? only) => new(copy.Snapshots, new SegmentId { Volume = file.Volume, Group = (uint)g }, file.Pin!, only);
    }

    /// <exception cref="RpcException">The certificate for that volume cannot be used.</exception>
    private (RestoreDocument File, Peer[] Copies) Open()
    {
        lock (_gate)
        {
            if (_copies.Length == 0)
            {
                try
                {
                    var identity = _file.TlsDir is null ? null : TlsIdentity.OpenForVolumeOrRoot(_file.TlsDir, _file.Volume);
                    _copies = [.. _file.Segments!.Select((uri, i) => new Peer(i, uri, identity, new DrillState()))];
                }
                catch (TlsFilesException e)
                {
                    throw new RpcException(new Status(StatusCode.Unavailable, e.Message));
                }
            }

            return (_file, _copies);
        }
    }

    /// <summary>None has answered: the file may say by now that they are elsewhere.</summary>
    private void LookAgain(Peer[] asked)
    {
        lock (_gate)
        {
            try
            {
                var file = RestoreFile.Read(_path);
                if (_copies == asked && file.Segments is { } now && !now.SequenceEqual(_file.Segments!))
                {
                    Array.ForEach(_copies, c => c.Dispose());
                    (_file, _copies) = (file, []);
                }
                else if (_file.Pin is null && file.Pin is not null)
                {
                    _file = file;
                }
            }
            catch (ConfigurationException)
            {
                // What it said before is as good as anything.
            }
        }
    }
}
