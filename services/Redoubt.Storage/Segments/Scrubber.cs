using Redoubt.Storage.LogFiles;
using Redoubt.Storage.Pacing;
using Redoubt.Storage.Pages;
using Redoubt.Wal;

namespace Redoubt.Storage.Segments;

/// <summary>Reads log and rows again, so that every byte is looked at now and then.</summary>
internal sealed class Scrubber(SegmentContext context, SegmentLedger ledger, StoreSlot slot, PageReads reads)
{
    private const long FirstLogBytesPerSecond = 64 << 20;
    private const long MinBytesPerSecond = 1 << 20;
    private const long PassSeconds = 300;

    /// <summary>With a writer that sends no WAL, a pass takes as long as under load.</summary>
    private const long QuietPassSeconds = PassSeconds * WorkBudget.BusySlowdown;
    private const long QuietMinBytesPerSecond = 256 << 10;

    /// <summary>While the process is idle, a pass takes a day at most.</summary>
    private const long IdlePassSeconds = 86_400;
    private const long IdleMinBytes = 256 << 10;

    /// <summary>Opening a parked segment costs as much as reading some MiB, so it is read seldom, and this much at least.</summary>
    private const long ParkedMinBytes = 8 << 20;
    private readonly RowScrub _rows = new();
    private ulong? _lastAtStart;
    private long _rowBytes;
    private long _readRowBytes;
    private LogPlace _logAt;
    private long _logBudget;
    private bool _readAllOnce;
    private long _logRounds;
    private long _rowRounds;
    private long _readAt;

    /// <summary>Whole rounds over log and rows that have ended.</summary>
    public long Rounds => Math.Min(_logRounds, _rowRounds);

    /// <summary>True while it must not slow down: some WAL has not been read since the start, or the disk has corrupted data.</summary>
    public bool IsUrgent => context.Options.Node.ScrubBytesPerSecond > 0
        && (!_readAllOnce || context.Metrics.CorruptionFound > 0 || (context.Options.Node.ScrubsAtStart && Rounds == 0));

    private TimeSpan ParkedPause => TimeSpan.FromSeconds(Math.Min(
        context.Options.Node.ParkedScrubEvery.TotalSeconds,
        IdlePassSeconds * ParkedMinBytes / (1.0 + Math.Max(ledger.Log.Bytes, Math.Max(_rowBytes, slot.Bytes)))));

    /// <summary>In each round of upkeep: reads some log and some rows.</summary>
    public void RunSafely()
    {
        long rate = context.Options.Node.ScrubBytesPerSecond;
        bool isParked = slot.IsParked;
        if (rate == 0 || (isParked && !IsUrgent && context.Time.GetElapsedTime(_readAt) < ParkedPause))
        {
            return;
        }

        try
        {
            _readAt = context.Time.GetTimestamp();
            long least = isParked ? ParkedMinBytes : 0;
            ReadLog(rate, least);

            // Before a round has counted the rows, and after a load, their files say more.
            ReadRows(Math.Max(least, PerRound(rate, Math.Max(_rowBytes, slot.Bytes))));
        }
        catch (Exception e)
        {
            ledger.Store.SuspectStoreAfter(e);
            context.BackgroundFailed(e.Message);
        }
    }

    /// <summary>Bytes to read of so many in all. A disk that has lied once is read at full pace, whatever else there is to do.</summary>
    private long PerRound(long rate, long all) => context.Budget.IsIdle
        ? Math.Max(IdleMinBytes, (long)(Math.Min(rate, all / IdlePassSeconds) * context.Options.Node.IdleUpkeepEvery.TotalSeconds))
        : context.Budget.IsQuiet ? IdlePauses.QuietSlowdown * Math.Min(rate, Math.Max(QuietMinBytesPerSecond, all / QuietPassSeconds))
        : Math.Min(rate, Math.Max(MinBytesPerSecond, all / PassSeconds) / (context.Metrics.CorruptionFound > 0 ? 1 : context.Budget.Slowdown));

    private void ReadLog(long rate, long least)
    {
        // What the start took from indexes has not been read yet; what came since was checked when it came.
        _lastAtStart ??= ledger.Log.Newest;

        // No less is read at once than a frame may have: what was too much is owed.
        _logBudget = Math.Min(_logBudget, 0)
            + Math.Max(least, _readAllOnce ? PerRound(rate, ledger.Log.Bytes) : Math.Max(rate, FirstLogBytesPerSecond));
        for (bool ended = false; _logBudget > 0 && !ended;)
        {
            (_logAt, long bytes, _) = ledger.Damage.Scrub(_logAt, _logBudget);
            context.Metrics.ScrubbedLog(bytes);
            _logBudget -= bytes;
            ended = _logAt == default;
            _logRounds += ended ? 1 : 0;
            _readAllOnce |= ended || _logAt.File > _lastAtStart;
        }
    }

    private void ReadRows(long budget)
    {
        var bad = new List<PageKey>();
        using (var lease = slot.Acquire())
        {
            var (bytes, ended) = _rows.Slice(lease.Store, budget, bad);
            _readRowBytes += bytes;
            context.Metrics.ScrubbedRows(bytes);
            if (ended)
            {
                _rowRounds++;
                (_rowBytes, _readRowBytes) = (_readRowBytes, 0);
            }
        }

        reads.Repair(bad.Distinct());
    }
}
