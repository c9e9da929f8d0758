using System.Text;
using Redoubt.Control.Status;
using Redoubt.Storage.Chain;
using Redoubt.Storage.Disks;
using Redoubt.Storage.Pages;
using Redoubt.Storage.Rocks;
using Redoubt.Storage.Snapshots;
using Redoubt.Storage.Window;
using Redoubt.Wal;

namespace Redoubt.Storage.Segments;

/// <summary>Slow background work: images instead of long chains, collecting below the horizon, flushing, removing log.</summary>
internal sealed class Housekeeper(SegmentContext context, SegmentLedger ledger, StoreSlot slot, Applier applier, PageReads reads, LogRetention retention)
{
    private static readonly TimeSpan FlushEvery = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan MarkWhenIdle = TimeSpan.FromMilliseconds(500);
    private const int CollectSliceRows = 2000;
    private const int CollectSlicesWhenQuiet = 5;
    private const int CollectSlicesWhenLow = 10;

    /// <summary>Where this share of the rows is garbage, the collector goes on at its highest pace.</summary>
    private const double RichYield = 0.75;

    /// <summary>Scattered writes add a few rows to every extent, and would have the whole store read again and again.</summary>
    private const double LeastYieldBesideWriter = 0.1;
    private const long MaxCollectRows = 100_000;
    private const long MaxCollectRowsWhenLow = 500_000;

    /// <summary>So many deletions, which are in memory only, are worth a flush at once: tables are merged, and their space is free, only after it. Fewer wait until there has been none for a
    /// while.</summary>
    private const long ManyRemoved = 20_000;
    private const long ManyRemovedWhenLow = 500;
    private readonly Lock _upkeepGate = new();
    private readonly Collector _collector = new();
    private readonly ReleasedDrops _released = new(context.Time);
    private readonly ParkedAnswer<ulong> _slotsNeed = new(SlotRetention.NeededFrom);
    private readonly ParkedAnswer<ulong> _countersNeed = new(CounterReads.LogNeededAt);
    private (IReadOnlyList<SnapshotPin>? Pins, long Writes) _orphansSought;
    private bool _isReclaiming;
    private long _collectRows;
    private long _rowsSeen;
    private long _removed;
    private bool _hasRemovedCut;
    private long _lastFlush = context.Time.GetTimestamp();

    /// <summary>True while garbage is being removed, or its space freed.</summary>
    public bool IsCollecting => !_collector.IsAtEnd || _isReclaiming;

    /// <summary>Estimated bytes of dropped pages that are about to be free. They are counted only on a disk that is half full.</summary>
    public long ReclaimableBytes => _released.Bytes;

    /// <summary>Makes images of some pages with long chains. False: there are none.</summary>
    public bool CoalesceSome(int pages)
    {
        if (context.Heat.HotCount == 0)
        {
            return false;
        }

        bool any = false;
        var reader = new PageReader(context.Options.PgVersion);
        var page = new byte[PageRedo.PageSize];
        for (int i = 0; i < pages && context.Heat.TryTake(out var key); i++)
        {
            using var lease = slot.Acquire();
            var store = lease.Store;
            try
            {
                ulong at = store.ReadApplied();
                using var view = new PageView(store);
                if (reader.Find(view, key, at, page) == PageAnswer.Page && reader.ChainLength > context.Options.Node.CoalesceAfter / 2)
                {
                    store.PutImage(key, reader.VersionLsn, page);
                    context.Metrics.Coalesced(1);
                }

                any = true;
            }
            catch (Exception e) when (e is StoreCorruptException or RocksDbException or SegmentNotReadyException)
            {
                context.BackgroundFailed(e.Message);
            }
        }

        return any;
    }

    /// <summary>Once a second: gauges, flush, log removal, some collecting.</summary>
    public void Upkeep()
    {
        lock (_upkeepGate)
        {
            UpkeepOnce();
        }
    }

    /// <summary>True while the page store writes files after which others can go, or is about to.</summary>
    public bool IsMakingRoom()
    {
        if (ledger.Store.ApplyFailure is not null)
        {
            return false;
        }

        using var lease = slot.Acquire();
        return lease.Store.IsWritingFiles || (IsFlushDue(lease.Store) && context.Space.Room.State != DiskState.Full);
    }

    private bool IsFlushDue(PageStore store) => ledger.Store.Applied > store.FlushedApplied + (ulong)retention.FlushAfter;

    private void UpkeepOnce()
    {
        var (epoch, scl, applied, vdl, horizon) = ledger.Positions();
        context.Budget.NoteLog(context.Group, scl, Environment.TickCount64);
        context.Metrics.Positions(epoch, scl, applied, vdl, ledger.Log.Bytes);
        long storeBytes = slot.Bytes;
        context.Space.NoteStore(context.Options.Volume, context.Group, storeBytes);
        context.Metrics.Store(storeBytes, ledger.State().State == SegmentStates.Repairing);
        context.Metrics.Pins(ledger.Pins.All);

        // Before anything that fails on a full disk.
        slot.EndIdleReads();
        ledger.Pins.LogTaken();
        FreeSpaceFirst();
        UpdateWindow();
        ledger.Horizon.PersistHorizon();
        ledger.MarkLog(MarkWhenIdle);
        ledger.Rollbacks.KeepDiskMemory(atOnce: false);
        using var lease = slot.Acquire();
        var store = lease.Store;
        var (hits, misses) = store.TakeCacheCounts();
        context.Metrics.Cache(hits, misses);
        bool dueByTime = applied > store.FlushedApplied && context.Time.GetElapsedTime(_lastFlush) > FlushEvery;
        if (IsFlushDue(store) || dueByTime)
        {
            Flush(store);
        }

        TrimLog(store);
        DeleteOrphanedPins(store);
        if (!store.IsParked)
        {
            // What was merged since the last time may have left garbage; perhaps nothing is written, and so flushed, any more.
            store.CollectBlobs(context.Space.Room.Free);
            store.FitMerges(context.Space.Room.Free);
        }

        if (horizon > 0 || context.Window is not null)
        {
            Collect(lease, horizon, applier.Rows);
        }

        Reclaim(store, horizon, applied);
    }

    private void DeleteOrphanedPins(PageStore store)
    {
        var now = (Pins: ledger.Pins.All, store.Writes);
        if (!(store.IsParked && now == _orphansSought) && SlotRetention.Orphans(store, now.Pins) is [_, ..] orphans)
        {
            ledger.Pins.Merge(orphans.Select(pin => pin.Deleted(ledger.Pins.NowUnixMs())));
        }

        _orphansSought = now;
    }

    private void Reclaim(PageStore store, ulong horizon, ulong applied)
    {
        var room = context.Space.Room;
        store.Reclaimer?.Step(room.Free, isBusy: context.Budget.Slowdown > 1 && !context.Budget.MustFreeSpace);
        _isReclaiming = store.Reclaimer?.IsWorking == true;
        if (room.Free < room.Total / 2 && context.Seat is null)
        {
            _released.Count(store, horizon, applied);
        }

        _released.Update(context.Window is { IsSuspended: false } window ? window.Start : applied, _collector.IsSweeping || _isReclaiming ? 0 : horizon);
    }

    private void UpdateWindow()
    {
        if (retention.Window is { } window)
        {
            using var lease = slot.Acquire();
            window.Update(lease.Store);
        }
    }

    /// <summary>On a volume that is running out, frees what needs no flush. The steps after it end the turn when they find no space.</summary>
    private void FreeSpaceFirst()
    {
        if (!context.Budget.MustFreeSpace)
        {
            return;
        }

        if (ledger.Store.ApplyFailure is not null)
        {
            context.Space.ReleaseForStore();
        }

        using var lease = slot.Acquire();
        if (lease.Store.IsParked)
        {
            // It has nothing to merge, and all tenants of a full node would open their stores at once.
            TrimLog(lease.Store);
            return;
        }

        if (lease.Store.HasFilesToWrite)
        {
            context.Space.ReleaseForStore();
        }

        lease.Store.RemoveAbandonedBlobs();
        TrimLog(lease.Store);
        lease.Store.CollectBlobs(context.Space.Room.Free);
        lease.Store.FitMerges(context.Space.Room.Free);
    }

    /// <summary>Looks at twice as many rows as were written since the last time: a store that looks at fewer than are written grows for ever.</summary>
    private void Collect(StoreLease lease, ulong horizon, long rowsWritten)
    {
        bool low = context.Budget.MustFreeSpace;
        bool isQuiet = context.Budget.Slowdown == 1;
        int slices = Math.Max(low ? CollectSlicesWhenLow : 1, isQuiet ? CollectSlicesWhenQuiet : 1);
        long left = low ? MaxCollectRowsWhenLow : MaxCollectRows;
        _collectRows = Math.Clamp(_collectRows + Math.Max(slices * CollectSliceRows, 2 * (rowsWritten - _rowsSeen)), -left, left);
        _rowsSeen = rowsWritten;
        var damaged = new List<PageKey>();
        long cuts = _collector.CutsRemoved;
        _collector.Settled = context.Window is { IsSuspended: false } ? ledger.Horizon.Settled : 0;
        _collector.LeastYield = !low && ledger.Appends.HasWriter ? LeastYieldBesideWriter : 0;
        var store = lease.Store;
        _collector.Observer = (pruned, isSweep) =>
        {
            context.Metrics.Examined(pruned.Seen);
            _collectRows -= isSweep || pruned.Yield >= RichYield ? 0 : pruned.Seen;
            if (isSweep || isQuiet)
            {
                store.Reclaimer?.Note(pruned);
            }
        };
        do
        {
            int rows = store.Extents.Rows;
            long removed = _collector.Slice(
                store, context.Options.PgVersion, horizon, ledger.Horizon.RetainedBelow(horizon), _collectRows > 0 ? rows : 0, damaged, sweptRows: rows);
            context.Metrics.Collected(removed);
            _removed += removed;
            left -= rows;
        }
        while (left > 0 && (_collectRows > 0 || _collector.IsSweeping) && !_collector.IsAtEnd && !context.Budget.IsResting);
        _hasRemovedCut |= _collector.CutsRemoved > cuts;
        reads.Repair(damaged);

        if (!_collector.IsSweeping && (low || isQuiet) && (_collector.IsAtEnd || _hasRemovedCut)
            && _removed > (context.Time.GetElapsedTime(_lastFlush) > FlushEvery ? 0 : low ? ManyRemovedWhenLow : ManyRemoved))
        {
            Flush(lease.Store);
        }
    }

    private void Flush(PageStore store)
    {
        context.Space.ReleaseForStore();
        store.Flush();
        applier.StoreWorks();
        if (_hasRemovedCut && context.Budget.MustFreeSpace)
        {
            // The deletions of a small table start no merge by themselves, and on a full volume no further table may come.
            store.MergeNewTables();
        }

        (_lastFlush, _removed, _hasRemovedCut) = (context.Time.GetTimestamp(), 0, false);
    }

    /// <summary>From where replication slots needed the log at the last upkeep.</summary>
    public ulong SlotsNeed { get; private set; } = ulong.MaxValue;

    /// <summary><see cref="Upkeep"/>, with failures logged: they are tried again a second later.</summary>
    public void UpkeepSafely() => Safely(Upkeep);

    /// <summary>Frees the buffers that a load has filled: the page store's, the applier's and the log's. A failure is logged.</summary>
    public void ReleaseMemory() => Safely(() =>
    {
        ledger.Log.ReleaseMemory();
        applier.ReleaseMemory();
        lock (_upkeepGate)
        {
            using var lease = slot.Acquire();
            Flush(lease.Store);
        }
    });

    /// <summary>Flushes, gives back the log that nobody needs, and closes all files until their next use. A failure is logged.</summary>
    /// <param name="beforeClosing">Runs when the log has its new start.</param>
    public void Park(Action beforeClosing) => Safely(() =>
    {
        lock (_upkeepGate)
        {
            using (var lease = slot.Acquire())
            {
                Flush(lease.Store);
                TrimLog(lease.Store, parks: true);
                _ = _slotsNeed.Of(lease.Store, ledger.Chain.LogStart);
            }

            beforeClosing();
            if (applier.TryPark())
            {
                ledger.MarkLog(TimeSpan.Zero);
                ledger.Log.Park();
            }
        }
    });

    private void Safely(Action work)
    {
        try
        {
            work();
        }
        catch (Exception e)
        {
            ledger.Store.SuspectStoreAfter(e);
            applier.StoreFailed(e);
            context.BackgroundFailed(e.Message);
        }
    }

    /// <summary>Removes files from the front of the log that are applied, flushed, and wanted by no other copy, or beyond the budget.</summary>
    private void TrimLog(PageStore store, bool parks = false)
    {
        if (ledger.Status.Need() == PeerNeed.Pages)
        {
            // The pages that come from a peer will want it.
            retention.Promise(ledger.Chain.LogStart);
        }

        ledger.Log.KeepSpares(retention.Spares);
        ulong held = ledger.Hold.NeededFrom(ledger.Store.Applied, ledger.Scl);
        SlotsNeed = _slotsNeed.Of(store, ledger.Chain.LogStart);
        ulong needed = Math.Min(held, SlotsNeed);
        var limits = (parks || store.IsParked) && store.FlushedApplied >= SegmentCore.FirstRecordLsn
            ? retention.Limits(needed, (ledger.Positions().Horizon, _countersNeed.Of(store, SegmentCore.FirstRecordLsn)))
            : retention.Limits(needed);
        if (ledger.Trimming.BeginLogBehind(ledger.Log.Finished(), store.FlushedApplied, limits) is var (last, begins))
        {
            // Its pages count against a branch's limit before the log stops counting.
            context.Space.NoteStore(context.Options.Volume, context.Group, store.Bytes);
            ledger.Log.RemoveUpTo(last, retention.Spares);
            context.Logger.LogTrimmed(context.Group, new Lsn(begins), ledger.Log.Bytes);
        }
    }
}
