using System.Text;
using Redoubt.Storage.Pages;
using Redoubt.Storage.Snapshots;
using Redoubt.Wal;

namespace Redoubt.Storage.Segments;

/// <summary>Finds the WAL and the pins that PostgreSQL's replication slots still need.</summary>
internal static class SlotRetention
{
    /// <summary>
    /// From where on slots need the log: the start of PostgreSQL's file, which consumers may ask for, or as much of that file as there is.
    /// A slot whose log has gone holds none.
    /// </summary>
    /// <param name="logStart">Where the log that there is begins.</param>
    /// <returns><see cref="ulong.MaxValue"/> when no slot needs any.</returns>
    public static ulong NeededFrom(PageStore store, ulong logStart)
    {
        ulong needed = ulong.MaxValue;
        store.ForEachNewest(StoreKeys.SmallFile, Encoding.UTF8.GetBytes(KeptFile.Slots), ulong.MaxValue, (_, value) =>
        {
            if (value[0] == 1 && KeptFile.RestartOf(value.AsSpan(1)) is { IsValid: true } restart && restart.Value >= logStart)
            {
                needed = Math.Min(needed, Math.Max(WalAddress.SegmentStart(restart).Value, logStart));
            }
        });
        return needed;
    }

    /// <summary>The pins of change streams whose slots were dropped or invalidated after them. Such a stream may never unpin.</summary>
    public static List<SnapshotPin> Orphans(PageStore store, IEnumerable<SnapshotPin> pins) =>
    [
        .. pins.Where(pin => pin.IsInForce() && pin.IsOfStream()
            && StoreKeys.PathName(KeptFile.PathOfSlot(pin.Name[SnapshotPin.StreamPrefix.Length..])) is var name
            && store.Newest(StoreKeys.SmallFile, name, ulong.MaxValue, out ulong saved) is { } value && saved > pin.At
            && (value[0] == 0 || !KeptFile.RestartOf(value.AsSpan(1)).IsValid)),
    ];
}
