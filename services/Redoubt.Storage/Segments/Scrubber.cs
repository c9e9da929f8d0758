using Redoubt.Storage.LogFiles;
using Redoubt.Storage.Pages;
using Redoubt.Wal;

namespace Redoubt.Storage.Segments;

/// <summary>Reads log and rows again, so that every byte is looked at now and then.</summary>
internal sealed class Scrubber(SegmentContext context, SegmentLedger ledger, StoreSlot slot, PageReads reads)
{
    private const long FirstLogBytesPerSecond = 64 << 20;
    private const long MinBytesPerSecond = 1 << 20;
    private const long PassSeconds = 300;
    private ulong? _lastAtStart;
    private long _rowBytes;
    private long _readRowBytes;
    private byte[] _rowsAt = [StoreKeys.Page];
    private LogPlace _logAt;
    private bool _readAllOnce;
    private long _logRounds;
    private long _rowRounds;

    /// <summary>Whole rounds over log and rows that have ended.</summary>
    public long Rounds => Math.Min(_logRounds, _rowRounds);

    /// <summary>Once a second: reads some log and some rows.</summary>
    public void RunSafely()
    {
        long rate = context.Options.ScrubBytesPerSecond;
        if (rate == 0 || context.Handover.IsUnderWay)
        {
            return;
        }

        try
        {
            // What the start took from indexes has not been read yet; what came since was checked when it came.
            _lastAtStart ??= ledger.Log.Newest;
            long left = _readAllOnce ? PerSecond(rate, ledger.Log.Bytes) : Math.Max(rate, FirstLogBytesPerSecond);
            do
            {
                (_logAt, long bytes, _) = ledger.Scrub(_logAt, left);
                context.Metrics.ScrubbedLog(bytes);
                left -= bytes;
            }
            while (left > 0 && _logAt != default);
            _logRounds += _logAt == default ? 1 : 0;
            _readAllOnce |= _logAt == default || _logAt.File > _lastAtStart;
            ReadRows(PerSecond(rate, _rowBytes));
        }
        catch (Exception e)
        {
            ledger.SuspectStoreAfter(e);
            context.BackgroundFailed(e.Message);
        }
    }

    private static long PerSecond(long rate, long all) => Math.Min(rate, Math.Max(MinBytesPerSecond, all / PassSeconds));

    private void ReadRows(long budget)
    {
        var bad = new List<PageKey>();
        using (var lease = slot.Acquire())
        {
            using var scan = lease.Store.NewIterator(scan: true);
            long bytes = 0;
            bool ended = true;
            for (scan.Seek(_rowsAt); scan.Valid() && scan.GetKeySpan()[0] == StoreKeys.Page; scan.Next())
            {
                var key = scan.GetKeySpan();
                _rowsAt = key.ToArray();
                if (bytes >= budget)
                {
                    ended = false;
                    break;
                }

                var value = scan.GetValueSpan();
                bytes += value.Length;
                var page = PageKey.Read(key[1..]);
                try
                {
                    RowValue.Open(page, StoreKeys.PageLsn(key), value, out _);
                }
                catch (StoreCorruptException)
                {
                    bad.Add(page);
                }
            }

            PageStore.Check(scan);
            _readRowBytes += bytes;
            context.Metrics.ScrubbedRows(bytes);
            if (ended)
            {
                lease.Store.CheckFiles();
                _rowRounds++;
                _rowsAt = [StoreKeys.Page];
                (_rowBytes, _readRowBytes) = (_readRowBytes, 0);
            }
        }

        reads.Repair(bad.Distinct());
    }
}
