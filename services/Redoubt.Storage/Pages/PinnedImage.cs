using Redoubt.Storage.Rocks;
using Redoubt.Wal;

namespace Redoubt.Storage.Pages;

/// <summary>Repairs a page at a pin: it stores a peer's image of the page in place of rows that are corrupt.</summary>
/// <remarks>
/// A read stops at the newest image, so an image in the middle of a run would hide the rest of that run. A run that reaches across the pin
/// is therefore split. The end of a corrupt run is unknown, so a deliberately corrupt row is written after the image: reads above the
/// pin then keep failing until they are repaired too.
/// </remarks>
internal static class PinnedImage
{
    /// <summary>A deliberately invalid row value, which fails <see cref="RowValue.Open"/>.</summary>
    private static ReadOnlySpan<byte> Lost => [0];

    /// <summary>Writes the image, whole or not at all.</summary>
    /// <param name="store">The store. It must have all versions up to the pin, as seen under <see cref="PageStore.Rewriting"/>.</param>
    /// <returns>False when the store has no row of the page that a read at the pin needs.</returns>
    /// <exception cref="StoreCorruptException">A block of the store itself is damaged.</exception>
    public static bool Put(PageStore store, in PageKey key, ulong at, ReadOnlySpan<byte> page)
    {
        using var rewriting = store.Rewriting.EnterScope();
        using var view = new PageView(store);
        using var batch = new WriteBatch();
        byte[] seek = KeyOf(key, at, StoreKeys.AfterAll);
        var rows = view.Rows;
        rows.SeekForPrev(seek);
        if (!rows.Valid())
        {
            PageStore.Check(rows);
            return false;
        }

        byte[] rowKey = rows.GetKeySpan().ToArray();
        if (!rowKey.AsSpan().StartsWith(seek.AsSpan(0, StoreKeys.PagePrefix)) || StoreKeys.PageLsn(rowKey) <= view.Floor(key, at))
        {
            return false;
        }

        ulong version;
        try
        {
            version = StoreKeys.IsMadeImage(rowKey) ? StoreKeys.PageLsn(rowKey) : EndAt(at, key, rowKey, rows.GetValueSpan(), batch);
        }
        catch (StoreCorruptException)
        {
            // The row is corrupt, so its end is unknown, except that it is at or below the applied LSN.
            ulong applied = store.ReadApplied();
            version = Math.Max(StoreKeys.PageLsn(rowKey), Math.Min(at, applied));
            batch.Clear();
            batch.Put(rowKey, Lost);
            if (applied > at && !HasRowAt(rows, key, at + 1))
            {
                batch.Put(KeyOf(key, at + 1, 0), Lost);
            }
        }

        batch.Put(KeyOf(key, version, StoreKeys.AfterAll), RowValue.OfImage(page));
        store.Write(batch);
        return true;
    }

    /// <summary>Splits a run at an LSN, if it reaches beyond it. The later changes get a row of their own.</summary>
    /// <returns>The LSN of the row's last change at or below that LSN.</returns>
    private static ulong EndAt(ulong at, in PageKey key, byte[] rowKey, ReadOnlySpan<byte> value, WriteBatch batch)
    {
        ulong last = StoreKeys.PageLsn(rowKey);
        var payload = RowValue.Open(key, last, value, out var kind);
        if (kind == RowKind.Image)
        {
            return last;
        }

        ChangeRun head = new(), tail = new();
        head.Start(last, 0, kind == RowKind.FirstChange);
        for (var run = new ChangeRunReader(key, last, payload); run.MoveNext();)
        {
            if (run.Lsn <= at)
            {
                last = run.Lsn;
            }
            else if (tail.Count == 0)
            {
                tail.Start(run.Lsn, 0, startsPage: false);
            }

            (run.Lsn <= at ? head : tail).AddEncoded(run.Lsn, payload.Slice(run.Offset, run.Length));
        }

        if (tail.Count > 0)
        {
            batch.Put(rowKey, head.Seal());
            batch.Put(KeyOf(key, tail.First, 0), tail.Seal());
        }

        return last;
    }

    /// <summary>True if the page has a row with ordinal 0 at exactly this LSN. The run before it must then end below that LSN.</summary>
    private static bool HasRowAt(Iterator rows, in PageKey key, ulong lsn)
    {
        byte[] seek = KeyOf(key, lsn, 0);
        rows.Seek(seek);
        return rows.Valid() && rows.GetKeySpan().SequenceEqual(seek);
    }

    private static byte[] KeyOf(in PageKey key, ulong lsn, ushort ordinal)
    {
        var rowKey = new byte[StoreKeys.PageLength];
        StoreKeys.WritePage(rowKey, key, lsn, ordinal);
        return rowKey;
    }
}
