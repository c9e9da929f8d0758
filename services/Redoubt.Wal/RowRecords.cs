using Redoubt.Wal.Redo;

namespace Redoubt.Wal;

/// <summary>Reads from WAL records how they change the rows that queries see. The fields are the same in 17, 18 and 19.</summary>
public static class RowRecords
{
    // catalog/pg_control.h, commands/dbcommands_xlog.h
    private const byte CheckpointShutdown = 0x00;
    private const byte EndOfRecovery = 0x90;
    private const byte FullPageImage = 0xB0;
    private const byte DatabaseDrop = 0x20;

    /// <summary>True when the record's blocks of main forks may show other rows afterwards. Locking and pruning change none.</summary>
    public static bool ChangesRows(in WalRecord record) => record.Rmgr switch
    {
        RmgrId.Heap => (record.Info & HeapRecord.OpMask) is not (HeapRecord.Lock or HeapRecord.Truncate),
        RmgrId.Heap2 => (record.Info & HeapRecord.OpMask) == HeapRecord.MultiInsert,
        RmgrId.Xlog => (record.Info & 0xF0) == FullPageImage,
        RmgrId.Sequence or RmgrId.Generic => true,
        _ => false,
    };

    /// <summary>The rows that a record changes in the relation of its first block. Taking back a speculative insert counts -1.</summary>
    /// <exception cref="WalFormatException">The record's inside contradicts itself.</exception>
    public static (int Inserted, int Updated, int Deleted) CountsOf(in WalRecord record, ReadOnlySpan<byte> mainData)
    {
        var reader = new ByteReader(record.Start, mainData);
        switch (record.Rmgr, (byte)(record.Info & HeapRecord.OpMask))
        {
            case (RmgrId.Heap, HeapRecord.Insert):
                return (1, 0, 0);
            case (RmgrId.Heap, HeapRecord.Update or HeapRecord.HotUpdate):
                return (0, 1, 0);
            case (RmgrId.Heap, HeapRecord.Delete):
                return (reader.Take(HeapRecord.DeleteLength)[^1] & HeapRecord.DeleteIsSuper) != 0 ? (-1, 0, 0) : (0, 0, 1);
            case (RmgrId.Heap2, HeapRecord.MultiInsert):
                reader.Take(2);
                return (reader.UInt16(), 0, 0);
            default:
                return default;
        }
    }

    /// <summary>The database whose files a record of <see cref="RmgrId.Database"/> creates, copies or drops.</summary>
    /// <exception cref="WalFormatException">The record is malformed.</exception>
    public static (uint Oid, bool IsDropped) DatabaseOf(in WalRecord record)
    {
        RecordParts.Parse(record, out var parts);
        return (new ByteReader(record.Start, parts.MainData).UInt32(), (record.Info & 0xF0) == DatabaseDrop);
    }

    /// <summary>True for a record at which no transaction is open, except prepared ones.</summary>
    public static bool IsRestart(in WalRecord record) =>
        record.Rmgr == RmgrId.Xlog && (record.Info & 0xF0) is CheckpointShutdown or EndOfRecovery;

    /// <summary>The content of a transactional message (<c>xl_logical_message</c>); empty unless it has a prefix.</summary>
    /// <param name="record">Of <see cref="RmgrId.LogicalMessage"/>.</param>
    /// <param name="prefix">With its closing zero.</param>
    /// <exception cref="WalFormatException">The record's inside contradicts itself.</exception>
    public static ReadOnlySpan<byte> MessageOf(in WalRecord record, ReadOnlySpan<byte> prefix, out uint database)
    {
        RecordParts.Parse(record, out var parts);
        var reader = new ByteReader(record.Start, parts.MainData);
        database = reader.UInt32();
        bool isTransactional = reader.Take(4)[0] != 0;
        reader.Take(16);
        return isTransactional && reader.Rest.StartsWith(prefix) ? reader.Rest[prefix.Length..] : [];
    }
}
