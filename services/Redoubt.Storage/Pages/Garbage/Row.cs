namespace Redoubt.Storage.Pages.Garbage;

/// <summary>One stored version of a key, as the garbage collector sees it.</summary>
/// <param name="First">LSN in its key.</param>
/// <param name="Last">Newest LSN in it.</param>
/// <param name="Kind">Set only for a page's row.</param>
/// <param name="Changes">The number of changes in a page's row.</param>
/// <param name="IsUnread">The value is in a blob file, and only the key is known.</param>
internal readonly record struct Row(byte[] Key, ulong First, ulong Last, RowKind Kind, int Changes, bool IsUnread)
{
    /// <summary>The size of the value, if that was read.</summary>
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
