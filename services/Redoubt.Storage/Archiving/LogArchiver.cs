using Redoubt.Archive;
using Redoubt.Archive.Stores;
using Redoubt.Protocol;
using Redoubt.Storage.Chain;
using Redoubt.Storage.Peers;
using Redoubt.Storage.Segments;
using Redoubt.Wal;

namespace Redoubt.Storage.Archiving;

/// <summary>
/// Writes a group's log to the archive as it becomes durable. One copy does it, the first in an order that begins elsewhere for each group; the next one does when none
/// before it answers that it can. Two that do it at once harm nothing: both write the same log (docs/decisions/0044).
/// </summary>
internal sealed class LogArchiver(SegmentContext context, SegmentLedger ledger, PeerSet peers, VolumeArchive archive, ArchiveOptions options)
{
    private const int TurnsToWaitForLog = 10;
    private static readonly TimeSpan Trust = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan OthersFirst = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan MostPause = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan LastWords = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan SilencePatience = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan PositionEvery = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan WriterWhileIdle = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan OthersWhileIdle = TimeSpan.FromMinutes(1);
    private readonly LogCutter _cutter = new(context, ledger);
    private readonly Queue<(ulong End, long Seen)> _durable = [];
    private readonly long _began = context.Time.GetTimestamp();
    private LogObject _last;
    private long _worked = context.Time.GetTimestamp();
    private long _put;
    private bool _lacksLog;
    private long _lackedAt;
    private long _bytes;
    private long _waitsSince;
    private int _term;
    private volatile bool _isInDoubt;
    private volatile bool _isResting;
    private volatile Audited? _audited;

    /// <summary>Proves that the archive is this copy's own.</summary>
    public ArchiveOwnership Ownership { get; } = new(context, ledger, peers, archive);

    /// <summary>Changes when this copy goes on somewhere else than after its own last piece: an earlier audit holds no longer.</summary>
    public int Term => Volatile.Read(ref _term);

    /// <summary>How it is.</summary>
    public ArchiveState State { get; private set; } = ArchiveState.Unknown;

    /// <summary>True when the copies that come after this one can leave the archive to it.</summary>
    public bool Works => (_isResting || context.Time.GetElapsedTime(Volatile.Read(ref _worked)) < Trust)
        && !Volatile.Read(ref _lacksLog) && !_isInDoubt && ledger.Members.Counts;

    /// <inheritdoc cref="LogCutter.LastRedo"/>
    public ulong LastRedo => _cutter.LastRedo;

    /// <summary>Log before here was lost, or never archived: of a base below nothing later can be made. 0: the log goes on behind the newest base.</summary>
    public ulong BrokenAt { get; private set; }

    /// <summary>Only from here on the archive has all log.</summary>
    public void BeginsAt(ulong from) => BrokenAt = Math.Max(BrokenAt, from);

    /// <summary>There is a new base.</summary>
    /// <param name="groupEnd">Where the group's log goes on behind it.</param>
    public void HasBase(ulong groupEnd) => BrokenAt = groupEnd >= BrokenAt ? 0 : BrokenAt;

    /// <summary>Takes the result of an audit that began in a <see cref="Term"/>.</summary>
    public void Report(int term, ArchiveHealth health) => _audited = new Audited(term, health);

    /// <summary>Nothing more is written until <see cref="Ownership"/> is proved again.</summary>
    public void Doubt() => _isInDoubt = true;

    /// <summary>Reads this writer's claim. If it is lost, the proof is made again.</summary>
    public async Task<bool> HasClaimAsync(CancellationToken cancellation)
    {
        if (await Ownership.Claim.IsLostAsync(cancellation).ConfigureAwait(false))
        {
            Doubt();
        }

        return !_isInDoubt;
    }

    /// <summary>Comes before a base backup or an audit builds on what the store has.</summary>
    /// <exception cref="ArchiveException">The proof holds no longer, and is made again.</exception>
    public async Task RequireClaimAsync(CancellationToken cancellation)
    {
        if (_isInDoubt || !await Ownership.Claim.HoldsAsync(cancellation).ConfigureAwait(false))
        {
            Doubt();
            context.Budget.Wake();
            throw new ArchiveException("the archive has lost this writer's claim or has a newer one, and is verified again");
        }
    }

    /// <summary>Counts what was stored beside the log.</summary>
    public void Stored(long bytes)
    {
        Interlocked.Add(ref _bytes, bytes);
        context.Metrics.Archived(bytes);
    }

    /// <summary>Goes on until cancelled.</summary>
    public async Task RunAsync(CancellationToken cancellation)
    {
        var pause = options.Every;
        while (!cancellation.IsCancellationRequested)
        {
            await PauseAsync(pause, cancellation).ConfigureAwait(false);
            if (cancellation.IsCancellationRequested)
            {
                break;
            }

            try
            {
                await TurnAsync(cancellation).ConfigureAwait(false);
                pause = options.Every;
                Tell(null);
            }
            catch (OperationCanceledException) when (cancellation.IsCancellationRequested)
            {
                break;
            }
            catch (Exception e)
            {
                // The store is away, or refuses: log stays on the copies meanwhile, as far as there is room for it.
                pause = TimeSpan.FromTicks(Math.Min(2 * pause.Ticks, MostPause.Ticks));
                bool isMismatch = e is ArchiveException { IsMismatch: true };
                if (isMismatch)
                {
                    Doubt();
                    ledger.Archive.ForgetArchived();
                }

                Tell(e is ObjectStoreException or ArchiveException ? e.Message : e.ToString(), isMismatch);
            }
        }

        await FinishAsync().ConfigureAwait(false);
    }

    /// <summary>An idle process that has nothing to archive pauses for longer than the others would trust it otherwise.</summary>
    private async Task PauseAsync(TimeSpan usual, CancellationToken cancellation)
    {
        _isResting = context.Budget.IsQuiet && Works && State.Problem is null && ledger.Archive.Archived >= ledger.Chain.Durable().GroupEnd;
        var whileIdle = !_isResting ? usual : State.IsWriter ? WriterWhileIdle : OthersWhileIdle;
        await context.Budget.PauseAsync(usual, whileIdle, cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (_isResting)
        {
            Volatile.Write(ref _worked, context.Time.GetTimestamp());
            _isResting = false;
        }
    }

    /// <summary>The process stops: what was committed until then is archived too, if that is soon done. Otherwise it is when the volume runs again.</summary>
    private async Task FinishAsync()
    {
        using var soon = new CancellationTokenSource(LastWords, context.Time);
        try
        {
            while (State.IsWriter && !_isInDoubt && await PutNextAsync(soon.Token).ConfigureAwait(false))
            {
                // On to the next piece.
            }
        }
        catch (Exception e) when (e is ObjectStoreException or OperationCanceledException or IOException)
        {
            context.Logger.ArchiveFailing(context.Group, $"stopped with WAL up to {new Lsn(_last.To)} in the archive: {e.Message}");
        }
    }

    private async Task TurnAsync(CancellationToken cancellation)
    {
        Look();
        if (await IsAnothersAsync(cancellation).ConfigureAwait(false))
        {
            State = State with { IsWriter = false };
            Volatile.Write(ref _worked, context.Time.GetTimestamp());
            return;
        }

        var durable = ledger.Chain.Durable();
        if (durable.At < SegmentCore.FirstRecordLsn)
        {
            return;
        }

        // Where others could not leave it to this copy, one of them may have gone on.
        if (!State.IsWriter || !Works)
        {
            State = State with { IsWriter = false };
            if (!ledger.Members.Counts)
            {
                return;
            }

            if (await FindLastAsync(durable, cancellation).ConfigureAwait(false) is not { } last)
            {
                return;
            }

            _isInDoubt = false;
            if (last.To != _last.To)
            {
                Interlocked.Increment(ref _term);
            }

            _last = last;
            ledger.Archive.HearArchived(_last.To);

            // An audit may begin at once. Without the new end it would miss a gap, and call the archive restorable.
            Look();
            State = State with { IsWriter = true };
            context.Budget.Wake();
        }

        while (await PutNextAsync(cancellation).ConfigureAwait(false))
        {
            Volatile.Write(ref _worked, context.Time.GetTimestamp());
        }

        Volatile.Write(ref _worked, context.Time.GetTimestamp());
    }

    /// <summary>True when a copy that comes before this one does it.</summary>
    private async Task<bool> IsAnothersAsync(CancellationToken cancellation)
    {
        int copies = context.Options.Shape.Copies;
        int Rank(int index) => (index + copies - (context.Group % copies)) % copies;
        int mine = Rank(context.Options.Index);
        if (mine > 0 && context.Time.GetElapsedTime(_began) < OthersFirst)
        {
            return true;
        }

        foreach (var peer in peers.All.Where(p => Rank(p.Index) < mine).OrderBy(p => Rank(p.Index)))
        {
            if (await peers.StateAsync(peer, context.Group, cancellation).ConfigureAwait(false) is { Archives: true } state)
            {
                HistoryToken.Learn(ledger, state);
                ledger.Archive.HearArchived(state.Archived);
                return true;
            }
        }

        return false;
    }

    /// <summary>Where the archive ends, or begins. Where its end is before the log that this copy has, another one may have what is between.</summary>
    /// <returns>Null: another one has it, and goes on, because this one says that it does not work.</returns>
    private async Task<LogObject?> FindLastAsync(GroupPosition durable, CancellationToken cancellation)
    {
        ulong begins = ledger.Chain.LogStart;
        var last = await EndAsync(begins, cancellation).ConfigureAwait(false) ?? await EndAsync(_last.To, cancellation).ConfigureAwait(false);
        if (!await Ownership.ProveAsync(last?.To, cancellation).ConfigureAwait(false))
        {
            await WaitForLogAsync(Ownership.Awaited.Group, Ownership.Awaited.End, cancellation).ConfigureAwait(false);
            return null;
        }

        _waitsSince = 0;
        if (last is { } before && before.To < begins)
        {
            if (await MayAnotherHaveAsync(before.To, cancellation).ConfigureAwait(false))
            {
                Volatile.Write(ref _lacksLog, true);
                return null;
            }

            BrokenAt = begins;
            context.Logger.ArchiveBroken(context.Group, new Lsn(before.To), new Lsn(begins));
            last = before with { From = begins, To = begins, At = begins, Time = Now() };
        }

        _lackedAt = 0;
        Volatile.Write(ref _lacksLog, false);
        if (last is { } found)
        {
            context.Logger.ArchiveTaken(context.Group, new Lsn(found.To));
            return found;
        }

        BrokenAt = durable.GroupEnd;
        Interlocked.Increment(ref _term);
        context.Logger.ArchiveBegun(context.Group, new Lsn(durable.GroupEnd));
        return new LogObject(context.Group, durable.GroupEnd, durable.GroupEnd, 0, Now());
    }

    /// <summary>The archive has log that this copy lacks: the others go on. When none of them has it either, that is said.</summary>
    private async Task WaitForLogAsync(int group, ulong end, CancellationToken cancellation)
    {
        Volatile.Write(ref _lacksLog, true);
        var others = await peers.StatesAsync(group, cancellation).ConfigureAwait(false);
        _waitsSince = _waitsSince == 0 || others.Exists(o => o.State.Scl >= end) ? context.Time.GetTimestamp() : _waitsSince;
        if (context.Time.GetElapsedTime(_waitsSince) > options.Every * TurnsToWaitForLog)
        {
            throw new ArchiveException(
                $"the archive has WAL up to {new Lsn(end)}, which no reachable copy has; if the volume's disks were rolled back, archive to another URL");
        }
    }

    /// <summary>The last piece, if it ends at or after a position.</summary>
    private async Task<LogObject?> EndAsync(ulong from, CancellationToken cancellation)
    {
        LogObject? last = null;
        await foreach (var piece in archive.LogAsync(context.Group, from, cancellation).ConfigureAwait(false))
        {
            last = piece with { Time = Math.Max(piece.Time, last?.Time ?? 0) };
        }

        return last;
    }

    /// <summary>True when another copy has the log that goes on behind a position; also, for a while, when one that does not answer may have it.</summary>
    private async Task<bool> MayAnotherHaveAsync(ulong end, CancellationToken cancellation)
    {
        _lackedAt = _lackedAt == 0 ? context.Time.GetTimestamp() : _lackedAt;
        var others = await peers.StatesAsync(context.Group, cancellation).ConfigureAwait(false);
        return others.Exists(o => o.State is { Joined: true } state && state.LogStart <= end && state.Scl > end)
            || (others.Count < peers.All.Count && context.Time.GetElapsedTime(_lackedAt) < SilencePatience);
    }

    private async Task<bool> PutNextAsync(CancellationToken cancellation)
    {
        var durable = ledger.Chain.Durable();
        if (ledger.Chain.LogStart > _last.To)
        {
            // This copy has removed what comes next, or was made anew of another one's pages.
            State = State with { IsWriter = false };
            return false;
        }

        bool isPosition = durable.GroupEnd == _last.To;
        bool isDue = isPosition ? durable.At > _last.At && context.Time.GetElapsedTime(_put) >= PositionEvery : durable.GroupEnd > _last.To;
        if (!await Ownership.Claim.TryKeepAsync(_last, isDue, cancellation).ConfigureAwait(false))
        {
            Doubt();
            State = State with { IsWriter = false };
            return false;
        }

        if (!isDue || _cutter.Next(_last, durable) is not var (piece, frames))
        {
            return false;
        }

        Stored(await archive.PutLogAsync(piece, frames, cancellation).ConfigureAwait(false));
        context.Budget.Wake();
        _last = piece;
        _put = context.Time.GetTimestamp();
        ledger.Archive.HearArchived(piece.To);
        Look();
        return piece.To < durable.GroupEnd;
    }

    /// <summary>When the newest transaction ended in log that this archive does not have: not later.</summary>
    private long Now() => context.Group == 0 ? TransactionTime.Of(context.Time.GetUtcNow()) : 0;

    /// <summary>Since when there is durable log that is not archived.</summary>
    private void Look()
    {
        long now = context.Time.GetTimestamp();
        ulong durable = ledger.State().GroupVdl, archived = ledger.Archive.Archived;
        if (durable > archived && (_durable.Count == 0 || durable > _durable.Last().End))
        {
            _durable.Enqueue((durable, now));
        }

        while (_durable.TryPeek(out var first) && first.End <= archived)
        {
            _durable.Dequeue();
        }

        long lag = _durable.TryPeek(out var oldest) ? (long)context.Time.GetElapsedTime(oldest.Seen, now).TotalMilliseconds : 0;
        var health = State.IsWriter && _audited is { } audited && audited.Term == Term ? audited.Health : null;
        if (health is { Window: { IsOpen: true } window })
        {
            health = health with { Window = window with { To = Math.Max(window.To, _last.At), ToTime = Math.Max(window.ToTime, _last.Time) } };
        }

        State = State with
        {
            End = archived,
            At = _last.At,
            Time = _last.Time,
            TimedEnd = _last.To,
            LagMs = lag,
            Bytes = Volatile.Read(ref _bytes),
            Health = health,
        };
        context.Metrics.Restorable(health?.IsRestorable == true, health?.Window, health?.IsConfirmed == true);
        context.Metrics.Archive(archived, State.Time, lag, State.IsWriter);
    }

    private void Tell(string? problem, bool isMismatch = false)
    {
        if (problem is not null && problem != State.Problem)
        {
            context.Logger.ArchiveFailing(context.Group, problem);
        }
        else if (problem is null && State.Problem is not null)
        {
            context.Logger.ArchiveWorking(context.Group);
        }

        Look();
        State = State with { Problem = problem, IsMismatch = isMismatch };
    }

    private sealed record Audited(int Term, ArchiveHealth Health);
}
