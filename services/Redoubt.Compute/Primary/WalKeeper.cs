using Redoubt.Compute.Cache;
using Redoubt.Compute.Shipping;
using Redoubt.Control.Postgres;
using Redoubt.Processes;
using Redoubt.Protocol.Recovery;
using Redoubt.Wal;

namespace Redoubt.Compute.Primary;

/// <summary>
/// Makes storage keep the WAL of every file in the primary's <c>pg_wal</c>, by asking the copies for a hold from the oldest file on.
/// PostgreSQL alone thus decides what is needed: by its checkpoints, its slots (saved or not) and <c>wal_keep_size</c>. If storage drops
/// held WAL anyway, this class has PostgreSQL invalidate the slots that needed it (docs/decisions/0292).
/// </summary>
internal sealed class WalKeeper(RunContext run, PreparedServer server)
{
    /// <summary>A slot that lags by at most this much continues from the local files when storage drops its WAL.</summary>
    private const ulong LocalOnlyBytes = 4 * WalAddress.SegmentSize;

    private static readonly TimeSpan LookEvery = TimeSpan.FromSeconds(1);

    private readonly VolumeWriter _writer = server.Writer;
    private readonly LocalLog _log = server.Start.Pages.Cache.Log;
    private readonly Lsn _firstFile = WalAddress.SegmentStart(server.Start.Log.First);

    /// <summary>
    /// The last hold request that a quorum answered, and the state in which it was made. From is invalid if it released the hold.
    /// </summary>
    private (Lsn From, Lsn File, Lsn Gone, Lsn OfSlots, int Copies) _asked;

    private WalHold? _hold;

    /// <summary>The LSN before which WAL has been reported as lost.</summary>
    private Lsn _lostBefore;

    /// <summary>The oldest file and the slots' oldest file when a checkpoint was last requested because a copy's disk was low.</summary>
    private (Lsn Oldest, Lsn OfSlots) _heldWhenLow;

    private int _checkpointsDue;
    private Task _checkpoint = Task.CompletedTask;
    private volatile bool _holdsAll;

    /// <summary>True while storage holds all WAL of the local files, and has the space for it.</summary>
    public bool MayDiscard => _holdsAll && IsCheap;

    /// <summary>The value of <c>wal_keep_size</c> in bytes.</summary>
    public long KeepBytes => (long)((ParameterValue.Mib(run.Settings.InForce.GetValueOrDefault("wal_keep_size", "0")) ?? 0) * (1 << 20));

    private int WriteQuorum => run.Options.Shape.WriteQuorum;

    /// <summary>Whether a hold is cheap: a write quorum of every group has a large history window, and enough free space.</summary>
    private bool IsCheap =>
        _writer.Streams.All(group => group.Count(copy => copy is { IsConnected: true, KeepsWal: true, IsLow: false }) >= WriteQuorum);

    /// <summary>Whether any connected copy is low on disk space.</summary>
    private bool IsLow => _writer.Streams.Any(group => group.Any(copy => copy is { IsConnected: true, IsLow: true }));

    private int Connected => _writer.Streams.Sum(group => group.Count(copy => copy.IsConnected));

    /// <summary>Before PostgreSQL starts, creates empty stand-ins for the WAL files of earlier runs that it would still have.</summary>
    public async Task AddEarlierFilesAsync(CancellationToken stop)
    {
        Lsn ofSlots = WalAddress.SegmentStart(server.Start.Log.NeededBySlots is [.., var oldest] ? oldest : _firstFile);
        Lsn from = ofSlots;

        // wal_keep_size reaches back to `kept`, but not into the volume's first file. Only whole files that storage still has count.
        var kept = WalAddress.SegmentStart(new Lsn(_firstFile.Value - Math.Min(_firstFile.Value, (ulong)KeepBytes)));
        kept = Max(kept, new Lsn(VdlRecovery.FirstRecord + WalAddress.SegmentSize));
        if (kept < from && await WalHold.AskAsync(_writer, WriteQuorum, kept, stop).ConfigureAwait(false) is { } hold)
        {
            from = Min(from, Max(kept, WalAddress.SwitchEnd(hold.AnyFrom)));
        }

        for (; from < _firstFile; from += WalAddress.SegmentSize)
        {
            // The slots' oldest file gets no stand-in, because it is being fetched.
            string path = Path.Combine(run.Options.PgData, "pg_wal", WalAddress.SegmentFileName(server.Start.Control.Timeline, from));
            if (from != ofSlots && !File.Exists(path))
            {
                NativeFile.CreateSparse(path, WalAddress.SegmentSize, run.Account);
            }
        }
    }

    /// <summary>Runs until cancelled. It looks at no file while nothing is written.</summary>
    public async Task RunAsync(CancellationToken stop)
    {
        (ulong Vdl, int Copies) seen = default;
        for (int looksDue = 0; ; await Cadence.WaitAsync(LookEvery, stop).ConfigureAwait(false))
        {
            // Each change causes two looks, because a checkpoint removes files after it has written its last record. Looks also continue
            // while a disk is low, a checkpoint is due, or a hold is unconfirmed.
            var now = (_writer.Vdl, Connected);
            looksDue = now != seen || IsLow || _checkpointsDue > 0 || (_asked.From.IsValid && _hold is null) ? 2 : looksDue;
            seen = now;
            try
            {
                if (looksDue > 0)
                {
                    looksDue--;
                    await LookAsync(stop).ConfigureAwait(false);
                }
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException)
            {
                run.Logger.Warn($"the WAL that storage must keep is not known: {e.Message}");
            }
        }
    }

    private static Lsn Min(Lsn a, Lsn b) => a < b ? a : b;

    private static Lsn Max(Lsn a, Lsn b) => a > b ? a : b;

    /// <summary>Renews or releases the hold as the files require, and requests a checkpoint if one is due.</summary>
    private async Task LookAsync(CancellationToken stop)
    {
        Lsn oldest = _log.Oldest, gone = _log.Gone, ofSlots = WalAddress.SegmentStart(_log.NeededBySlots(Lsn.Invalid));
        bool hasSlots = Directory.EnumerateDirectories(Path.Combine(run.Options.PgData, KeptFile.Slots)).Any();

        // A hold is needed for slots, for wal_keep_size, and for WAL whose local bytes are gone. If it is cheap, it is taken anyway, so
        // that local files can be discarded.
        bool isWanted = hasSlots || KeepBytes > 0 || gone > oldest || IsCheap;

        // The request is repeated for each new file, because a copy may have got a new disk, or dropped WAL.
        Lsn currentFile = WalAddress.SegmentStart(new Lsn(_writer.Vdl));
        var request = (From: isWanted ? oldest : Lsn.Invalid, currentFile, gone, ofSlots, Connected);
        if ((isWanted || _asked.From.IsValid) && (request != _asked || _hold is not { IsOfAll: true } || IsLow))
        {
            if (!isWanted)
            {
                Publish(null, oldest);
            }

            var hold = await WalHold.AskAsync(_writer, WriteQuorum, request.From, stop).ConfigureAwait(false);
            if (hold is not null && isWanted && hasSlots)
            {
                ReportLoss(hold, oldest, currentFile);
            }

            Publish(isWanted ? hold : null, oldest);
            if (hold is not null)
            {
                _asked = request;
                _hold = isWanted ? hold : null;
            }
        }

        // A low disk needs the hold to move, which only a checkpoint achieves. If one has not helped, another is useless until the oldest
        // slot advances or is dropped.
        if (IsLow && isWanted && oldest + LocalOnlyBytes + (ulong)KeepBytes < currentFile && (oldest, ofSlots) != _heldWhenLow)
        {
            _heldWhenLow = (oldest, ofSlots);
            _checkpointsDue = Math.Max(_checkpointsDue, 1);
        }

        if (_checkpointsDue > 0 && _checkpoint.IsCompleted)
        {
            // A checkpoint request is ignored before PostgreSQL is ready, and while another one runs. So the count goes down only once no
            // slot needs lost WAL any more.
            _checkpointsDue = _log.NeededBySlots(Lsn.Invalid) < _lostBefore ? _checkpointsDue : _checkpointsDue - 1;
            _checkpoint = run.Checkpoints.RunAsync(stop);
        }
    }

    /// <summary>Tells the local log from which LSN on storage holds its WAL. <c>ulong.MaxValue</c> means that nothing is held.</summary>
    private void Publish(WalHold? hold, Lsn oldest)
    {
        _log.HeldFrom = hold is null ? new Lsn(ulong.MaxValue) : Max(WalAddress.SwitchEnd(hold.QuorumFrom), oldest);
        _holdsAll = hold is not null && hold.QuorumFrom <= Max(Max(oldest, server.Start.Log.First), _log.Gone);
    }

    /// <summary>Makes PostgreSQL invalidate the slots whose WAL storage has dropped, or that is neither in storage nor local.</summary>
    private void ReportLoss(WalHold hold, Lsn oldest, Lsn currentFile)
    {
        Lsn local = Max(_log.Gone, _firstFile);
        if (_hold is not null && hold.AnyFrom > Max(_hold.AnyFrom, _asked.From))
        {
            // Storage has dropped WAL that it was holding. Only slots within the last few local files survive, because an abandoned slot
            // would otherwise keep the disk critically low.
            local = Max(local, new Lsn(currentFile.Value - Math.Min(currentFile.Value, LocalOnlyBytes)));
        }
        else if (!hold.IsOfAll || _log.NeededBySlots(Lsn.Invalid) >= Min(hold.AnyFrom, local))
        {
            return;
        }

        Lsn lost = Min(WalAddress.SwitchEnd(Min(hold.AnyFrom, local)), currentFile);
        if (lost > Max(oldest, _lostBefore))
        {
            run.Logger.Warn($"storage no longer has the WAL before {lost}; replication slots that need it are lost");
            _lostBefore = lost;
            server.Commits.Page.SetLostBefore(lost);

            // The first checkpoint invalidates the slots, and the second removes their WAL files.
            _checkpointsDue = 2;
        }
    }
}
