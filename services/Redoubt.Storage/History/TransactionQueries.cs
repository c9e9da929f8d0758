using Redoubt.Protocol.V1;
using Redoubt.Storage.Chain;

namespace Redoubt.Storage.History;

/// <summary>Answers queries about transactions from summaries alone.</summary>
/// <param name="chain">The summaries of the kept WAL, oldest first.</param>
internal sealed class TransactionQueries(ISummaries summaries, List<Summary> chain, CancellationToken cancellation)
{
    private const int MostListed = 10_000;

    public ListTransactionsReply List(ListTransactionsRequest request, ulong upTo)
    {
        var reply = new ListTransactionsReply();
        var filter = new TransactionFilter(request, upTo);
        int left = request.Limit is 0 or > MostListed ? MostListed : (int)request.Limit;
        for (int i = chain.Count - 1; i >= 0 && left > 0; i--)
        {
            if (filter.For(chain[i]) is { } passes)
            {
                var found = Last(chain[i], passes, left);
                reply.Transactions.AddRange(Enumerable.Reverse(found));
                left -= found.Count;
            }
        }

        reply.More = left == 0;
        return reply;
    }

    /// <param name="oldest">The first state that can be read.</param>
    public FindTransactionReply Find(ulong xid, ulong nextXid, ulong oldest)
    {
        var (fate, commit) = xid >= nextXid ? (TransactionFate.Future, null) : FindEnd(xid) ?? (FateWithoutEnd(xid), null);
        var reply = new FindTransactionReply { Fate = fate, Transaction = commit, NextXid = nextXid };
        if (fate == TransactionFate.TooOld || commit?.End <= oldest)
        {
            reply.Fate = TransactionFate.TooOld;
            if (Entries(chain.Where(s => s.To > oldest)).FirstOrDefault(entry => entry.IsCommit && entry.End > oldest) is { } first)
            {
                reply.OldestTime = first.Time;
            }
        }

        return reply;
    }

    /// <summary>No commit at or below an LSN has a later time; null: there is none, or no kept one tells.</summary>
    public long? TimeAt(ulong lsn)
    {
        long? last = null;
        foreach (var entry in Entries(chain.Where(s => s.From < lsn && s.MinXid <= s.MaxXid).TakeLast(2)).Where(entry => entry.End <= lsn))
        {
            last = Math.Max(last ?? long.MinValue, entry.Time);
        }

        return last ?? (chain is [{ From: > SegmentCore.FirstRecordLsn }, ..] ? chain.Find(s => s.MinXid <= s.MaxXid)?.MinTime : null);
    }

    /// <summary>What <c>TimeSearch</c> finds in a range. Times may step back, so the heads' maxima find the next one.</summary>
    public FindTimeReply FindTime(long time, ulong after, ulong upTo)
    {
        var reply = new FindTimeReply();
        if (Entries(chain.Where(s => s.Overlaps(after, upTo) && s.MaxTime > time))
            .FirstOrDefault(entry => entry.End > after && entry.End <= upTo && entry.Time > time && !entry.IsPrepare) is { } next)
        {
            (reply.NextEnd, reply.NextTime, upTo) = (next.End, next.Time, next.End);
        }

        foreach (var summary in Enumerable.Reverse(chain).Where(s => s.Overlaps(after, upTo) && s.MinTime <= time && reply.Point == 0))
        {
            foreach (var entry in Entries([summary]).Where(entry => entry.End > after && entry.End <= upTo && entry.Time <= time))
            {
                reply.Point = entry.End;
            }
        }

        return reply;
    }

    public CatalogChangesReply CatalogChanges(CatalogChangesRequest request, ulong upTo)
    {
        ulong first = request.HasSince ? chain.Find(summary => summary.MaxTime >= request.Since)?.From ?? upTo : 0;
        var reply = new CatalogChangesReply { After = Math.Max(request.After, first) };
        foreach (var summary in chain.Where(s => s.Overlaps(reply.After, upTo) && s.HasCatalogChanges))
        {
            for (var changes = new NumberReader(summaries.Read(summary, SummarySection.CatalogChanges)); !changes.IsAtEnd;)
            {
                var (end, database, drops) = (summary.From + changes.Next(), changes.Next(), changes.NextFlag());
                if (database == request.Database && end > reply.After && end <= upTo)
                {
                    reply.Ends.Add(end);
                    reply.Drops.Add(drops);
                }
            }
        }

        return reply;
    }

    /// <summary>Whether a transaction that commits in a range may have written before an LSN.</summary>
    public bool BeginsBefore(ulong lsn, ulong after, ulong upTo) => Entries(chain.Where(s => s.Overlaps(after, upTo)))
        .Any(entry => entry.IsCommit && entry.End > after && entry.End <= upTo && (entry.IsPartial || entry.First < lsn));

    /// <summary>The entries of summaries. Each is valid until the next one is asked for.</summary>
    public IEnumerable<EndingReader> Entries(IEnumerable<Summary> of)
    {
        foreach (var summary in of)
        {
            cancellation.ThrowIfCancellationRequested();
            for (var entry = summaries.EndingsOf(summary); entry.MoveNext();)
            {
                yield return entry;
            }
        }
    }

    /// <summary>The last matches of a summary, oldest first. If there are more, a second pass skips the others.</summary>
    private List<CommittedTransaction> Last(Summary summary, Predicate<EndingReader> passes, int most)
    {
        cancellation.ThrowIfCancellationRequested();
        byte[] endings = summaries.Read(summary, SummarySection.Endings);
        var found = new List<CommittedTransaction>();
        int matches = Collect(skipped: 0);
        if (matches > most)
        {
            found.Clear();
            Collect(matches - most);
        }

        return found;

        int Collect(int skipped)
        {
            int count = 0;
            for (var entry = new EndingReader(summary, endings); entry.MoveNext();)
            {
                if (passes(entry) && count++ >= skipped && found.Count < most)
                {
                    found.Add(entry.ToMessage());
                }
            }

            return count;
        }
    }

    private (TransactionFate Fate, CommittedTransaction? Commit)? FindEnd(ulong xid) =>
        Entries(chain.Where(summary => summary.MinXid <= xid && xid <= summary.MaxXid))
            .FirstOrDefault(entry => !entry.IsPrepare && (entry.Xid == xid || entry.Subxids.Contains(xid))) switch
        {
            null => null,
            { IsCommit: false } => (TransactionFate.Aborted, null),
            var commit => (commit.Xid == xid ? TransactionFate.Committed : TransactionFate.Subtransaction, commit.ToMessage()),
        };

    private TransactionFate FateWithoutEnd(ulong xid)
    {
        if (chain.Count == 0)
        {
            return TransactionFate.TooOld;
        }

        var open = summaries.OpenAfter(chain[^1]);
        return open.Work.GetValueOrDefault(xid) switch
        {
            { IsPrepared: true } => TransactionFate.Prepared,
            null when xid < chain[0].FirstNewXid => TransactionFate.TooOld,
            null when xid < open.RestartXid => TransactionFate.Aborted,
            _ => TransactionFate.Open,
        };
    }
}
