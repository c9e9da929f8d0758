using Redoubt.Protocol;
using Redoubt.Storage.Chain;
using Redoubt.Storage.Pages;
using Redoubt.Storage.Rocks;
using Redoubt.Wal;

namespace Redoubt.Storage.Segments;

/// <summary>
/// Makes the counters of group 0 at an LSN. The store has one version of them for each batch that was applied, so an LSN inside a
/// batch needs the WAL from that batch's beginning (docs/decisions/0153). The result is exact, or it is refused.
/// </summary>
internal sealed class CounterReads(SegmentContext context, SegmentLedger ledger, StoreSlot slot)
{
    private readonly ParkedAnswer<ulong?> _earliest = new(VersionFrom);

    /// <summary>The first stored version at or above an LSN. It ends a batch, so it is never inside a record.</summary>
    public static ulong? VersionFrom(PageStore store, ulong lsn)
    {
        using var versions = store.NewIterator();
        versions.Seek(StoreKeys.Versioned(StoreKeys.Control, [], lsn));
        return versions.Valid() && versions.GetKeySpan()[0] == StoreKeys.Control ? StoreKeys.LsnOf(versions.GetKeySpan()) : null;
    }

    /// <summary>Returns the LSN from which the WAL is needed to compute the counters at an LSN.</summary>
    public static ulong LogNeededAt(PageStore store, ulong lsn) =>
        store.Newest(StoreKeys.Control, [], lsn, out ulong version) is null ? lsn : version;

    /// <summary>The first stored version behind which all WAL is kept; 0: there is none, or the store cannot be read now.</summary>
    public ulong Earliest()
    {
        try
        {
            using var lease = slot.Acquire();
            return _earliest.Of(lease.Store, ledger.Chain.LogStart) ?? 0;
        }
        catch (Exception e) when (e is StoreCorruptException or SegmentNotReadyException or RocksDbException)
        {
            // This is no error, because the log can still locate an LSN, and another copy can compute the counters.
            return 0;
        }
    }

    /// <summary>The counters at an LSN up to which the log is here, applied or not; null: the volume has none.</summary>
    /// <param name="groupEnd">End of the group's last entry there.</param>
    /// <exception cref="SegmentNotReadyException">They cannot be made any more, or not yet.</exception>
    public byte[]? At(ulong lsn, ulong groupEnd)
    {
        using var lease = slot.Acquire();
        var store = lease.Store;
        ledger.Store.Unpark(store);
        return At(store, lsn, groupEnd)
            ?? (store.ReadApplied() >= groupEnd && store.Newest(StoreKeys.Control, [], ulong.MaxValue, out _) is null
                ? null
                : throw new SegmentNotReadyException(NotReadyReason.NotApplied, $"no counters are stored at or below {new Lsn(lsn)}"));
    }

    /// <summary>A pin's own counters, or the stored version before the LSN with the WAL from there; null: there is none.</summary>
    /// <exception cref="SegmentNotReadyException">Some of that WAL is removed or corrupt.</exception>
    public byte[]? At(PageStore store, ulong lsn, ulong groupEnd)
    {
        if (ledger.Pins.All.FirstOrDefault(p => p.At == lsn && p.Control.Length > 0 && !Counters.AreStale(p.Control, p.GroupEnd))
            is { } pin)
        {
            return pin.Control;
        }

        if (store.Newest(StoreKeys.Control, [], lsn, out ulong version) is not { } stored)
        {
            return null;
        }

        // The runs are listed before the log's start is read, so that a removal of WAL between the two is noticed.
        var runs = ledger.Chain.RunsBetween(version, lsn);
        ulong begins = ledger.Chain.LogStart;
        ulong lastRemoved = begins <= lsn ? begins : Math.Min(groupEnd, lsn);
        if (version < lastRemoved)
        {
            throw new SegmentNotReadyException(NotReadyReason.NotApplied,
                $"the counters at {new Lsn(lsn)} need log from {new Lsn(version)}, which begins at {new Lsn(begins)}");
        }

        return runs.Count == 0 ? stored : Replay(stored, version, runs, lsn);
    }

    public bool AreInsideUpgrade(byte[] control, ulong lsn, ulong groupEnd) => context.Parent is not null && control.Length > 0
        && Counters.AreInsideUpgrade(ControlState.Decode(control), context.Options.PgVersion, lsn, groupEnd);

    private byte[] Replay(byte[] stored, ulong version, List<LogRun> runs, ulong lsn)
    {
        var control = ControlState.Decode(stored);
        var records = new RecordAssembler();
        foreach (var run in runs)
        {
            byte[] frame = ledger.Log.Read(run.At) ?? throw new SegmentNotReadyException(NotReadyReason.Incomplete,
                $"the log at {new Lsn(run.From)} is corrupt and being repaired");
            foreach (var entry in LogFrame.Parse(frame).Entries)
            {
                ulong end = entry.End.Value;
                if (end <= version || end <= run.From || end > lsn || end > run.To)
                {
                    continue;
                }

                if (entry.Kind == LogEntryKind.Import)
                {
                    control = ImportItem.CountersOf(entry) ?? control;
                }
                else if (records.TryTake(entry, out var record))
                {
                    if (control.Version != context.Options.PgVersion)
                    {
                        throw new SegmentNotReadyException(NotReadyReason.NotApplied,
                            $"the WAL at {record.Start} follows data of PostgreSQL {(int)control.Version} that is not upgraded");
                    }

                    control.Apply(control.Version, record);
                }
            }
        }

        return control.Encode();
    }
}
