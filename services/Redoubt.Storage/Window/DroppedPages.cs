using Redoubt.Storage.Pages;

namespace Redoubt.Storage.Window;

/// <summary>Estimates what truncated and dropped relations take in a page store. They make next to no WAL.</summary>
internal static class DroppedPages
{
    /// <summary>For each LSN above a start at which forks shrank, their share of the store's bytes by number of blocks.</summary>
    /// <exception cref="StoreCorruptException">A block of the store is damaged.</exception>
    public static List<(ulong Lsn, long Bytes)> After(PageStore store, ulong start)
    {
        var removed = new Dictionary<ulong, long>();
        long all = 0, size = 0;
        byte[] fork = [];
        using var scan = store.NewIterator(scan: true);
        for (scan.Seek([StoreKeys.ForkSize]); scan.Valid() && scan.GetKeySpan()[0] == StoreKeys.ForkSize; scan.Next())
        {
            var key = scan.GetKeySpan();
            if (!key[..^8].SequenceEqual(fork))
            {
                fork = key[..^8].ToArray();
                size = 0;
            }

            long next = PageStore.DecodeSize(scan.GetValueSpan()) ?? 0;
            if (next < size && StoreKeys.LsnOf(key) is var lsn && lsn > start)
            {
                removed[lsn] = removed.GetValueOrDefault(lsn) + size - next;
            }

            all += Math.Max(0, next - size);
            size = next;
        }

        PageStore.Check(scan);
        double bytesPerBlock = (double)store.Bytes / Math.Max(1, all);
        return [.. removed.Select(drop => (drop.Key, (long)(drop.Value * bytesPerBlock)))];
    }
}
