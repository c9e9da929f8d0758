using Redoubt.Control.Status;
using Redoubt.Storage.Chain;
using Redoubt.Wal;

namespace Redoubt.Storage.Segments;

/// <summary>Finds the earliest point that a segment can still pin, with or without a history window. Thread-safe.</summary>
internal sealed class SegmentReach(SegmentContext context, SegmentLedger ledger, CounterReads counters)
{
    private readonly Lock _gate = new();
    private readonly CommitCursor _commits = new(ledger);

    /// <summary>True while there is more WAL to look at than one report takes.</summary>
    public bool IsBehind => _commits.IsBehind;

    /// <summary>The lowest LSN that this segment can pin, as <c>LocateLsn</c> reports it.</summary>
    public ulong Earliest =>
        Math.Max(Math.Max(ledger.Pins.OldestPinnable, ledger.Chain.LogStart), context.Group == 0 ? counters.Earliest() : 0);

    /// <summary>For group 0: the volume's earliest point.</summary>
    /// <param name="earliest">The highest <see cref="Earliest"/> of all groups.</param>
    /// <param name="counts">All of them count in quorums.</param>
    public HistoryReport Report(ulong earliest, bool counts)
    {
        lock (_gate)
        {
            // Up to the next commit, the earliest point has the same transactions as the last commit before it.
            _commits.Advance(commit => commit.End <= earliest);
            return new HistoryReport
            {
                FromLsn = counts ? new Lsn(Math.Max(earliest, SegmentCore.FirstRecordLsn)).ToString() : null,
                FromTime = counts && !_commits.IsBehind ? (_commits.Last ?? _commits.Next)?.Time : null,
            };
        }
    }
}
