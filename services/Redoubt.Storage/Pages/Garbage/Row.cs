namespace Redoubt.Storage.Pages.Garbage;

/// <summary>A version as the collector sees it.</summary>
/// <param name="First">LSN in its key.</param>
/// <param name="Last">Newest LSN in it.</param>
/// <param name="Kind">Of a page's row: what it is.</param>
/// <param name="Changes">Of a page's row: changes in it.</param>
/// <param name="IsUnread">It stands in a blob file, and only its key is known.</param>
internal readonly record struct Row(byte[] Key, ulong First, ulong Last, RowKind Kind, int Changes, bool IsUnread)
{
    /// <summary>Of its value, if that was read.</summary>
    public int Bytes { get; init; }

    /// <param name="value">Its value; empty when it stands in a blob file.</param>
    public static Row Of(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        byte[] copy = key.ToArray();
        if (key[0] != StoreKeys.Page)
        {
            ulong lsn = StoreKeys.LsnOf(key);
            return new Row(copy, lsn, lsn, default, 0, IsUnread: false) { Bytes = value.Length };
        }

        ulong first = StoreKeys.PageLsn(key);
        if (value.Length == 0)
        {
            bool image = StoreKeys.IsMadeImage(key);
            return new Row(copy, first, first, RowKind.Image, image ? 0 : 1, IsUnread: !image);
        }

        var (kind, last, changes) = RowValue.Peek(first, value);
        return new Row(copy, first, last, kind, changes, IsUnread: false) { Bytes = value.Length };
    }
}
