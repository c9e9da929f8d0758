using System.Buffers.Binary;

namespace Redoubt.Wal;

/// <summary>Offsets in <c>CheckPoint</c> (catalog/pg_control.h). Constants are the same in all versions.</summary>
internal sealed class CheckPointFields
{
    public const int Redo = 0;
    public const int ThisTimeLine = 8;
    public const int PrevTimeLine = 12;
    public const int FullPageWrites = 16;
    public const int WalLevel = 20;

    /// <summary><c>sizeof(CheckPoint)</c>.</summary>
    public required int Length { get; init; }

    /// <summary>Null before 19.</summary>
    public int? LogicalDecoding { get; init; }

    public required int NextXid { get; init; }
    public int NextOid => NextXid + 8;
    public int NextMulti => NextXid + 12;
    public int NextMultiOffset => NextXid + 16;
    public required int OldestXid { get; init; }
    public int OldestXidDb => OldestXid + 4;
    public int OldestMulti => OldestXid + 8;
    public int OldestMultiDb => OldestXid + 12;
    public required int Time { get; init; }
    public int OldestCommitTsXid => Time + 8;
    public int NewestCommitTsXid => Time + 12;
    public int OldestActiveXid => Time + 16;

    public static uint UInt32(ReadOnlySpan<byte> checkPoint, int field) => BinaryPrimitives.ReadUInt32LittleEndian(checkPoint[field..]);

    public static ulong UInt64(ReadOnlySpan<byte> checkPoint, int field) => BinaryPrimitives.ReadUInt64LittleEndian(checkPoint[field..]);

    public static void Put(Span<byte> checkPoint, int field, uint value) => BinaryPrimitives.WriteUInt32LittleEndian(checkPoint[field..], value);

    public static void Put(Span<byte> checkPoint, int field, ulong value) => BinaryPrimitives.WriteUInt64LittleEndian(checkPoint[field..], value);
}

/// <summary>Offsets in <c>ControlFileData</c> (catalog/pg_control.h). Constants are the same in all versions.</summary>
internal sealed class ControlFields
{
    /// <summary><c>PG_CONTROL_FILE_SIZE</c>.</summary>
    public const int FileLength = 8192;

    public const int SystemIdentifier = 0;
    public const int ControlVersion = 8;
    public const int CatalogVersion = 12;
    public const int State = 16;
    public const int Time = 24;
    public const int CheckPoint = 32;
    public const int CheckPointCopy = 40;

    /// <summary><c>DB_SHUTDOWNED</c>.</summary>
    public const uint StateShutDown = 1;

    /// <summary><c>DB_SHUTDOWNED_IN_RECOVERY</c>.</summary>
    public const uint StateShutDownInRecovery = 2;

    /// <summary><c>DB_IN_ARCHIVE_RECOVERY</c>.</summary>
    public const uint StateInArchiveRecovery = 5;

    public required int MinRecoveryPoint { get; init; }
    public int UnloggedLsn => MinRecoveryPoint - 8;
    public int MinRecoveryPointTimeLine => MinRecoveryPoint + 8;
    public int WalLevel => MinRecoveryPoint + 36;
    public int WalLogHints => WalLevel + 4;
    public int MaxConnections => WalLevel + 8;
    public int MaxWorkerProcesses => WalLevel + 12;
    public int MaxWalSenders => WalLevel + 16;
    public int MaxPreparedXacts => WalLevel + 20;
    public int MaxLocksPerXact => WalLevel + 24;
    public int TrackCommitTimestamp => WalLevel + 28;
    public int BlockSize => WalLevel + 44;
    public required int XlogBlockSize { get; init; }
    public int XlogSegmentSize => XlogBlockSize + 4;

    /// <summary>What initdb chose; null before 19.</summary>
    public int? InitialChecksumVersion { get; init; }

    public required int DataChecksumVersion { get; init; }
}
