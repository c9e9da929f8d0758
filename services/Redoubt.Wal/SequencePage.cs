using System.Buffers.Binary;

namespace Redoubt.Wal;

/// <summary>
/// Reads and logs a sequence's only page (commands/sequence.c). A sequence's WAL record reserves up to 32 values ahead, and those are then
/// handed out without WAL. Two versions of the page with the same LSN can thus differ.
/// </summary>
public static class SequencePage
{
    internal const uint Magic = 0x1717;

    private const int SpecialAt = 16, Special = PageRedo.PageSize - 8, FirstItemAt = 24;
    private const int HeaderLengthAt = 22; // t_hoff, access/htup_details.h
    private const int UnusedAt = 8; // log_cnt, behind last_value
    private const byte Log = 0x00; // XLOG_SEQ_LOG
    private const byte WillInit = 0x40; // BKPBLOCK_WILL_INIT, access/xlogrecord.h

    public static bool Is(ReadOnlySpan<byte> page) => BinaryPrimitives.ReadUInt16LittleEndian(page[SpecialAt..]) == Special
        && BinaryPrimitives.ReadUInt32LittleEndian(page[Special..]) == Magic;

    /// <summary>A sequence's <c>last_value</c>, and its <c>log_cnt</c>: how many values may follow without WAL.</summary>
    public static (long LastValue, long Unlogged) Read(ReadOnlySpan<byte> page)
    {
        var tuple = TupleOf(page);
        var values = tuple[tuple[HeaderLengthAt]..];
        return (BinaryPrimitives.ReadInt64LittleEndian(values), BinaryPrimitives.ReadInt64LittleEndian(values[UnusedAt..]));
    }

    /// <summary>The tuple that gives back the values that a record has reserved and nobody has used.</summary>
    /// <param name="page">As a server that has stopped cleanly left it. Any earlier version would hand out values twice.</param>
    /// <param name="record">End of the sequence's last record.</param>
    /// <returns>Null if no reserved value is left, or if the page's LSN is not that record's.</returns>
    public static byte[]? ExactTuple(ReadOnlySpan<byte> page, Lsn record)
    {
        if (LsnOf(page) != record || !Is(page))
        {
            return null;
        }

        byte[] tuple = TupleOf(page).ToArray();
        var unused = tuple.AsSpan(tuple[HeaderLengthAt] + UnusedAt, sizeof(long));
        if (BinaryPrimitives.ReadInt64LittleEndian(unused) == 0)
        {
            return null;
        }

        unused.Clear(); // so whoever replays it writes a record before the next value
        return tuple;
    }

    /// <summary>Whether a page holds the <see cref="ExactTuple"/> of an earlier one.</summary>
    public static bool IsExactVersion(ReadOnlySpan<byte> page, ReadOnlySpan<byte> earlier) =>
        Is(page) && ExactTuple(earlier, LsnOf(earlier)) is { } tuple && TupleOf(page).SequenceEqual(tuple);

    /// <summary>The record that <c>setval</c> would write for a tuple.</summary>
    /// <param name="control">The state at the end of the WAL, which the record continues.</param>
    public static MadeRecord Record(ControlState control, in RelFileLocator rel, byte[] tuple)
    {
        byte[] file = new byte[12];
        BinaryPrimitives.WriteUInt32LittleEndian(file, rel.SpcOid);
        BinaryPrimitives.WriteUInt32LittleEndian(file.AsSpan(4), rel.DbOid);
        BinaryPrimitives.WriteUInt32LittleEndian(file.AsSpan(8), rel.RelNumber);

        // XLogRecordBlockHeader of reference 0 in the main fork, without data; then the file, and block 0.
        byte[] reference = [0, WillInit, 0, 0, .. file, 0, 0, 0, 0];
        byte[] data = [.. file, .. tuple];
        return control.MakeRecord(RmgrId.Sequence, Log, xid: 0, data, reference);
    }

    public static Lsn LsnOf(ReadOnlySpan<byte> page) =>
        new(((ulong)BinaryPrimitives.ReadUInt32LittleEndian(page) << 32) | BinaryPrimitives.ReadUInt32LittleEndian(page[4..]));

    private static ReadOnlySpan<byte> TupleOf(ReadOnlySpan<byte> page)
    {
        // ItemIdData, storage/itemid.h: 15 bits of offset, 2 of flags, 15 of length.
        uint item = BinaryPrimitives.ReadUInt32LittleEndian(page[FirstItemAt..]);
        return page.Slice((int)(item & 0x7FFF), (int)(item >> 17));
    }
}
