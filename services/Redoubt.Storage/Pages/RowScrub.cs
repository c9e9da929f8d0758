using Redoubt.Wal;

namespace Redoubt.Storage.Pages;

/// <summary>Checks the CRC of every page row, in slices, and starts again at the end.</summary>
internal sealed class RowScrub
{
    private byte[] _cursor = [StoreKeys.Page];

    /// <summary>Reads about <paramref name="mostBytes"/>, and adds the page of each bad row to <paramref name="damaged"/>.</summary>
    /// <returns>The bytes that were read, and whether the last row was among them.</returns>
    /// <exception cref="StoreCorruptException">A block of the store itself is damaged.</exception>
    public (long Bytes, bool HasEnded) Slice(PageStore store, long mostBytes, List<PageKey> damaged)
    {
        using var scan = store.NewIterator(scan: true);
        long bytes = 0;
        for (scan.Seek(_cursor); scan.Valid() && scan.GetKeySpan()[0] == StoreKeys.Page; scan.Next())
        {
            var key = scan.GetKeySpan();
            if (bytes >= mostBytes)
            {
                PageStore.Check(scan);
                _cursor = key.ToArray();
                return (bytes, false);
            }

            var value = scan.GetValueSpan();
            bytes += key.Length + value.Length;
            var page = PageKey.Read(key[1..]);
            try
            {
                RowValue.Open(page, StoreKeys.PageLsn(key), value, out _);
            }
            catch (StoreCorruptException)
            {
                damaged.Add(page);
            }
        }

        PageStore.Check(scan);
        store.CheckFiles();
        _cursor = [StoreKeys.Page];
        return (bytes, true);
    }
}
