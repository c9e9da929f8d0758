using Redoubt.Compute.Cache;
using Redoubt.Compute.Shipping;
using Redoubt.Control.Postgres;
using Redoubt.Processes;
using Redoubt.Protocol.Recovery;
using Redoubt.Wal;

namespace Redoubt.Compute.Primary;

/// <summary>
/// Makes storage keep the WAL of every file in the primary's <c>pg_wal</c>. PostgreSQL alone then decides what is needed: by its
/// checkpoints, its slots (saved or not) and <c>wal_keep_size</c>. Reports to PostgreSQL when storage drops such WAL (docs/decisions/0292).
/// </summary>
internal sealed class WalKeeper(RunContext run, PreparedServer server)
{
    /// <summary>A slot that lags by at most this much continues from the local files when storage drops its WAL.</summary>
    private const ulong LocalOnlyBytes = 4 * WalAddress.SegmentSize;

    private static readonly TimeSpan LookEvery = TimeSpan.FromSeconds(1);

    private readonly VolumeWriter _writer = server.Writer;
    private readonly LocalLog _log = server.Start.Pages.Cache.Log;
    private readonly Lsn _firstFile = WalAddress.SegmentStart(server.Start.Log.First);
    private (Lsn From, Lsn File, Lsn Gone, Lsn OfSlots, int Copies) _asked;
    private WalHold? _hold;
    private Lsn _lostBefore;
    private (Lsn Oldest, Lsn OfSlots) _heldWhenLow;
    private int _checkpointsDue;
    private Task _checkpoint = Task.CompletedTask;
    private volatile bool _holdsAll;

    /// <summary>True while storage holds all WAL of the local files, and has the space for it.</summary>
    public bool MayDiscard => _holdsAll && IsCheap;

    public long KeepBytes => (long)((ParameterValue.Mib(run.Settings.InForce.GetValueOrDefault("wal_keep_size", "0")) ?? 0) * (1 << 20));

    private int WriteQuorum => run.Options.Shape.WriteQuorum;

    private bool IsCheap =>
        _writer.Streams.All(group => group.Count(copy => copy is { IsConnected: true, KeepsWal: true, IsLow: false }) >= WriteQuorum);

    private bool IsLow => _writer.Streams.Any(group => group.Any(copy => copy is { IsConnected: true, IsLow: true }));

    private int Connected => _writer.Streams.Sum(group => group.Count(copy => copy.IsConnected));

    /// <summary>Before PostgreSQL starts, creates empty stand-ins for the WAL files of earlier runs that it would still have.</summary>
    public async Task AddEarlierFilesAsync(CancellationToken stop)
    {
        Lsn ofSlots = WalAddress.SegmentStart(server.Start.Log.NeededBySlots is [.., var oldest] ? oldest : _firstFile);
        Lsn from = ofSlots;
        var kept = WalAddress.SegmentStart(new Lsn(_firstFile.Value - Math.Min(_firstFile.Value, (ulong)KeepBytes)));
        kept = Max(kept, new Lsn(VdlRecovery.FirstRecord + WalAddress.SegmentSize));
        if (kept < from && await WalHold.AskAsync(_writer, WriteQuorum, kept, stop).ConfigureAwait(false) is { } hold)
        {
            from = Min(from, Max(kept, WalAddress.SwitchEnd(hold.AnyFrom)));
        }

        for (; from < _firstFile; from += WalAddress.SegmentSize)
        {
            // The slots' oldest file is being fetched.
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
            // Twice, because a checkpoint removes files after its last record.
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

    private async Task LookAsync(CancellationToken stop)
    {
        Lsn oldest = _log.Oldest, gone = _log.Gone, ofSlots = WalAddress.SegmentStart(_log.NeededBySlots(Lsn.Invalid));
        bool hasSlots = Directory.EnumerateDirectories(Path.Combine(run.Options.PgData, KeptFile.Slots)).Any();
        bool isWanted = hasSlots || KeepBytes > 0 || gone > oldest || IsCheap;

        // It is repeated for each new file: a copy may have got a new disk, or given WAL up.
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

        // Only a checkpoint moves the hold. After one that did not, another is of no use until the oldest slot moves or goes.
        if (IsLow && isWanted && oldest + LocalOnlyBytes + (ulong)KeepBytes < currentFile && (oldest, ofSlots) != _heldWhenLow)
        {
            _heldWhenLow = (oldest, ofSlots);
            _checkpointsDue = Math.Max(_checkpointsDue, 1);
        }

        if (_checkpointsDue > 0 && _checkpoint.IsCompleted)
        {
            // A request is dropped before PostgreSQL is ready, and while another one runs.
            _checkpointsDue = _log.NeededBySlots(Lsn.Invalid) < _lostBefore ? _checkpointsDue : _checkpointsDue - 1;
            _checkpoint = run.Checkpoints.RunAsync(stop);
        }
    }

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
            // An abandoned slot would otherwise keep the disk critically low.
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

            // The first invalidates the slots, and the second removes their files.
            _checkpointsDue = 2;
        }
    }
}
