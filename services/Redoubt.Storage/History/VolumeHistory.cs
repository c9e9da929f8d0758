using Redoubt.Protocol;
using Redoubt.Protocol.V1;
using Redoubt.Storage.Chain;
using Redoubt.Storage.Disks;
using Redoubt.Storage.Segments;
using Redoubt.Storage.Snapshots;
using Redoubt.Wal;

namespace Redoubt.Storage.History;

/// <summary>What this copy tells of a volume's past (docs/internals/history-log.md).</summary>
internal sealed class VolumeHistory
{
    public static readonly TimeSpan SummarizeEvery = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan CatchUpTimeout = TimeSpan.FromSeconds(1), CatchUpPoll = TimeSpan.FromMilliseconds(5);
    private readonly IReadOnlyList<GroupParts> _groups;
    private readonly SegmentContext _context;
    private readonly SnapshotMaker _snapshots;
    private readonly DurableWal _wal;
    private readonly Summaries _summaries;
    private readonly StoreReads _stores;

    public VolumeHistory(IReadOnlyList<GroupParts> groups, SnapshotMaker snapshots)
    {
        (_groups, _context, _snapshots) = (groups, groups[0].Context, snapshots);
        (_wal, _stores) = (new DurableWal(groups), new StoreReads(groups));
        _summaries = new Summaries(_wal, new SummaryFiles(_context.Disk, Path.Combine(_context.Folder, "summaries")));
    }

    /// <summary>False for a branch, and without a window. Less WAL is kept then, and a query makes the summaries that it needs.</summary>
    public bool SummarizesAhead => _context is { Seat: null, Window: not null };

    private ulong Oldest => Math.Max(_wal.Start, _groups.Max(g => g.Ledger.Positions().Horizon));

    /// <summary>Summarizes the WAL that has been applied since the last call. It blocks.</summary>
    public void Summarize(CancellationToken cancellation)
    {
        if (!_context.Budget.IsResting && _context.Space.Room.State < DiskState.Tight)
        {
            Safely(() => _summaries.Extend(_wal.Applied, cancellation));
        }
    }

    /// <summary>Removes the summaries whose WAL is gone. A failure is logged.</summary>
    public void TrimSafely() => Safely(_summaries.Trim);

    public async Task<HistoryReach> ReachAsync(CancellationToken cancellation)
    {
        ulong end = await EndAsync(0, cancellation).ConfigureAwait(false);
        ulong oldest = Math.Min(Math.Max(Oldest, SegmentCore.FirstRecordLsn), end);
        var (chain, lostUntil) = _summaries.Query(
            end, all => (all, new TransactionQueries(_summaries, all, cancellation).TimeAt(oldest)), cancellation);
        var reach = new HistoryReach { Oldest = oldest, End = end, PgVersion = (uint)_wal.Version };
        if (lostUntil is { } time)
        {
            reach.LostUntil = time;
        }

        foreach (var (database, last) in chain.SelectMany(summary => summary.LastCommits).Where(commit => commit.Value > reach.Oldest))
        {
            reach.LastCommits[database] = Math.Min(last, end);
        }

        return reach;
    }

    public async Task<ListTransactionsReply> ListAsync(ListTransactionsRequest request, CancellationToken cancellation)
    {
        ulong end = await EndAsync(request.UpTo, cancellation).ConfigureAwait(false);

        // A list ends where the WAL does by now, but no undo may be missed.
        return Ask(request.Undoes == 0 ? ulong.MaxValue : request.After, end, queries => queries.List(request, end), cancellation);
    }

    public async Task<CatalogChangesReply> CatalogChangesAsync(CatalogChangesRequest request, CancellationToken cancellation)
    {
        ulong end = await EndAsync(request.UpTo, cancellation).ConfigureAwait(false);
        return Ask(ulong.MaxValue, end, queries => queries.CatalogChanges(request, end), cancellation);
    }

    public async Task<FindTransactionReply> FindAsync(ulong xid, CancellationToken cancellation)
    {
        var now = (await NowAsync(cancellation).ConfigureAwait(false))[0];
        ulong nextXid = ControlState.Decode(now.Control.Span).NextFullXid, start = _wal.Start;

        // Behind a snapshot or a branch, the WAL makes the states that the horizon has passed.
        ulong oldest = _groups[0].Ledger.Pins.All.Where(pin => pin.IsInForce() && pin.At >= start)
            .Select(pin => pin.At).Append(Oldest).Min();
        return Ask(ulong.MaxValue, now.At, queries => queries.Find(xid, nextXid, oldest), cancellation);
    }

    public async Task<FindTimeReply> FindTimeAsync(FindTimeRequest request, CancellationToken cancellation)
    {
        ulong end = _context.Window is not null
            ? await EndAsync(request.UpTo, cancellation).ConfigureAwait(false)
            : throw new SegmentNotReadyException(NotReadyReason.NotApplied, "there are no summaries without a history window");
        return Ask(request.After, end, queries => queries.FindTime(request.Time, request.After, end), cancellation);
    }

    public async Task<ChangedBlocksReply> ChangedBlocksAsync(ChangedBlocksRequest request, CancellationToken cancellation)
    {
        ulong end = await EndAsync(request.UpTo, cancellation).ConfigureAwait(false);
        return _summaries.Query(
            end, chain => new WalBlocks(_wal, _summaries, cancellation).Find(chain, request.After, end, request.CommitsOnly), cancellation);
    }

    public async Task<ChangedBlocksReply> BranchBlocksAsync(Partitions wanted, CancellationToken cancellation) => _context.Seat is null
        ? throw new ArgumentException($"volume {_context.Options.Volume} is no branch")
        : await _stores.OwnBlocksAsync(await NowAsync(cancellation).ConfigureAwait(false), wanted, cancellation).ConfigureAwait(false);

    public async Task<ReadPastReply> ReadAsync(ReadPastRequest request, CancellationToken cancellation) =>
        await EndAsync(request.Lsn, cancellation).ConfigureAwait(false) == request.Lsn
            ? await _stores.ReadAsync(request, cancellation).ConfigureAwait(false)
            : throw new ArgumentException($"there is no {new Lsn(request.Lsn)} yet");

    /// <exception cref="HorizonException">The kept WAL begins above <paramref name="after"/>.</exception>
    private T Ask<T>(ulong after, ulong upTo, Func<TransactionQueries, T> query, CancellationToken cancellation) => _summaries.Query(
        upTo,
        chain => (chain.Count > 0 ? chain[0].From : _wal.Start) is var start && start > after
            ? throw new HorizonException($"{_context.Options.Name} keeps the WAL from {new Lsn(start)} on, not from {new Lsn(after)}")
            : query(new TransactionQueries(_summaries, chain, cancellation)),
        cancellation);

    /// <summary>The end of a range, which is then durable here. 0 stands for all that was acknowledged, and so does a higher LSN.</summary>
    private async Task<ulong> EndAsync(ulong upTo, CancellationToken cancellation)
    {
        if (upTo != 0 && _groups.All(g => g.Ledger is { Members.HasJoined: true, Members.IsAbandoned: false })
            && (upTo <= _wal.Applied || upTo <= _wal.End))
        {
            return upTo;
        }

        ulong now = (await NowAsync(cancellation).ConfigureAwait(false))[0].At;
        return upTo == 0 ? now : Math.Min(upTo, now);
    }

    /// <summary>Asks a quorum where the acknowledged WAL ends, and waits until this copy has it. That needs no writer.</summary>
    /// <exception cref="SegmentNotReadyException">This copy lags.</exception>
    /// <exception cref="SnapshotException">Too few copies answer.</exception>
    private async Task<Pin[]> NowAsync(CancellationToken cancellation)
    {
        if (_groups.Any(g => g.Ledger.Members.IsAbandoned))
        {
            throw new SegmentNotReadyException(NotReadyReason.Joining, $"{_context.Options.Name} may have the WAL of another history");
        }

        var time = _context.Time;
        var (epoch, pins) = await _snapshots.PinsOfNowAsync(time.GetTimestamp(), new Pin(), cancellation).ConfigureAwait(false);
        foreach (var (context, ledger, _) in _groups.Where(g => g.Ledger.Positions().Vdl < pins[0].At))
        {
            ledger.Appends.HearDurable(epoch, new GroupPosition(pins[0].At, pins[context.Group].GroupEnd));
        }

        for (long begun = time.GetTimestamp(); _wal.End < pins[0].At;)
        {
            await (time.GetElapsedTime(begun) < CatchUpTimeout
                ? Pause.ForAsync(CatchUpPoll, time, cancellation)
                : throw new SegmentNotReadyException(NotReadyReason.Incomplete, $"it lacks the WAL up to {new Lsn(pins[0].At)}"))
                .ConfigureAwait(false);
        }

        // The first summary needs the counters at its beginning.
        await _groups[0].Reads.AwaitAppliedAsync(pins[0].GroupEnd, cancellation).ConfigureAwait(false);
        return pins;
    }

    private void Safely(Action work)
    {
        try
        {
            work();
        }
        catch (Exception e) when (e is SegmentNotReadyException or HorizonException or SummaryLostException or OperationCanceledException)
        {
            // The next turn begins where the WAL does then.
        }
        catch (Exception e)
        {
            _context.BackgroundFailed($"the summaries of the WAL: {e.Message}");
        }
    }
}
