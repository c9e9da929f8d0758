using System.Buffers.Binary;

namespace Redoubt.Wal;

/// <summary>
/// Converts the base backup and the WAL of another server, so that a physical import can store them as a volume (docs/decisions/0197).
/// Records keep their LSNs. They are changed where needed, because a volume has only timeline 1, no gaps in its WAL and no data checksums.
/// </summary>
/// <remarks>
/// The other server's timeline stays in <c>PrevTimeLineID</c>, with the highest bit set. PostgreSQL reads that field only when the timeline
/// changes. The volume's first own checkpoint overwrites it.
/// </remarks>
public static class ForeignWal
{
    private const uint Foreign = 0x8000_0000;
    private const byte CheckpointShutdown = 0x00;
    private const byte CheckpointOnline = 0x10;
    private const byte EndOfRecovery = 0x90;
    private const byte OverwriteContRecord = 0xD0;
    private const byte DatabaseFileCopy = 0x00;
    private const byte StorageCreate = 0x10;

    /// <summary>Offset of <c>ThisTimeLineID</c> in CheckPoint and xl_end_of_recovery. <c>PrevTimeLineID</c> follows.</summary>
    private const int TimelinesAt = 8;

    /// <summary>The counters at the redo point of a running server's last checkpoint. Its files must be copied afterwards.</summary>
    /// <param name="pgControl">Its <c>global/pg_control</c>, read during a backup.</param>
    /// <exception cref="WalFormatException">The file is torn, or of another version or build.</exception>
    public static ControlState Begin(PgVersion version, ReadOnlySpan<byte> pgControl)
    {
        if (!ControlState.RedoOf(version, pgControl).IsValid)
        {
            throw new WalFormatException(Lsn.Invalid, $"pg_control is torn, or not of PostgreSQL {(int)version}.");
        }

        int crcAt = VersionFormat.Of(version).ControlCrcOffset;
        Span<byte> file = pgControl.ToArray();
        BinaryPrimitives.WriteUInt32LittleEndian(file[ControlFields.State..], ControlFields.StateShutDown);
        var fields = VersionFormat.Of(version).Control;
        BinaryPrimitives.WriteUInt32LittleEndian(file[fields.DataChecksumVersion..], 0);
        if (fields.InitialChecksumVersion is { } initial)
        {
            BinaryPrimitives.WriteUInt32LittleEndian(file[initial..], 0);
        }

        ReplaceTimelines(file[ControlFields.CheckPointCopy..]);
        BinaryPrimitives.WriteUInt32LittleEndian(file[crcAt..], Crc32C.Compute(file[..crcAt]));
        var control = ControlState.FromControlFile(version, file);
        control.RewindToRedo();
        return control;
    }

    /// <summary>The other server's next record as the volume stores it; it ends where the original does.</summary>
    /// <param name="control">State at the end of the volume's WAL.</param>
    /// <exception cref="WalFormatException">The record does not continue that WAL.</exception>
    public static WalRecord Adopt(ControlState control, WalRecord record)
    {
        int kind = record.Rmgr == RmgrId.Xlog ? record.Info & 0xF0 : -1;
        Lsn start = WalAddress.NextRecordStart(control.Lsn);
        Lsn previous = control.LastRecordStart.IsValid ? control.LastRecordStart : record.Prev;

        // xl_prev normally equals the previous record's start. After a filler it points somewhere inside the filler.
        if (record.Prev < previous || record.Prev >= start || (record.Start != start && kind != OverwriteContRecord))
        {
            throw new WalFormatException(record.Start, $"The record does not continue the WAL that ends at {control.Lsn}.");
        }

        if (kind == OverwriteContRecord)
        {
            return Filler(control, start, record.End).AsRead;
        }

        if (record.Prev == previous && kind is not (CheckpointShutdown or CheckpointOnline or EndOfRecovery or KeptFile.Noop))
        {
            return record;
        }

        byte[] bytes = record.Bytes.ToArray();
        RecordParts.Parse(record, out RecordParts parts);
        var data = bytes.AsSpan(bytes.Length - parts.MainData.Length);
        if (kind is CheckpointShutdown or CheckpointOnline or EndOfRecovery)
        {
            ReplaceTimelines(data);
        }
        else if (kind == KeptFile.Noop)
        {
            data.Clear(); // the kept files of another Redoubt cluster, such as its slots
        }

        BinaryPrimitives.WriteUInt64LittleEndian(bytes.AsSpan(8), previous.Value);
        BinaryPrimitives.WriteUInt32LittleEndian(bytes.AsSpan(RecordHeader.CrcOffset), RecordHeader.Crc(bytes));
        return new WalRecord(record.Start, record.End, bytes);
    }

    /// <summary>True for a record that copies a database's files. Replayed over a base backup, it can copy files of a later time.</summary>
    public static bool CopiesFiles(in WalRecord record) => record.Rmgr == RmgrId.Database && (record.Info & 0xF0) == DatabaseFileCopy;

    /// <summary>True for a record that creates an unlogged relation.</summary>
    public static bool CreatesUnlogged(in WalRecord record) =>
        record.Rmgr == RmgrId.Storage && (record.Info & 0xF0) == StorageCreate
        && BinaryPrimitives.ReadInt32LittleEndian(record.Bytes[^4..]) == (int)Fork.Init; // the last field of xl_smgr_create

    internal static uint? TimelineOf(uint previous) => (previous & Foreign) == 0 ? null : previous & ~Foreign;

    private static void ReplaceTimelines(Span<byte> data)
    {
        uint timeline = BinaryPrimitives.ReadUInt32LittleEndian(data[TimelinesAt..]);
        BinaryPrimitives.WriteUInt32LittleEndian(data[TimelinesAt..], 1);
        BinaryPrimitives.WriteUInt32LittleEndian(data[(TimelinesAt + 4)..], timeline | Foreign);
    }

    /// <summary>An <c>XLOG_NOOP</c> in place of a record that a crash has torn, and of the record that says so.</summary>
    private static MadeRecord Filler(ControlState control, Lsn start, Lsn end)
    {
        int length = (int)(end - start);
        for (Lsn page = WalAddress.PageStart(start) + WalAddress.PageSize; page < end; page += WalAddress.PageSize)
        {
            length -= WalAddress.PageHeaderLength(page);
        }

        int data = length - WalRecord.HeaderLength - 2;
        return control.MakeRecord(RmgrId.Xlog, KeptFile.Noop, xid: 0, new byte[data <= byte.MaxValue ? data : data - 3]);
    }
}
