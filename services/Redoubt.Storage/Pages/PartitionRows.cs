using Redoubt.Protocol;
using Redoubt.Storage.Rocks;
using Redoubt.Wal;

namespace Redoubt.Storage.Pages;

/// <summary>Deletes and copies the rows that belong to partitions: versions of relation pages, and their free space.</summary>
internal static class PartitionRows
{
    private const int SliceRows = 20_000;
    private const int BatchBytes = 4 << 20;

    /// <summary>Returns the partition of a row, or none for a row that every copy has.</summary>
    public static Partitions Of(ReadOnlySpan<byte> key) => key[0] switch
    {
        StoreKeys.Page => Partitions.Of(PageKey.Read(key[1..])),
        StoreKeys.FreeSpace or StoreKeys.FreeSpaceStale when StoreKeys.ReadStripe(key) is var stripe =>
            Partitions.Of(new PageKey(stripe.Rel, Fork.Main, stripe.First)),
        _ => Partitions.None,
    };

    /// <summary>Deletes the rows outside a store's partitions.</summary>
    /// <param name="deleted">Is called with the number of rows that each slice has deleted. It may wait, or throw.</param>
    /// <returns>The partitions whose rows are left.</returns>
    public static Partitions DeleteLeftovers(PageStore store, Action<long> deleted)
    {
        var held = store.Held.BeginCleaning();
        using var batch = new WriteBatch();
        for (byte[]? next = [0]; next is not null; batch.Clear())
        {
            long count = 0;
            using (var scan = store.NewWalk())
            {
                scan.Seek(next);
                for (int seen = 0; scan.Valid() && seen < SliceRows; scan.Next(), seen++)
                {
                    if (!held.Covers(Of(scan.GetKeySpan())))
                    {
                        batch.Delete(scan.GetKeySpan().ToArray());
                        count++;
                    }
                }

                PageStore.Check(scan);
                next = scan.Valid() ? scan.GetKeySpan().ToArray() : null;
            }

            // The lock keeps the Reclaimer from writing a row again just after it is deleted here.
            lock (store.Rewriting)
            {
                store.Write(batch);
            }

            deleted(count);
        }

        return held;
    }

    /// <summary>Copies the rows of some partitions, and all cuts: the other store may have collected one that hides a row.</summary>
    /// <param name="rows">An iterator over the source store.</param>
    /// <param name="into">The target, which must have applied as much WAL as the source.</param>
    /// <param name="copied">Is called with the size of each batch. It may throw.</param>
    public static void Copy(Iterator rows, Partitions partitions, PageStore into, Action<int> copied)
    {
        using var batch = new WriteBatch();
        int bytes = 0;
        for (rows.SeekToFirst(); rows.Valid(); rows.Next())
        {
            var key = rows.GetKeySpan();
            if (key[0] == StoreKeys.Cut || Of(key).Overlaps(partitions))
            {
                batch.Put(key, rows.GetValueSpan());
                bytes += key.Length + rows.GetValueSpan().Length;
            }

            if (bytes > BatchBytes)
            {
                into.Write(batch);
                batch.Clear();
                copied(bytes);
                bytes = 0;
            }
        }

        PageStore.Check(rows);
        into.Write(batch);
    }
}
