using Redoubt.Storage.Pages;
using Redoubt.Wal;

namespace Redoubt.Storage.Confirmation;

/// <summary>Checksums by which copies compare a base backup. A page of zeros equals an absent one, as it does for a reader.</summary>
internal static class Digests
{
    public static readonly uint OfZeros = Crc32C.Compute(new byte[PageRedo.PageSize]);

    /// <summary>The checksum of a row with a fork's size or an SLRU page; 0 for other rows.</summary>
    public static uint OfRow(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value) =>
        key[0] == StoreKeys.ForkSize || StoreRows.ImageOf(key, value).ContainsAnyExcept((byte)0)
            ? Crc32C.Append(Crc32C.Append(Crc32C.Initial, key), value)
            : 0;
}
