using System.Buffers.Binary;
using Google.Protobuf;
using Redoubt.Protocol.V1;
using Redoubt.Storage.Rocks;
using Redoubt.Wal;

namespace Redoubt.Storage.Pages;

/// <summary>Encodes store rows for transfer: u16 key length, u32 value length, key, value.</summary>
internal sealed class StoreRows
{
    private const int HeaderLength = sizeof(ushort) + sizeof(int);
    private readonly List<byte[]> _rows = [];

    public void Add(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        var row = new byte[HeaderLength + key.Length + value.Length];
        BinaryPrimitives.WriteUInt16LittleEndian(row, (ushort)key.Length);
        BinaryPrimitives.WriteInt32LittleEndian(row.AsSpan(2), value.Length);
        key.CopyTo(row.AsSpan(HeaderLength));
        value.CopyTo(row.AsSpan(HeaderLength + key.Length));
        _rows.Add(row);
    }

    public void AddImage(in PageKey key, ulong at, ReadOnlySpan<byte> page)
    {
        Span<byte> row = stackalloc byte[StoreKeys.PageLength];
        StoreKeys.WritePage(row, key, at, StoreKeys.AfterAll);
        Add(row, RowValue.OfImage(page));
    }

    /// <summary>The page in a row of <see cref="AddImage"/>; empty for any other row.</summary>
    public static ReadOnlySpan<byte> ImageOf(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value) =>
        key[0] == StoreKeys.Page ? value[RowValue.HeaderLength..] : [];

    /// <summary>Splits the rows into at least one piece, each of about the given size. No row is split.</summary>
    public IEnumerable<(ReadOnlyMemory<byte> Bytes, bool IsLast)> Pieces(int bytes)
    {
        int next = 0;
        do
        {
            var piece = new MemoryStream();
            while (next < _rows.Count && piece.Length < bytes)
            {
                piece.Write(_rows[next++]);
            }

            yield return (piece.GetBuffer().AsMemory(0, (int)piece.Length), next == _rows.Count);
        }
        while (next < _rows.Count);
    }

    /// <summary>As <see cref="Pieces"/>, with checksums.</summary>
    /// <param name="areLast">No rows follow these.</param>
    public IEnumerable<BaseChunk> Chunks(int bytes, bool areLast) => Pieces(bytes).Select(piece => new BaseChunk
    {
        Rows = UnsafeByteOperations.UnsafeWrap(piece.Bytes),
        Crc32C = Crc32C.Compute(piece.Bytes.Span),
        Last = areLast && piece.IsLast,
    });

    public static void RequireSound(BaseChunk chunk)
    {
        if (Crc32C.Compute(chunk.Rows.Span) != chunk.Crc32C)
        {
            throw new StoreCorruptException("the source sent a damaged chunk");
        }
    }

    /// <param name="at">Their LSN.</param>
    /// <param name="keys">n × 17 bytes.</param>
    /// <param name="pages">As many; empty: there is none.</param>
    public static void PutImages(WriteBatch batch, ulong at, ReadOnlySpan<byte> keys, ReadOnlySpan<ReadOnlyMemory<byte>> pages) =>
        PutImages(batch.Put, at, keys, pages);

    public static void PutImages(SortedFile file, ulong at, ReadOnlySpan<byte> keys, ReadOnlySpan<ReadOnlyMemory<byte>> pages) =>
        PutImages(file.Put, at, keys, pages);

    private static void PutImages(
        Action<ReadOnlySpan<byte>, ReadOnlySpan<byte>> put, ulong at, ReadOnlySpan<byte> keys, ReadOnlySpan<ReadOnlyMemory<byte>> pages)
    {
        Span<byte> row = stackalloc byte[StoreKeys.PageLength], value = stackalloc byte[RowValue.ImageLength];
        for (int i = 0; i < pages.Length; i++)
        {
            if (!pages[i].IsEmpty)
            {
                StoreKeys.WritePage(row, PageKey.Read(keys[(i * PageKey.EncodedLength)..]), at, StoreKeys.AfterAll);
                put(row, value[..RowValue.WriteImage(value, pages[i].Span)]);
            }
        }
    }

    /// <summary>Decodes received rows, and passes each key and value to a callback.</summary>
    /// <exception cref="StoreCorruptException">The bytes end in the middle of a row.</exception>
    public static void ForEach(ReadOnlySpan<byte> rows, Action<ReadOnlySpan<byte>, ReadOnlySpan<byte>> take)
    {
        while (rows.Length > 0)
        {
            int key = rows.Length < HeaderLength ? 0 : BinaryPrimitives.ReadUInt16LittleEndian(rows);
            int value = rows.Length < HeaderLength ? 0 : BinaryPrimitives.ReadInt32LittleEndian(rows[2..]);
            if (value < 0 || key == 0 || rows.Length - HeaderLength < (long)key + value)
            {
                throw new StoreCorruptException("a chunk of store rows ends in the middle of one");
            }

            take(rows.Slice(HeaderLength, key), rows.Slice(HeaderLength + key, value));
            rows = rows[(HeaderLength + key + value)..];
        }
    }
}
