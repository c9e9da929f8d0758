using System.Buffers.Binary;

namespace Redoubt.Wal;

/// <content>Makes what a data directory needs to start at <see cref="Lsn"/>: a checkpoint record, pg_control, log files.</content>
public sealed partial class ControlState
{
    // XLogRecord, short data header, CheckPoint.
    private uint CheckpointRecordLength => (uint)(WalRecord.HeaderLength + 2 + CheckPointFields.Length);

    /// <summary>The bytes of a shutdown-checkpoint record that continues the log at <see cref="Lsn"/>, contiguous, the record's start
    /// and end, and the checkpoint's place for pg_control. <see cref="MakeWalSegments"/> puts page headers around it.</summary>
    public ShutdownCheckpoint MakeShutdownCheckpoint(PgVersion version, DateTimeOffset now)
    {
        RequireVersion(version);
        Lsn start = WalAddress.NextRecordStart(Lsn);
        byte[] checkPoint = MakeCheckPoint(start, now, oldestActiveXid: 0);
        var made = MakeRecord(RmgrId.Xlog, CheckpointShutdown, xid: 0, checkPoint);
        return new ShutdownCheckpoint(made.Start, made.End, made.Bytes, checkPoint);
    }

    /// <summary>Makes an online checkpoint that stands right before a snapshot, for one standby alone, and takes it for the last one (docs/decisions/0113).</summary>
    /// <returns>The records with which that standby's log begins: the checkpoint, and the snapshot's first record, linked to it. The true log follows.</returns>
    /// <exception cref="ArgumentException">The snapshot is not whole at <see cref="Lsn"/>.</exception>
    public MadeRecord[] BeginStandbyWith(StandbySnapshot snapshot, DateTimeOffset now)
    {
        if (snapshot is not { First: { } first, Xids: { } xids, End.IsValid: true } || snapshot.End > Lsn)
        {
            throw new ArgumentException($"The snapshot is not whole at {Lsn}.", nameof(snapshot));
        }

        return BeginStandbyBefore(first, xids, now);
    }

    /// <summary>True for a record that says which transactions run: an <c>xl_running_xacts</c>, or a shutdown checkpoint.</summary>
    public static bool CanBeginStandby(in WalRecord record) =>
        (record.Rmgr, record.Info & 0xF0) is (RmgrId.Standby, StandbySnapshot.RunningXacts) or (RmgrId.Xlog, CheckpointShutdown);

    /// <summary>Has one standby replay from an earlier record on (docs/decisions/0147). It misses the locks held there.</summary>
    /// <param name="record">One for which <see cref="CanBeginStandby"/> is true.</param>
    /// <param name="now">For a checkpoint that is made.</param>
    /// <returns>As <see cref="BeginStandbyWith"/>; none when the record is a checkpoint itself.</returns>
    /// <exception cref="ArgumentException">It is another record, or ends after <see cref="Lsn"/>.</exception>
    public MadeRecord[] BeginStandbyFrom(in WalRecord record, DateTimeOffset now)
    {
        if (!CanBeginStandby(record) || record.End > Lsn)
        {
            throw new ArgumentException($"A standby as of {Lsn} cannot begin with the record at {record.Start}.", nameof(record));
        }

        if (record.Rmgr == RmgrId.Xlog)
        {
            CheckPointOf(record).CopyTo(_lastOnline);
            LastOnlineCheckpointStart = record.Start;
            return [];
        }

        var data = Data(record);
        data.Take(12);
        return BeginStandbyBefore(new MadeRecord(record.Start, record.End, record.Bytes.ToArray()), (data.UInt32(), data.UInt32()), now);
    }

    private MadeRecord[] BeginStandbyBefore(MadeRecord first, (uint Next, uint OldestRunning) xids, DateTimeOffset now)
    {
        Lsn start = CheckpointStartBefore(first.Start);
        byte[] checkPoint = MakeCheckPoint(start, now, xids.OldestRunning);

        // Not the counter of now: a standby takes transactions below it that the snapshot does not name for ended.
        CheckPointFields.Put(checkPoint, CheckPointFields.NextXid, (ulong)((long)NextFullXid + (int)(xids.Next - (uint)NextFullXid)));
        return [BeginStandbyAt(start, CheckpointOnline, checkPoint), first with { Bytes = Link([.. first.Bytes], start) }];
    }

    /// <summary>Makes a shutdown checkpoint that ends at <see cref="Lsn"/>, for one standby that shall stay there, and takes it for the last one (docs/decisions/0114).
    /// To that standby no transaction is running and no lock is held.</summary>
    /// <returns>All of its log.</returns>
    public MadeRecord BeginStandbyThatStays(DateTimeOffset now)
    {
        Lsn start = CheckpointStartBefore(Lsn);
        return BeginStandbyAt(start, CheckpointShutdown, MakeCheckPoint(start, now, oldestActiveXid: 0));
    }

    /// <summary>A record that continues the log at <see cref="Lsn"/>.</summary>
    /// <param name="rmgr">Its resource manager.</param>
    /// <param name="info">Its kind.</param>
    /// <param name="xid">Whose it is; 0: no transaction's.</param>
    /// <param name="data">Main data.</param>
    /// <param name="references">Block references without data or image, encoded.</param>
    public MadeRecord MakeRecord(byte rmgr, byte info, uint xid, ReadOnlySpan<byte> data, ReadOnlySpan<byte> references = default)
    {
        int at = WalRecord.HeaderLength + references.Length;
        int header = at + (data.Length <= byte.MaxValue ? 2 : 5);
        byte[] record = new byte[header + data.Length];
        BinaryPrimitives.WriteInt32LittleEndian(record, record.Length);
        BinaryPrimitives.WriteUInt32LittleEndian(record.AsSpan(4), xid);
        record[16] = info;
        record[17] = rmgr;
        references.CopyTo(record.AsSpan(WalRecord.HeaderLength));
        if (data.Length <= byte.MaxValue)
        {
            record[at] = 255; // XLR_BLOCK_ID_DATA_SHORT, access/xlogrecord.h
            record[at + 1] = (byte)data.Length;
        }
        else
        {
            record[at] = 254; // XLR_BLOCK_ID_DATA_LONG
            BinaryPrimitives.WriteInt32LittleEndian(record.AsSpan(at + 1), data.Length);
        }

        data.CopyTo(record.AsSpan(header));
        Lsn start = WalAddress.NextRecordStart(Lsn);
        return new MadeRecord(start, WalAddress.RecordEnd(start, (uint)record.Length), Link(record, LastRecordStart));
    }

    /// <summary>An <c>XLOG_SWITCH</c> that continues the log at <see cref="Lsn"/>. The next record begins a file.</summary>
    public MadeRecord MakeSwitch()
    {
        byte[] record = new byte[WalRecord.HeaderLength];
        BinaryPrimitives.WriteInt32LittleEndian(record, record.Length);
        record[16] = RecordHeader.Switch;
        record[17] = RmgrId.Xlog;
        Lsn start = WalAddress.NextRecordStart(Lsn);
        return new MadeRecord(start, WalAddress.SwitchEnd(WalAddress.RecordEnd(start, (uint)record.Length)), Link(record, LastRecordStart));
    }

    /// <summary>An 8,192-byte pg_control of state "shut down" at the given checkpoint.</summary>
    public byte[] MakeControlFile(PgVersion version, in ShutdownCheckpoint checkpoint)
    {
        RequireVersion(version);
        byte[] file = NewControlFile(ControlFields.StateShutDown, checkpoint.Start, checkpoint.Checkpoint);
        FinishControlFile(file);
        return file;
    }

    /// <summary>The pg_control of a standby that has stopped, as if a primary had been shut down: true when its last restartpoint is the shutdown checkpoint with which
    /// the log ends, so that all its pages are as of there.</summary>
    /// <param name="controlFile">The standby's; changed when true.</param>
    /// <param name="checkpoint">With which the log ends.</param>
    public bool TryEndRecovery(Span<byte> controlFile, in ShutdownCheckpoint checkpoint)
    {
        if (controlFile.Length < ControlFields.FileLength
            || BinaryPrimitives.ReadUInt32LittleEndian(controlFile[ControlFields.State..]) != ControlFields.StateShutDownInRecovery
            || BinaryPrimitives.ReadUInt64LittleEndian(controlFile[ControlFields.CheckPoint..]) != checkpoint.Start.Value)
        {
            return false;
        }

        MakeControlFile(_version, checkpoint).CopyTo(controlFile);
        return true;
    }

    /// <summary>True when a pg_control is this cluster's, of a server that ended cleanly, with the checkpoint of that end as the last record of the log.</summary>
    public bool IsCleanEnd(ReadOnlySpan<byte> controlFile)
    {
        int crcOffset = VersionFormat.Of(_version).ControlCrcOffset;
        return controlFile.Length >= crcOffset + 4
            && BinaryPrimitives.ReadUInt32LittleEndian(controlFile[crcOffset..]) == Crc32C.Compute(controlFile[..crcOffset])
            && BinaryPrimitives.ReadUInt64LittleEndian(controlFile) == SystemIdentifier
            && BinaryPrimitives.ReadUInt32LittleEndian(controlFile[ControlFields.State..]) == ControlFields.StateShutDown
            && BinaryPrimitives.ReadUInt32LittleEndian(controlFile[ControlFields.DataChecksumVersion..]) == DataChecksumVersion // pg_checksums --enable: pages from storage have none
            && BinaryPrimitives.ReadUInt64LittleEndian(controlFile[ControlFields.CheckPoint..]) == LastRecordStart.Value
            && CheckPointFields.UInt64(controlFile[ControlFields.CheckPointCopy..], CheckPointFields.Time)
                == CheckPointFields.UInt64(_lastCheckPoint, CheckPointFields.Time); // disks that were put back can have another one at that LSN
    }

    /// <summary>From where on a server that died needs the log: everything before was in its files.</summary>
    /// <param name="version">Of PostgreSQL.</param>
    /// <param name="controlFile">Its pg_control.</param>
    /// <returns>Invalid when the file is damaged.</returns>
    public static Lsn RedoOf(PgVersion version, ReadOnlySpan<byte> controlFile)
    {
        int crcOffset = VersionFormat.Of(version).ControlCrcOffset;
        return controlFile.Length >= crcOffset + 4 && BinaryPrimitives.ReadUInt32LittleEndian(controlFile[crcOffset..]) == Crc32C.Compute(controlFile[..crcOffset])
            ? new Lsn(CheckPointFields.UInt64(controlFile[ControlFields.CheckPointCopy..], CheckPointFields.Redo))
            : Lsn.Invalid;
    }

    /// <summary>An 8,192-byte pg_control for a standby: state "in archive recovery" at the last online checkpoint, consistent at
    /// <paramref name="minRecoveryPoint"/>.</summary>
    /// <exception cref="InvalidOperationException">No online checkpoint has been seen.</exception>
    public byte[] MakeStandbyControlFile(PgVersion version, Lsn minRecoveryPoint)
    {
        RequireVersion(version);
        if (!LastOnlineCheckpointStart.IsValid)
        {
            throw new InvalidOperationException("A standby starts from an online checkpoint, and the log has none yet.");
        }

        byte[] file = NewControlFile(ControlFields.StateInArchiveRecovery, LastOnlineCheckpointStart, _lastOnline);
        BinaryPrimitives.WriteUInt64LittleEndian(file.AsSpan(ControlFields.MinRecoveryPoint), minRecoveryPoint.Value);
        BinaryPrimitives.WriteUInt32LittleEndian(file.AsSpan(ControlFields.MinRecoveryPointTimeLine), Timeline);
        FinishControlFile(file);
        return file;
    }

    /// <summary>One whole 16 MiB log file that holds nothing but the page headers it must have and the checkpoint record;
    /// a second one when the record crosses into the next file.</summary>
    public IReadOnlyList<WalSegmentFile> MakeWalSegments(PgVersion version, in ShutdownCheckpoint checkpoint)
    {
        RequireVersion(version);
        var files = new List<WalSegmentFile>(2);
        Lsn at = checkpoint.Start;
        Lsn page = WalAddress.PageStart(at);
        var pieces = NewFile(files, page);
        if (WalAddress.SegmentOffset(page) != 0)
        {
            // PostgreSQL looks at a file's first page before any other.
            pieces.Add((0, Header(WalAddress.SegmentStart(page), 0)));
        }

        pieces.Add((WalAddress.SegmentOffset(page), Header(page, 0)));
        ReadOnlySpan<byte> left = checkpoint.Record;
        while (true)
        {
            int part = Math.Min(left.Length, WalAddress.PageSize - WalAddress.PageOffset(at));
            pieces.Add((WalAddress.SegmentOffset(at), left[..part].ToArray()));
            left = left[part..];
            if (left.IsEmpty)
            {
                return files;
            }

            page = at + (ulong)part;
            if (WalAddress.SegmentOffset(page) == 0)
            {
                pieces = NewFile(files, page);
            }

            pieces.Add((WalAddress.SegmentOffset(page), Header(page, (uint)left.Length)));
            at = page + (ulong)WalAddress.PageHeaderLength(page);
        }
    }

    private List<(int Offset, byte[] Bytes)> NewFile(List<WalSegmentFile> files, Lsn at)
    {
        var pieces = new List<(int Offset, byte[] Bytes)>(4);
        files.Add(new WalSegmentFile(WalAddress.SegmentFileName(Timeline, at), pieces));
        return pieces;
    }

    private byte[] Header(Lsn page, uint remaining)
    {
        byte[] header = new byte[WalAddress.PageHeaderLength(page)];
        ushort info = remaining > 0 ? PageHeader.FirstIsContRecord : (ushort)0;
        PageHeader.Write(_version, header, page, Timeline, info, remaining, SystemIdentifier);
        return header;
    }

    /// <summary>Where a checkpoint record begins that has nothing but a page's header between its end and a position.</summary>
    private Lsn CheckpointStartBefore(Lsn next)
    {
        int length = (int)WalAddress.Align8(CheckpointRecordLength), offset = WalAddress.PageOffset(next), header = WalAddress.PageHeaderLength(next);
        return new Lsn(next.Value - (ulong)(offset == 0 || offset - header >= length ? length : length + header));
    }

    private MadeRecord BeginStandbyAt(Lsn start, byte kind, byte[] checkPoint)
    {
        checkPoint.CopyTo(_lastOnline, 0);
        LastOnlineCheckpointStart = start;
        return new MadeRecord(start, WalAddress.RecordEnd(start, CheckpointRecordLength), Link(MakeRecord(RmgrId.Xlog, kind, xid: 0, checkPoint).Bytes, Lsn.Invalid));
    }

    /// <summary>Sets a record's <c>xl_prev</c> and its CRC.</summary>
    private static byte[] Link(byte[] record, Lsn previous)
    {
        BinaryPrimitives.WriteUInt64LittleEndian(record.AsSpan(8), previous.Value);
        BinaryPrimitives.WriteUInt32LittleEndian(record.AsSpan(RecordHeader.CrcOffset), RecordHeader.Crc(record));
        return record;
    }

    private byte[] MakeCheckPoint(Lsn redo, DateTimeOffset now, uint oldestActiveXid)
    {
        byte[] checkPoint = (byte[])_now.Clone();
        CheckPointFields.Put(checkPoint, CheckPointFields.Redo, redo.Value);
        CheckPointFields.Put(checkPoint, CheckPointFields.PrevTimeLine, Timeline);
        CheckPointFields.Put(checkPoint, CheckPointFields.WalLevel, (uint)WalLevel);
        CheckPointFields.Put(checkPoint, CheckPointFields.Time, (ulong)now.ToUnixTimeSeconds());
        CheckPointFields.Put(checkPoint, CheckPointFields.OldestActiveXid, oldestActiveXid);
        return checkPoint;
    }

    private byte[] NewControlFile(uint state, Lsn checkpointStart, ReadOnlySpan<byte> checkPoint)
    {
        byte[] file = new byte[ControlFields.FileLength];
        _control.CopyTo(file, 0);
        BinaryPrimitives.WriteUInt32LittleEndian(file.AsSpan(ControlFields.State), state);
        BinaryPrimitives.WriteUInt64LittleEndian(
            file.AsSpan(ControlFields.Time), CheckPointFields.UInt64(checkPoint, CheckPointFields.Time));
        BinaryPrimitives.WriteUInt64LittleEndian(file.AsSpan(ControlFields.CheckPoint), checkpointStart.Value);
        checkPoint.CopyTo(file.AsSpan(ControlFields.CheckPointCopy));
        file.AsSpan(ControlFields.MinRecoveryPoint, ControlFields.WalLevel - ControlFields.MinRecoveryPoint).Clear();
        return file;
    }

    private void FinishControlFile(byte[] file)
    {
        int crcOffset = VersionFormat.Of(_version).ControlCrcOffset;
        BinaryPrimitives.WriteUInt32LittleEndian(file.AsSpan(crcOffset), Crc32C.Compute(file.AsSpan(0, crcOffset)));
    }

    private void RequireVersion(PgVersion version)
    {
        if (version != _version)
        {
            throw new ArgumentException($"The state is of PostgreSQL {(int)_version}, not {(int)version}.", nameof(version));
        }
    }
}
