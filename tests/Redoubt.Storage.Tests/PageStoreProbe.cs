using Redoubt.Storage.Pages;
using Redoubt.Storage.Volumes;
using Redoubt.Wal;

namespace Redoubt.Storage.Tests;

/// <summary>What tests do to a segment's page store behind its back.</summary>
internal static class PageStoreProbe
{
    /// <summary>Makes the page store durable at once.</summary>
    public static void FlushNow(this Segment segment)
    {
        using var lease = segment.Store.Acquire();
        lease.Store.Flush();
    }

    /// <summary>Spoils the stored row that has the newest change of a page at an LSN, as a bad disk would.</summary>
    public static void SpoilRow(this Segment segment, PageKey key, ulong lsn)
    {
        Span<byte> seek = stackalloc byte[StoreKeys.PageLength];
        StoreKeys.WritePage(seek, key, lsn, StoreKeys.AfterAll);
        using var lease = segment.Store.Acquire();
        using var iterator = lease.Store.NewIterator();
        iterator.SeekForPrev((ReadOnlySpan<byte>)seek);
        if (!iterator.Valid() || !iterator.GetKeySpan().StartsWith(seek[..StoreKeys.PagePrefix]))
        {
            throw new ArgumentException($"no row of {key} at {new Lsn(lsn)}");
        }

        byte[] value = iterator.GetValueSpan().ToArray();
        value[^1] ^= 1;
        lease.Store.Put(iterator.GetKeySpan(), value);
    }

    /// <summary>A page's rows on the first copy: LSN of the row, changes in it (0: an image).</summary>
    public static List<(ulong Lsn, int Changes)> Rows(this TestVolume volume, PageKey key)
    {
        byte[] seek = new byte[StoreKeys.PageLength];
        StoreKeys.WritePage(seek, key, 0, 0);
        using var lease = volume.Server(0).Host.Segments[0].Store.Acquire();
        using var iterator = lease.Store.NewIterator();
        var found = new List<(ulong, int)>();
        for (iterator.Seek(seek); iterator.Valid() && iterator.GetKeySpan().StartsWith(seek.AsSpan(0, StoreKeys.PagePrefix)); iterator.Next())
        {
            ulong lsn = StoreKeys.PageLsn(iterator.GetKeySpan());
            found.Add((lsn, RowValue.Peek(lsn, iterator.GetValueSpan()).Changes));
        }

        return found;
    }
}
