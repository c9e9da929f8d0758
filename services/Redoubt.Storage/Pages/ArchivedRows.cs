using System.Buffers.Binary;

namespace Redoubt.Storage.Pages;

/// <summary>
/// Converts <see cref="StoreRows"/> to and from a base backup of format 4. The LSN in a key is stored XOR the base backup's LSN, so
/// that an unchanged row has the same bytes in every base backup.
/// </summary>
internal static class ArchivedRows
{
    /// <summary>Turns archived rows into a store's.</summary>
    public static ReadOnlyMemory<byte> Decode(ReadOnlySpan<byte> rows, ulong at)
    {
        var decoded = new MemoryStream(rows.Length);
        StoreRows.ForEach(rows, (key, value) => Write(decoded, key, value, at));
        return decoded.GetBuffer().AsMemory(0, (int)decoded.Length);
    }

    /// <summary>Appends a row, converted in either direction.</summary>
    /// <returns>Its new key.</returns>
    public static ReadOnlySpan<byte> Write(MemoryStream to, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, ulong at)
    {
        Span<byte> lengths = stackalloc byte[6];
        BinaryPrimitives.WriteUInt16LittleEndian(lengths, (ushort)key.Length);
        BinaryPrimitives.WriteInt32LittleEndian(lengths[2..], value.Length);
        to.Write(lengths);
        to.Write(key);
        to.Write(value);
        var written = to.GetBuffer().AsSpan((int)to.Length - value.Length - key.Length, key.Length);
        int lsn = key.Length - sizeof(ulong) - (key[0] == StoreKeys.Page ? sizeof(ushort) : 0);
        if (key[0] != StoreKeys.FreeSpace && lsn > 0)
        {
            BinaryPrimitives.WriteUInt64BigEndian(written[lsn..], BinaryPrimitives.ReadUInt64BigEndian(key[lsn..]) ^ at);
        }

        return written;
    }
}
