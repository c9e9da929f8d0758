using System.Buffers.Binary;
using Redoubt.Storage.Rocks;
using Redoubt.Wal;

namespace Redoubt.Storage.Pages;

/// <summary>
/// Keeps <see cref="ChangeMarks"/> in the page store, in the same write batch as the applied LSN (docs/decisions/0269). For one thread.
/// </summary>
/// <remarks>
/// The head row has u64 <see cref="ChangeMarks.Since"/>, u64 applied LSN, u32 number of rows, and u32 CRC-32C of those rows. The key of row
/// n is the head's key followed by n. A row is a list of marks, each a key range and a u64 LSN.
/// </remarks>
internal sealed class MarkJournal
{
    private const int HeadLength = 24;
    private const int MarkLength = KeyRange.EncodedLength + sizeof(ulong);

    /// <summary>A longer row would go into a blob file, and keep all of that file on the disk.</summary>
    private const int MarksPerRow = 4000 / MarkLength;

    /// <summary>Loading a row costs about as much as loading this many marks.</summary>
    private const int RowCost = 8;

    /// <summary>The 1 is the format. It sorts before the applied LSN, so that a backward seek from a page meets no deleted rows.</summary>
    private static readonly byte[] Head = "Maltered1"u8.ToArray();
    private int _rows;
    private int _cost;
    private uint _crc = Crc32C.Initial;

    /// <summary>Loads the marks. They begin anew if anything else has moved the applied LSN, such as an older release.</summary>
    public MarkJournal(PageStore store, ulong applied)
    {
        var loaded = TryLoad(store, applied);
        Marks = loaded ?? new ChangeMarks(applied);
        IsKept = loaded is not null;
        Marks.Through = applied;
        if (IsKept)
        {
            Marks.TakeUnsaved(all: true);
        }
    }

    public ChangeMarks Marks { get; }

    /// <summary>True once the store has a valid journal. From then on, every batch must append its marks.</summary>
    public bool IsKept { get; private set; }

    /// <summary>Adds the new marks to the batch that has this applied LSN. The journal is void if that batch fails.</summary>
    public void Append(WriteBatch batch, ulong applied)
    {
        bool beginsAnew = !IsKept || _cost > (3 * Marks.Count) + (64 * RowCost);
        if (beginsAnew)
        {
            while (_rows > 0)
            {
                batch.Delete(KeyOf(--_rows));
            }

            _cost = 0;
            _crc = Crc32C.Initial;
            IsKept = true;
        }

        foreach (var marks in Marks.TakeUnsaved(all: beginsAnew).Chunk(MarksPerRow))
        {
            var row = new byte[marks.Length * MarkLength];
            for (int i = 0; i < marks.Length; i++)
            {
                marks[i].Key.Write(row.AsSpan(i * MarkLength));
                BinaryPrimitives.WriteUInt64LittleEndian(row.AsSpan((i * MarkLength) + KeyRange.EncodedLength), marks[i].Value);
            }

            batch.Put(KeyOf(_rows++), row);
            Count(row);
        }

        Span<byte> head = stackalloc byte[HeadLength];
        BinaryPrimitives.WriteUInt64LittleEndian(head, Marks.Since);
        BinaryPrimitives.WriteUInt64LittleEndian(head[8..], applied);
        BinaryPrimitives.WriteInt32LittleEndian(head[16..], _rows);
        BinaryPrimitives.WriteUInt32LittleEndian(head[20..], _crc);
        batch.Put(Head, head);
    }

    private static byte[] KeyOf(int row) => [.. Head, .. StoreKeys.Number((ulong)row)];

    private void Count(byte[] row) => (_cost, _crc) = (_cost + RowCost + (row.Length / MarkLength), Crc32C.Append(_crc, row));

    private ChangeMarks? TryLoad(PageStore store, ulong applied)
    {
        try
        {
            if (store.Get(Head) is not { Length: HeadLength } head)
            {
                return null;
            }

            var marks = new ChangeMarks(BinaryPrimitives.ReadUInt64LittleEndian(head));
            for (; _rows < BinaryPrimitives.ReadInt32LittleEndian(head.AsSpan(16)) && store.Get(KeyOf(_rows)) is { } row; _rows++)
            {
                Count(row);
                for (var rest = row.AsSpan(); rest.Length >= MarkLength; rest = rest[MarkLength..])
                {
                    marks.Mark(KeyRange.Read(rest), BinaryPrimitives.ReadUInt64LittleEndian(rest[KeyRange.EncodedLength..]));
                }
            }

            bool isCurrent = BinaryPrimitives.ReadUInt64LittleEndian(head.AsSpan(8)) == applied;
            return isCurrent && BinaryPrimitives.ReadUInt32LittleEndian(head.AsSpan(20)) == _crc ? marks : null;
        }
        catch (RocksDbException)
        {
            // Marks only save work. The scrubber reports a damaged file.
            return null;
        }
    }
}
