using System.Runtime.InteropServices;
using Redoubt.Wal;

namespace Redoubt.Storage.Pages;

/// <content>Free space of pages: marked here, found out later by <see cref="FreeSpaceTable"/>.</content>
internal sealed partial class ApplyBatch
{
    /// <remarks>The map's fork grows with the heap, as PostgreSQL's redo makes it grow, so that a data directory is made with a map.</remarks>
    private void MarkSpace(in BlockChange change, ChangeRun? run)
    {
        var effect = change.Rmgr is RmgrId.Heap or RmgrId.Heap2 ? HeapSpace.Of(_version, change) : IndexSpace.Of(change);
        if (effect == SpaceEffect.None || effect == run?.Marked
            || (effect == SpaceEffect.Reused && SizeOf(change.Key.Rel, (byte)Fork.FreeSpaceMap) is null or 0))
        {
            return;
        }

        var key = change.Key;
        if (run is not null)
        {
            run.Marked = effect;
            var bit = HeapStripe.Bit(key.Block);
            ref var marks = ref CollectionsMarshal.GetValueRefOrAddDefault(_writer.Marks, HeapStripe.Of(key), out _);
            marks |= new StaleBlocks(bit, effect == SpaceEffect.Freed ? bit : 0);
        }

        Grow(new PageKey(key.Rel, Fork.FreeSpaceMap, FreeSpaceMap.BlocksFor(key.Block) - 1));
    }

    private void CopyFreeSpace(DatabaseId database, DatabaseId template)
    {
        byte[] prefix = StoreKeys.Numbers(template.SpcOid, template.DbOid), stale = [StoreKeys.FreeSpaceStale, .. prefix];
        using (var scan = _store.NewIterator(scan: true))
        {
            for (scan.Seek(stale); scan.Valid() && scan.GetKeySpan().StartsWith(stale); scan.Next())
            {
                _writer.Marks[InCopy(StoreKeys.ReadStripe(scan.GetKeySpan()))] = StaleBlocks.All;
            }

            PageStore.Check(scan);
        }

        Span<byte> key = stackalloc byte[StoreKeys.StripeLength];
        foreach (var (stripe, row) in _store.FreeSpace.Rows(prefix))
        {
            StoreKeys.WriteStripe(key, StoreKeys.FreeSpace, InCopy(stripe));
            Put(key, row.Bytes);
        }

        HeapStripe InCopy(in HeapStripe source) => source with { Rel = new RelFileLocator(database, source.Rel.RelNumber) };
    }
}
