using Redoubt.Control.Status;
using Redoubt.Storage.Pages;
using Redoubt.Storage.Window;

namespace Redoubt.Storage.Segments;

/// <summary>
/// Reports a segment's storage use to the <see cref="HistoryWindow"/>. Group 0 has the ends of all transactions and the counters, so it
/// also moves the window's start.
/// </summary>
internal sealed class WindowKeeper(SegmentContext context, SegmentLedger ledger, SegmentReach reach, HistoryWindow window)
{
    private readonly DropCounter _counter = new(context.Time, TimeSpan.FromSeconds(10));
    private readonly WindowClock _clock = new(context.Time, window.Length);
    private readonly CommitCursor _aged = new(ledger);
    private readonly ParkedAnswer<ulong> _countersNeed = new(CounterReads.LogNeededAt);
    private List<(ulong Lsn, long Bytes)> _drops = [];
    private ulong _logFrom;

    /// <summary>The WAL that ends above this LSN is kept for the window; <see cref="ulong.MaxValue"/> if none is.</summary>
    public ulong LogFrom => context.Group switch
    {
        _ when window.IsSuspended => ulong.MaxValue,
        0 => Volatile.Read(ref _logFrom),
        _ => window.Start,
    };

    /// <summary>True while there is more WAL to look at than one round takes.</summary>
    public bool IsBehind => _aged.IsBehind || reach.IsBehind;

    /// <summary>Is called in each round of maintenance, before the horizon moves and WAL is removed.</summary>
    public void Update(PageStore store)
    {
        _drops = _counter.CountIfDue(store, window.Start, ledger.Store.Applied) ?? _drops;
        ulong indexedFrom = ledger.Chain.StartOfNewest(window.MaxFrames);
        window.Note(context.Group, new WindowUsage(ledger.Log.Finished(), _drops, store.Bytes, ledger.Store.Applied, indexedFrom));
        if (context.Group != 0)
        {
            return;
        }

        var (cutoff, seen) = (_clock.Cutoff, _clock.See(ledger.Store.Applied));
        _aged.Advance(commit => commit.Time <= cutoff || commit.End <= seen);
        window.Advance(_aged.Last?.End ?? 0, lsn => CounterReads.VersionFrom(store, lsn));

        // A time is found by the commit before it, and the counters at an LSN are made from the version before it.
        ulong start = window.Start, from = _aged.Last is { } last && last.End == start ? last.After : start;
        Volatile.Write(ref _logFrom, Math.Min(from, _countersNeed.Of(store, start)));
        if (context.Seat is null)
        {
            var report = Describe(reach.Report(reach.Earliest, ledger.Members.HasJoined));
            context.Metrics.History(report.Bytes, report.FromTime, report.LimitedBy is not null);
        }
    }

    /// <summary>For group 0: adds the window's length, size and limit to the report of its earliest point.</summary>
    public HistoryReport Describe(HistoryReport earliest) => earliest with
    {
        WindowMs = (long)window.Length.TotalMilliseconds,
        Bytes = window.Bytes + window.Budget.BranchBytes,
        MaxBytes = window.Budget.MaxBytes,
        LimitedBy = earliest.FromTime <= _clock.Cutoff && !window.IsSuspended ? null : window.Limit,
    };
}
