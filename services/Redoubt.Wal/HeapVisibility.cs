using Redoubt.Wal.Redo;

namespace Redoubt.Wal;

/// <summary>The all-visible flag of a heap page, which a record can set without moving the page's LSN.</summary>
public static class HeapVisibility
{
    /// <summary>True for a record that only sets the flag: Heap2 VISIBLE, and since 19 a prune record that prunes nothing.</summary>
    public static bool IsOnlyChange(PgVersion version, in WalRecord record, in RecordParts parts) =>
        HeapRecord.OnlySetsVisible(version, record.Rmgr, record.Info, parts.MainData);
}
