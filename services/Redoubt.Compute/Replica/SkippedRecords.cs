using System.Collections.Concurrent;
using Redoubt.Compute.Cache;
using Redoubt.Compute.Postgres;
using Redoubt.Wal;

namespace Redoubt.Compute.Replica;

/// <summary>Tracks the records that pgshim skips because their pages are not cached (skip.c). Thread-safe.</summary>
/// <param name="marks">Says whether pgshim skips at all.</param>
/// <param name="exists">False for a relation that has been dropped.</param>
internal sealed class SkippedRecords(SkipMarks marks, Func<RelFileLocator, bool> exists)
{
    // access/heapam_xlog.h
    private const int HeapOpMask = 0x70;
    private const int HeapInplace = 0x70;

    private const int LeastPruned = 1024;

    private readonly ConcurrentDictionary<RelFileLocator, bool> _tables = [];
    private int _untilPruning = LeastPruned;

    /// <summary>True if no page should be fetched for a record. The few that are replayed all the same fetch their own.</summary>
    public bool Admit(in WalRecord record, in RecordParts parts)
    {
        bool isHeap = record.Rmgr == RmgrId.Heap2 || (record.Rmgr == RmgrId.Heap && (record.Info & HeapOpMask) != HeapInplace);
        if (parts.BlockCount == 0)
        {
            return false;
        }

        bool outdatesMap = isHeap ? marks.IsSkipping : IndexSpace.MayFree(record.Rmgr, (byte)(record.Info & 0xF0));
        if (outdatesMap && !_tables.ContainsKey(parts.Blocks[0].Rel))
        {
            PruneNowAndThen();
            _tables[parts.Blocks[0].Rel] = true;
        }

        if ((!isHeap && record.Rmgr != RmgrId.Btree) || !marks.IsSkipping)
        {
            return false;
        }

        foreach (ref readonly var block in parts.Blocks)
        {
            if (block.HasImage)
            {
                return false;
            }
        }

        return true;
    }

    /// <summary>
    /// Makes the noted relations' free space maps absent, so that their pages come from storage. Call it when PostgreSQL has stopped for a
    /// promotion. Skipped records have not updated or extended their tables' maps, and replay never updates the map of an index.
    /// </summary>
    public void ResetFreeSpace(DataDirectory directory, PgVersion version, DeferredFiles deferred)
    {
        foreach (var table in _tables.Keys)
        {
            deferred.Settle(table, Fork.Main);
            deferred.Settle(table, Fork.FreeSpaceMap);
            long blocks = 0;
            for (uint segment = 0; directory.LengthOf(RelPath.RelationFile(version, table, Fork.Main, segment)) is { } length; segment++)
            {
                blocks += length / PageRedo.PageSize;
            }

            if (blocks > 0)
            {
                directory.ResetFreeSpace(table, FreeSpaceMap.BlocksFor((uint)(blocks - 1)));
            }
        }
    }

    /// <summary>Removes dropped relations from the set, each time that the set has about doubled.</summary>
    private void PruneNowAndThen()
    {
        if (Interlocked.Decrement(ref _untilPruning) == 0)
        {
            foreach (var table in _tables.Keys.Where(table => !exists(table)))
            {
                _tables.TryRemove(table, out _);
            }

            Volatile.Write(ref _untilPruning, Math.Max(LeastPruned, _tables.Count));
        }
    }
}
