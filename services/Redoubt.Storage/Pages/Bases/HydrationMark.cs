using System.Buffers.Binary;
using Redoubt.Wal;

namespace Redoubt.Storage.Pages.Bases;

/// <summary>The progress of copying a remote base. It is the store's row <c>Mhydrated</c>, which exists until the copy ends.</summary>
/// <param name="At">The LSN of the base's pages.</param>
/// <param name="Total">About how many there are.</param>
/// <param name="Cursor">The key of the last page that is copied; empty before the first.</param>
internal sealed record HydrationMark(ulong At, ulong Pages, ulong Total, byte[] Cursor)
{
    public static readonly byte[] Key = "Mhydrated"u8.ToArray();

    /// <summary>All pages below this key are copied. Seeding has written the SLRUs, whose keys come first.</summary>
    public PageKey LocalBelow => Cursor.Length == 0 ? KeyRange.Slrus.End : KeyRange.Next(PageKey.Read(Cursor));

    /// <summary>Null when the store has no such row.</summary>
    public static HydrationMark? Read(PageStore store) => store.Get(Key) is not { } row ? null : new HydrationMark(
        BinaryPrimitives.ReadUInt64LittleEndian(row),
        BinaryPrimitives.ReadUInt64LittleEndian(row.AsSpan(8)),
        BinaryPrimitives.ReadUInt64LittleEndian(row.AsSpan(16)),
        row[24..]);

    public HydrationMark After(PageImages chunk) => chunk.Pages.IsEmpty
        ? this
        : this with { Pages = Pages + (ulong)chunk.Pages.Length, Cursor = chunk.Keys[^PageKey.EncodedLength..].ToArray() };

    public void Write(PageStore store)
    {
        byte[] row = [.. new byte[24], .. Cursor];
        BinaryPrimitives.WriteUInt64LittleEndian(row, At);
        BinaryPrimitives.WriteUInt64LittleEndian(row.AsSpan(8), Pages);
        BinaryPrimitives.WriteUInt64LittleEndian(row.AsSpan(16), Total);
        store.Put(Key, row);
    }
}
