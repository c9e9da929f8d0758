using Redoubt.Archive;
using Redoubt.Archive.Stores;
using Redoubt.Storage.Chain;
using Redoubt.Storage.Segments;

namespace Redoubt.Storage.History;

/// <summary>
/// Answers queries on the root's history from its oldest base backup on (docs/decisions/0275). The archive's writer stores a summary
/// for each 16 MiB of LSNs, and any copy that finds one missing rebuilds it from the WAL. Thread-safe.
/// </summary>
internal sealed class ArchivedHistory(IReadOnlyList<GroupParts> groups, VolumeArchive archive)
{
    private const int MostLosses = 64;

    /// <summary>How long a listing of the archive is reused, so that the queries of one command share it.</summary>
    private static readonly TimeSpan QueriesListEvery = TimeSpan.FromSeconds(10);

    private static readonly TimeSpan WriterListsEvery = TimeSpan.FromHours(1), RetryAfter = TimeSpan.FromSeconds(30);

    /// <summary>A copy that has just started needs some turns of its archiver for the proof.</summary>
    private static readonly TimeSpan ProofTimeout = TimeSpan.FromSeconds(5), ProofPoll = TimeSpan.FromMilliseconds(100);

    private readonly SummaryObjects _objects = new(archive);
    private readonly TimeProvider _time = groups[0].Context.Time;
    private volatile Listing? _listing;

    /// <summary>The summaries of the newest WAL, which are not in the archive yet. The next query can reuse them.</summary>
    private volatile Tail? _tail;

    private ulong _storedTo;
    private long? _failedAt, _trimmedAt;

    /// <summary>The end of the archived WAL. It is 0 until a copy has proved that the archive has this volume's history.</summary>
    private ulong Archived => groups[0].Ledger.Archive.Archived;

    /// <summary>Runs a query on summaries that reach up to a durable LSN.</summary>
    /// <exception cref="ArchiveUnreadableException">The archive is not proved to be this volume's, or cannot be read.</exception>
    public async Task<T> QueryAsync<T>(ulong upTo, Func<ArchivedChain, T> query, CancellationToken cancellation)
    {
        long begun = _time.GetTimestamp();
        while (Archived == 0)
        {
            if (_time.GetElapsedTime(begun) >= ProofTimeout)
            {
                throw new ArchiveUnreadableException("storage has not verified that it has this volume's WAL");
            }

            await Pause.ForAsync(ProofPoll, _time, cancellation).ConfigureAwait(false);
        }

        return await Task.Factory.StartNew(
            () => Run(upTo, QueriesListEvery, query, cancellation), cancellation, TaskCreationOptions.LongRunning, TaskScheduler.Default)
            .ConfigureAwait(false);
    }

    /// <summary>Stores new summaries. It blocks, and makes no request until the archive has grown by one summary's WAL.</summary>
    public void Store(ulong applied, CancellationToken cancellation)
    {
        ulong upTo = Math.Min(applied, Archived) / Summaries.Stride * Summaries.Stride;
        if (upTo <= Math.Max(_storedTo, SegmentCore.FirstRecordLsn) || IsWithin(_failedAt, RetryAfter))
        {
            return;
        }

        try
        {
            if (!IsWithin(_trimmedAt, WriterListsEvery))
            {
                _objects.List(deleteUpTo: archive.RetiredBelowAsync(cancellation).GetAwaiter().GetResult(), cancellation);
                _trimmedAt = _time.GetTimestamp();
            }

            Run(upTo, WriterListsEvery, _ => _storedTo = upTo, cancellation);
        }
        catch (Exception e) when (e is ArchiveUnreadableException or ObjectStoreException)
        {
            // The archiver reports what is wrong with the archive.
            _failedAt = _time.GetTimestamp();
        }
    }

    private bool IsWithin(long? since, TimeSpan span) => since is { } then && _time.GetElapsedTime(then) < span;

    private T Run<T>(ulong upTo, TimeSpan listEvery, Func<ArchivedChain, T> query, CancellationToken cancellation)
    {
        try
        {
            if (_listing is not { } listing || !IsWithin(listing.At, listEvery))
            {
                _objects.List(deleteUpTo: 0, cancellation);
                _listing = listing = new Listing(StartAbove(0, gap: null, cancellation), _time.GetTimestamp());
            }

            for (int losses = 0; ; losses++)
            {
                ulong kept = groups.Max(g => g.Ledger.Chain.LogStart);
                try
                {
                    return query(Cover(listing, upTo, cancellation));
                }
                catch (Exception e) when (losses < MostLosses
                    && (e is SummaryLostException || (e is HorizonException && groups.Max(g => g.Ledger.Chain.LogStart) > kept)))
                {
                    // The next turn makes the summary again, or takes the WAL from the archive.
                }
            }
        }
        catch (Exception e) when (e is ArchiveException or ObjectStoreException)
        {
            throw new ArchiveUnreadableException(e.Message);
        }
    }

    private ChainStart StartAbove(ulong lsn, string? gap, CancellationToken cancellation) =>
        new OwnBases(archive).FirstAsync(lsn, cancellation).GetAwaiter().GetResult() is { } first
            ? new ChainStart(archive, first.At, first.Time, gap)
            : throw new ArchiveException(gap ?? "it has no verified base backup");

    /// <summary>Where neither a summary nor its WAL is left, the history begins anew at the next base backup.</summary>
    private ArchivedChain Cover(Listing listing, ulong upTo, CancellationToken cancellation)
    {
        while (true)
        {
            var wal = new DurableWal(groups) { Archived = (archive, listing.Start.At) };
            var chain = new ArchivedChain(_objects, listing.Start, wal, cancellation);
            try
            {
                Extend(chain, upTo, cancellation);
                return chain;
            }
            catch (ArchiveException e) when (!e.IsMismatch)
            {
                _listing = listing = listing with { Start = StartAbove(chain.End, e.Message, cancellation) };
            }
        }
    }

    private void Extend(ArchivedChain chain, ulong upTo, CancellationToken cancellation)
    {
        // One with a later origin was made while the WAL had a gap, and lacks what its transactions wrote before that.
        ulong origin = chain.Start.At;
        var stored = _objects.Names.Where(name => name.Origin <= origin).OrderBy(name => name.Origin).ToLookup(name => name.To);
        var recent = _tail is { } tail && tail.Origin == origin ? tail.Summaries : [];
        while (chain.End < upTo)
        {
            ulong from = chain.End, to = ((from / Summaries.Stride) + 1) * Summaries.Stride;
            if (chain.Recent.Count == 0 && stored.Contains(to))
            {
                chain.Stored.Add(stored[to].First());
                continue;
            }

            var made = recent.Find(each => each.From == from && each.To >= Math.Min(to, upTo)) ?? chain.Summarize(Math.Min(to, upTo));

            // A summary is stored only if its WAL is archived, because any history that continues this archive has that same WAL.
            if (chain.Recent.Count == 0 && made.To == to && to <= Archived)
            {
                chain.Stored.Add(new SummaryName(from, to, origin));
                _objects.Write(chain.Stored[^1], made.Sections!, cancellation);
            }
            else
            {
                chain.Recent.Add(made);
            }
        }

        _tail = chain.Recent.Count > 0 ? new Tail(origin, chain.Recent) : _tail;
    }

    private sealed record Listing(ChainStart Start, long At);

    private sealed record Tail(ulong Origin, List<Summary> Summaries);
}
