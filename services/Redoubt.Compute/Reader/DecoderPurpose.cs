using Redoubt.Compute.Configuration;
using Redoubt.Compute.Life;
using Redoubt.Compute.Postgres;
using Redoubt.Compute.Replica;
using Redoubt.Processes;
using Redoubt.Wal;

namespace Redoubt.Compute.Reader;

/// <summary>Sets up a hot standby that decodes a copy of one of the primary's slots. It can read all of the volume's WAL.</summary>
internal sealed class DecoderPurpose(
    string slot, ComputeOptions options, OsAccount account, AgentStatus status, string socketFolder, ServerSettings settings,
    ILogger logger)
    : ReaderPurpose(socketFolder, settings)
{
    private VolumeWatch? _volume;
    private StoredSlot? _slot;
    private ShimWalServer? _wal;

    /// <exception cref="GoneException">The slot was dropped or lost after the starting point was found.</exception>
    public override void Complete(BootstrapData data, DataDirectory directory, ServerFiles files)
    {
        var (start, volume, path) = (Start!, _volume!, KeptFile.PathOfSlot(slot));

        // As of the same LSN as the snapshots and mappings, and as the catalog rows that it has kept.
        Lsn restart = Require(_slot! with { State = data.Files.Find(f => f.Path == path).Contents });
        var needed = data.Files.Where(f => f.Path == path || (KeptFile.IsOfSlots(f.Path) && KeptFile.SlotOf(f.Path) is null));
        foreach (var (name, contents) in needed)
        {
            directory.WriteMissing(name, contents.Span);
        }

        // PostgreSQL opens a file before it reads; the replay makes those from its checkpoint on.
        Lsn replayed = WalAddress.SegmentStart(start.Control.LastOnlineCheckpointRedo);
        for (Lsn at = WalAddress.SegmentStart(restart); at < replayed; at += WalAddress.SegmentSize)
        {
            string file = Path.Combine(directory.Root, "pg_wal", WalAddress.SegmentFileName(start.Control.Timeline, at));
            NativeFile.CreateSparse(file, WalAddress.SegmentSize, account);
        }

        files.DecodedLocallyFrom = start.LeadIn is [.., var last] ? last.End : start.Control.LastOnlineCheckpointRedo;
        _wal = new ShimWalServer(
            files.WalSocket,
            account,
            () => new DecoderWalSession(start.Control, restart, from => new LogTail(volume, from, logger), options.PageTimeoutMs, logger),
            logger);
    }

    public override async ValueTask DisposeAsync()
    {
        if (_wal is not null)
        {
            await _wal.DisposeAsync().ConfigureAwait(false);
        }

        await base.DisposeAsync().ConfigureAwait(false);
    }

    protected override async Task<ReplicaStart> FindAsync(VolumeWatch volume, CancellationToken cancellationToken)
    {
        _volume = volume;
        _slot = await StoredSlot.ReadAsync(volume, slot, Lsn.Invalid, cancellationToken).ConfigureAwait(false);
        return await new DecoderStart(volume, status, logger).FindAsync(Require(_slot), cancellationToken).ConfigureAwait(false);
    }

    private Lsn Require(StoredSlot stored) => stored.WhyGone(_volume!) is { } why ? throw new GoneException(why) : stored.Restart;
}
