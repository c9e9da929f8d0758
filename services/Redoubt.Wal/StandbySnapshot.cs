using System.Buffers.Binary;

namespace Redoubt.Wal;

/// <summary>Finds in a log what a hot standby needs of a checkpoint: the primary's exclusive locks and running transactions (<c>LogStandbySnapshot</c>, standby.c).</summary>
/// <remarks>Two restore points stand around them. Without those, running transactions might be of a snapshot whose locks were logged before one began to look.</remarks>
public sealed class StandbySnapshot
{
    /// <summary>Has a primary log one, for a superuser. The commit of a transaction with an id flushes it.</summary>
    public const string Sql = $"SET synchronous_commit = local; SELECT pg_catalog.pg_create_restore_point('{Begins}'); SELECT pg_catalog.pg_log_standby_snapshot(); "
        + $"SELECT pg_catalog.pg_create_restore_point('{Ends}'); SELECT pg_catalog.pg_current_xact_id()::text";

    internal const string Begins = "redoubt: snapshot for a replica begins";
    internal const string Ends = "redoubt: snapshot for a replica ends";

    // catalog/pg_control.h, storage/standbydefs.h
    internal const byte RestorePoint = 0x70;
    internal const byte RunningXacts = 0x10;
    private const byte Lock = 0x00;
    private const int LockLength = 12; // xl_standby_lock: xid, database, relation
    private const uint FirstNormalObjectId = 16384; // access/transam.h

    /// <summary>Where it ends; invalid until all of it was seen.</summary>
    public Lsn End { get; private set; }

    /// <summary>The restore point before it.</summary>
    internal MadeRecord? First { get; private set; }

    /// <summary>Of the first <c>xl_running_xacts</c> after that, with which a standby begins.</summary>
    internal (uint Next, uint OldestRunning)? Xids { get; private set; }

    /// <summary>True for an <c>xl_running_xacts</c> that does not name all subtransactions, because a transaction has more than 64 (<c>subxid_overflow</c>). A standby
    /// that begins with it answers nobody until a later one shows that such transactions have ended.</summary>
    public static bool IsOverflowed(in WalRecord record)
    {
        if ((record.Rmgr, record.Info & 0xF0) is not (RmgrId.Standby, RunningXacts))
        {
            return false;
        }

        RecordParts.Parse(record, out RecordParts parts);
        return parts.MainData[8] != 0;
    }

    /// <summary>True for an <c>xl_standby_locks</c> with an exclusive lock on a system catalog, as a rewrite of one holds.</summary>
    public static bool LocksCatalog(in WalRecord record)
    {
        if ((record.Rmgr, record.Info & 0xF0) is not (RmgrId.Standby, Lock))
        {
            return false;
        }

        RecordParts.Parse(record, out RecordParts parts);
        for (var locks = parts.MainData[sizeof(int)..]; locks.Length >= LockLength; locks = locks[LockLength..])
        {
            if (BinaryPrimitives.ReadUInt32LittleEndian(locks[8..]) < FirstNormalObjectId)
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>Looks at the log's next whole record.</summary>
    public void Follow(in WalRecord record)
    {
        if (End.IsValid || (record.Rmgr, record.Info & 0xF0) is not ((RmgrId.Xlog, RestorePoint) or (RmgrId.Standby, RunningXacts)))
        {
            return;
        }

        RecordParts.Parse(record, out RecordParts parts);
        var data = parts.MainData;
        if (record.Rmgr == RmgrId.Standby)
        {
            Xids ??= (BinaryPrimitives.ReadUInt32LittleEndian(data[12..]), BinaryPrimitives.ReadUInt32LittleEndian(data[16..]));
        }
        else if (IsNamed(data, Begins))
        {
            (First, Xids) = (new MadeRecord(record.Start, record.End, record.Bytes.ToArray()), null);
        }
        else if (IsNamed(data, Ends) && First is not null && Xids is not null)
        {
            End = record.End;
        }
    }

    // xl_restore_point: a time, then a name that ends with a zero.
    private static bool IsNamed(ReadOnlySpan<byte> restorePoint, string name) => restorePoint[sizeof(long)..].StartsWith(System.Text.Encoding.ASCII.GetBytes(name + '\0'));
}
