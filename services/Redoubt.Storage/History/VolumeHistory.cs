using Redoubt.Archive;
using Redoubt.Protocol;
using Redoubt.Protocol.V1;
using Redoubt.Storage.Chain;
using Redoubt.Storage.Disks;
using Redoubt.Storage.Segments;
using Redoubt.Storage.Snapshots;
using Redoubt.Wal;

namespace Redoubt.Storage.History;

/// <summary>Answers history queries on this copy of a volume (docs/internals/history-log.md).</summary>
internal sealed class VolumeHistory
{
    public static readonly TimeSpan SummarizeEvery = TimeSpan.FromSeconds(1);

    /// <summary>
    /// The most archived WAL that a search for changed blocks downloads. Beyond that, comparing whole tables is assumed to be cheaper.
    /// </summary>
    private const ulong MostArchivedBytes = 4UL << 30;

    /// <summary>How long <see cref="ReachAsync"/> waits for an archive that hangs, or whose summaries are still being made.</summary>
    private static readonly TimeSpan ReachTimeout = TimeSpan.FromSeconds(15);

    private static readonly TimeSpan CatchUpTimeout = TimeSpan.FromSeconds(1), CatchUpPoll = TimeSpan.FromMilliseconds(5);
    private readonly IReadOnlyList<GroupParts> _groups;
    private readonly SegmentContext _context;
    private readonly SnapshotMaker _snapshots;
    private readonly DurableWal _wal;
    private readonly Summaries _summaries;
    private readonly StoreReads _stores;
    private readonly ArchivedHistory? _archived;

    public VolumeHistory(IReadOnlyList<GroupParts> groups, SnapshotMaker snapshots, VolumeArchive? archive)
    {
        _archived = archive is null ? null : new ArchivedHistory(groups, archive);
        _groups = groups;
        _context = groups[0].Context;
        _snapshots = snapshots;
        _wal = new DurableWal(groups);
        _stores = new StoreReads(groups);
        _summaries = new Summaries(_wal, new SummaryFiles(_context.Disk, Path.Combine(_context.Folder, "summaries")));
    }

    /// <summary>
    /// True for a root with a history window, which makes its summaries in the background. Other volumes keep less WAL, and a query makes
    /// the summaries that it needs.
    /// </summary>
    public bool SummarizesAhead => _context is { Seat: null, Window: not null };

    /// <summary>The oldest LSN for which this copy has both the WAL and the page versions.</summary>
    private ulong Oldest => Math.Max(_wal.Start, _groups.Max(g => g.Ledger.Positions().Horizon));

    /// <summary>Summarizes the WAL that has been applied since the last call. It blocks.</summary>
    public void Summarize(CancellationToken cancellation)
    {
        if (!_context.Budget.IsResting && _context.Space.Room.State < DiskState.Tight)
        {
            Safely(() => _summaries.Extend(_wal.Applied, cancellation));
        }
    }

    /// <summary>Stores the summaries of the archived WAL, if this copy writes the archive. It blocks.</summary>
    public void ArchiveSummaries(bool isWriter, CancellationToken cancellation)
    {
        if (isWriter && !_context.Budget.IsResting)
        {
            Safely(() => _archived?.Store(_wal.Applied, cancellation));
        }
    }

    /// <summary>Removes the summaries whose WAL is gone. A failure is logged.</summary>
    public void TrimSafely() => Safely(_summaries.Trim);

    /// <summary>Reports how far back the history reaches on this copy, or with the archive if that reaches further.</summary>
    public async Task<HistoryReach> ReachAsync(bool withArchive, CancellationToken cancellation)
    {
        ulong end = await EndAsync(0, cancellation).ConfigureAwait(false);
        ulong oldest = Math.Min(Math.Max(Oldest, SegmentCore.FirstRecordLsn), end);
        var reach = _summaries.Query(
            end, all => ReachOf(all, oldest, end, new TransactionQueries(_summaries, all, cancellation).TimeAt(oldest)), cancellation);
        if (!withArchive || !reach.HasArchive)
        {
            return reach;
        }

        using var timeout = cancellation.WithTimeout(ReachTimeout);
        try
        {
            return await _archived!.QueryAsync(end, chain =>
            {
                var further = chain.Start.At < oldest ? ReachOf(chain.Heads, chain.Start.At, end, chain.Start.Time) : reach;
                further.IsArchived = chain.Start.At < oldest;
                further.ArchiveProblem = chain.Start.Gap ?? "";
                return further;
            }, timeout.Token).ConfigureAwait(false);
        }
        catch (Exception e) when (e is ArchiveUnreadableException or OperationCanceledException && !cancellation.IsCancellationRequested)
        {
            reach.ArchiveProblem = timeout.IsCancellationRequested ? "the archive is slow, or is still being summarized" : e.Message;
            return reach;
        }
    }

    public async Task<ListTransactionsReply> ListAsync(ListTransactionsRequest request, CancellationToken cancellation)
    {
        ulong end = await EndAsync(request.UpTo, cancellation).ConfigureAwait(false);
        bool isStrict = request.WithArchive || request.Undoes != 0;
        try
        {
            if (_archived is not null && (request.WithArchive || (request.After != 0 && request.After < _wal.Start)))
            {
                return await AskArchiveAsync(request.After, end, queries => queries.List(request, end), cancellation).ConfigureAwait(false);
            }
        }
        catch (Exception e) when (e is ArchiveUnreadableException or HorizonException && !isStrict)
        {
            // The request does not need the archive, so it is answered from the WAL that this copy keeps.
        }

        // An ordinary list may begin wherever the kept WAL does. A strict one, such as a search for undos, fails if WAL is missing.
        return Ask(isStrict ? request.After : ulong.MaxValue, end, queries => queries.List(request, end), cancellation);
    }

    public async Task<CatalogChangesReply> CatalogChangesAsync(CatalogChangesRequest request, CancellationToken cancellation)
    {
        ulong end = await EndAsync(request.UpTo, cancellation).ConfigureAwait(false);
        return request.WithArchive
            ? await AskArchiveAsync(request.After, end, queries => queries.CatalogChanges(request, end), cancellation).ConfigureAwait(false)
            : Ask(ulong.MaxValue, end, queries => queries.CatalogChanges(request, end), cancellation);
    }

    public async Task<FindTransactionReply> FindAsync(FindTransactionRequest request, CancellationToken cancellation)
    {
        var now = (await NowAsync(cancellation).ConfigureAwait(false))[0];
        ulong xid = request.Xid, nextXid = ControlState.Decode(now.Control.Span).NextFullXid, start = _wal.Start;

        // States before the horizon can still be made from a snapshot or a branch, by applying the kept WAL after it.
        ulong oldest = _groups[0].Ledger.Pins.All.Where(pin => pin.IsInForce() && !pin.IsOverArchive() && pin.At >= start)
            .Select(pin => pin.At).Append(Oldest).Min();
        var found = Ask(ulong.MaxValue, now.At, queries => queries.Find(xid, nextXid, oldest), cancellation);
        bool isTooOld = found.Fate == TransactionFate.TooOld;

        // The archive is asked only if the request reaches back that far, and the local answer is "too old" or partial.
        if (_archived is null || !request.HasAfter || request.After >= oldest || !(isTooOld || found.Transaction is { Partial: true }))
        {
            return found;
        }

        try
        {
            var archived = await _archived.QueryAsync(now.At, chain => chain.Queries.Find(xid, nextXid, chain.Start.At), cancellation)
                .ConfigureAwait(false);
            return archived.Fate == TransactionFate.TooOld ? found : archived;
        }
        catch (ArchiveUnreadableException) when (!isTooOld)
        {
            return found;
        }
    }

    public async Task<FindTimeReply> FindTimeAsync(FindTimeRequest request, CancellationToken cancellation)
    {
        if (_context.Window is null)
        {
            throw new SegmentNotReadyException(NotReadyReason.NotApplied, "there are no summaries without a history window");
        }

        ulong end = await EndAsync(request.UpTo, cancellation).ConfigureAwait(false);
        return Ask(request.After, end, queries => queries.FindTime(request.Time, request.After, end), cancellation);
    }

    public async Task<ChangedBlocksReply> ChangedBlocksAsync(ChangedBlocksRequest request, CancellationToken cancellation)
    {
        ulong end = await EndAsync(request.UpTo, cancellation).ConfigureAwait(false);

        // The archive is needed if the range, or a transaction that commits in it, begins before the kept WAL. It is used only if at most
        // MostArchivedBytes of the range lie there.
        if (_archived is not null && request.After < end && request.After + MostArchivedBytes > Math.Min(end, _wal.Start)
            && (request.After < _wal.Start || Ask(ulong.MaxValue, end, q => q.BeginsBefore(_wal.Start, request.After, end), cancellation)))
        {
            try
            {
                return await _archived.QueryAsync(
                    end, chain => new WalBlocks(chain.Wal, chain, cancellation).Find(chain.Heads, request.After, end, request.CommitsOnly),
                    cancellation).ConfigureAwait(false);
            }
            catch (Exception e) when (e is ArchiveUnreadableException or HorizonException)
            {
                // Without the blocks, the caller compares whole tables.
            }
        }

        return _summaries.Query(
            end, chain => new WalBlocks(_wal, _summaries, cancellation).Find(chain, request.After, end, request.CommitsOnly), cancellation);
    }

    /// <summary>
    /// Returns the blocks that a branch has changed. A root has no <c>Seat</c>, and a branch from the archive has no <c>Parent</c>.
    /// </summary>
    public async Task<ChangedBlocksReply> BranchBlocksAsync(Partitions wanted, CancellationToken cancellation) => _context switch
    {
        { Seat: null } => throw new ArgumentException($"volume {_context.Options.Volume} is no branch"),
        { Parent: null } => throw new HorizonException("a branch from the archive stores its own pages among those that it has copied"),
        _ => await _stores.OwnBlocksAsync(await NowAsync(cancellation).ConfigureAwait(false), wanted, cancellation).ConfigureAwait(false),
    };

    public async Task<ReadPastReply> ReadAsync(ReadPastRequest request, CancellationToken cancellation) =>
        await EndAsync(request.Lsn, cancellation).ConfigureAwait(false) == request.Lsn
            ? await _stores.ReadAsync(request, cancellation).ConfigureAwait(false)
            : throw new ArgumentException($"there is no {new Lsn(request.Lsn)} yet");

    private HistoryReach ReachOf(List<Summary> chain, ulong oldest, ulong end, long? lostUntil)
    {
        bool hasArchive = _archived is not null && oldest > SegmentCore.FirstRecordLsn;
        var reach = new HistoryReach { Oldest = oldest, End = end, PgVersion = (uint)_wal.Version, HasArchive = hasArchive };
        if (lostUntil is { } time)
        {
            reach.LostUntil = time;
        }

        foreach (var (database, last) in chain.SelectMany(summary => summary.LastCommits).Where(commit => commit.Value > oldest))
        {
            reach.LastCommits[database] = Math.Min(last, end);
        }

        return reach;
    }

    /// <exception cref="HorizonException">The archived history begins above <paramref name="after"/>.</exception>
    private Task<T> AskArchiveAsync<T>(ulong after, ulong upTo, Func<TransactionQueries, T> query, CancellationToken cancellation) =>
        (_archived ?? throw new HorizonException($"{_context.Options.Name} has no archive")).QueryAsync(
            upTo,
            chain => chain.Start.At > after
                ? throw new HorizonException($"the archive has all WAL from {new Lsn(chain.Start.At)} on, not from {new Lsn(after)}")
                : query(chain.Queries),
            cancellation);

    /// <summary>
    /// Runs a query on this copy's summaries. Pass <see cref="ulong.MaxValue"/> as <paramref name="after"/> to accept any start.
    /// </summary>
    /// <exception cref="HorizonException">The kept WAL begins above <paramref name="after"/>.</exception>
    private T Ask<T>(ulong after, ulong upTo, Func<TransactionQueries, T> query, CancellationToken cancellation) => _summaries.Query(
        upTo,
        chain => (chain.Count > 0 ? chain[0].From : _wal.Start) is var start && start > after
            ? throw new HorizonException($"{_context.Options.Name} keeps the WAL from {new Lsn(start)} on, not from {new Lsn(after)}")
            : query(new TransactionQueries(_summaries, chain, cancellation)),
        cancellation);

    /// <summary>
    /// Resolves the end of a requested range, and makes sure that it is durable on this copy. An LSN of 0, or one beyond the acknowledged
    /// WAL, becomes the end of the acknowledged WAL.
    /// </summary>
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

        // The quorum's answer includes pg_control counters, which are made from applied WAL. On a busy machine the applier gets little time
        // unless a read waits for it.
        await _groups[0].Reads.AwaitAppliedAsync(_groups[0].Ledger.Chain.Durable().GroupEnd, cancellation).ConfigureAwait(false);

        var time = _context.Time;
        var (epoch, pins) = await _snapshots.PinsOfNowAsync(time.GetTimestamp(), new Pin(), cancellation).ConfigureAwait(false);
        foreach (var (context, ledger, _) in _groups.Where(g => g.Ledger.Positions().Vdl < pins[0].At))
        {
            ledger.Appends.HearDurable(epoch, new GroupPosition(pins[0].At, pins[context.Group].GroupEnd));
        }

        long begun = time.GetTimestamp();
        while (_wal.End < pins[0].At)
        {
            if (time.GetElapsedTime(begun) >= CatchUpTimeout)
            {
                throw new SegmentNotReadyException(NotReadyReason.Incomplete, $"it lacks the WAL up to {new Lsn(pins[0].At)}");
            }

            await Pause.ForAsync(CatchUpPoll, time, cancellation).ConfigureAwait(false);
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
            // The next turn starts over with the WAL that is kept then.
        }
        catch (Exception e)
        {
            _context.BackgroundFailed($"the summaries of the WAL: {e.Message}");
        }
    }
}
