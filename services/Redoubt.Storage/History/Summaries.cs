using Redoubt.Storage.Chain;
using Redoubt.Storage.Segments;
using Redoubt.Wal;

namespace Redoubt.Storage.History;

/// <summary>
/// The summaries of the WAL that this copy keeps, one for each 16 MiB of LSNs (docs/decisions/0205). Each is made from its WAL and the open
/// transactions of the one before. Thread-safe; no lock is held while one is made, so a query never waits for the background thread.
/// </summary>
internal sealed class Summaries(DurableWal wal, SummaryFiles files) : ISummaries
{
    public const ulong Stride = WalAddress.SegmentSize;
    private const int MostLosses = 64;
    private readonly Lock _gate = new();
    private Summary[]? _finished;

    /// <summary>The summary of the WAL after the last finished summary, as far as the last query needed it.</summary>
    private volatile Summary? _tail;

    private Summary[] Finished
    {
        get
        {
            lock (_gate)
            {
                return _finished ??= [.. files.Load()];
            }
        }
    }

    /// <summary>Runs a query on summaries that cover the kept WAL up to a durable LSN. The first and the last may reach further.</summary>
    /// <exception cref="HorizonException">The WAL is being removed.</exception>
    /// <exception cref="SegmentNotReadyException">Some WAL is missing or corrupt here.</exception>
    public T Query<T>(ulong upTo, Func<List<Summary>, T> query, CancellationToken cancellation)
    {
        for (int losses = 0; ; losses++)
        {
            ulong start = wal.Start;
            try
            {
                return query(Cover(start, upTo, withTail: true, cancellation));
            }
            catch (Exception e) when (losses < MostLosses && (e is SummaryLostException || (e is HorizonException && wal.Start > start)))
            {
                // The next attempt makes the lost summary again, or begins at the new start of the WAL.
            }
        }
    }

    /// <summary>Makes the missing whole summaries up to a durable LSN. It throws the same exceptions as <see cref="Query"/>.</summary>
    public void Extend(ulong upTo, CancellationToken cancellation) => Cover(wal.Start, upTo, withTail: false, cancellation);

    public void Trim()
    {
        ulong start = wal.Start;
        if (Finished is [var first, ..] && first.To < start)
        {
            Forget(summary => summary.To < start);
        }

        _tail = _tail is { } tail && tail.To >= start ? tail : null;
    }

    /// <exception cref="SummaryLostException">Its file is missing or corrupt.</exception>
    public byte[] Read(Summary summary, SummarySection section)
    {
        if ((summary.Sections?[(int)section] ?? files.Read(summary, section)) is { } bytes)
        {
            return bytes;
        }

        Forget(other => other == summary || (other.Sections is null && !files.Exists(other)));
        throw new SummaryLostException($"the summary of the WAL behind {new Lsn(summary.From)} does not read back");
    }

    private List<Summary> Cover(ulong start, ulong upTo, bool withTail, CancellationToken cancellation)
    {
        var chain = new List<Summary>();
        var known = Finished;
        int next = 0;
        for (ulong at = start; at < upTo; at = chain[^1].To)
        {
            // Another thread may have made more meanwhile.
            var newer = next == known.Length ? Finished : known;
            if (newer != known)
            {
                known = newer;
                next = 0;
            }

            while (next < known.Length && known[next].To <= at)
            {
                next++;
            }

            if (next < known.Length && known[next].From <= at)
            {
                if (IsOfThisWal(known[next], cancellation))
                {
                    chain.Add(known[next]);
                    continue;
                }

                var stale = known[next++];
                Forget(summary => summary == stale);
            }

            var before = chain.Count > 0 ? chain[^1] : Array.Find(known, summary => summary.To == at && !summary.IsUnchecked);
            ulong to = wal.FirstFrameEnd(at) is { } end ? (end + Stride - 1) / Stride * Stride : ulong.MaxValue;
            to = next < known.Length ? Math.Min(to, known[next].From) : to;
            if (to <= upTo)
            {
                chain.Add(Keep(Make(at, to, before, cancellation)));
            }
            else if (withTail)
            {
                chain.Add(_tail = _tail is { } tail && tail.From == at && tail.To >= upTo ? tail : Make(at, upTo, before, cancellation));
            }
            else
            {
                break;
            }
        }

        return chain;
    }

    /// <summary>A file may have outlived its WAL: disks that are rolled back get other records at the same LSNs.</summary>
    private bool IsOfThisWal(Summary summary, CancellationToken cancellation)
    {
        if (summary.IsUnchecked && summary.LastRecord.IsIn(wal, cancellation)
            && (summary.LastEnding.End <= wal.Start || summary.LastEnding.IsIn(wal, cancellation)))
        {
            summary.IsUnchecked = false;
        }

        return !summary.IsUnchecked;
    }

    private Summary Make(ulong from, ulong to, Summary? before, CancellationToken cancellation)
    {
        var open = before is null
            ? new OpenTransactions { NextXid = wal.XidAbove(from), CatalogEnd = from }
            : OpenTransactions.Read(Read(before, SummarySection.Open));
        open.WholeFrom = before is null ? open.NextXid : open.WholeFrom;
        var builder = new SummaryBuilder(wal.Version, from, to, open);
        wal.Read(from, to, builder, cancellation);
        return builder.Finish();
    }

    /// <summary>Writes a new summary to the disk. If that fails, its sections stay in memory.</summary>
    private Summary Keep(Summary made)
    {
        lock (_gate)
        {
            if (!Array.Exists(Finished, other => other.Overlaps(made.From, made.To)))
            {
                made.Sections = files.TryWrite(made, made.Sections!) ? null : made.Sections;
                _finished = [.. Finished.Append(made).OrderBy(summary => summary.From)];
            }
        }

        return made;
    }

    private void Forget(Predicate<Summary> isGone)
    {
        lock (_gate)
        {
            var gone = Array.FindAll(Finished, isGone);
            _finished = [.. Finished.Except(gone)];
            Array.ForEach(gone, files.Delete);
        }
    }
}
