using System.Runtime.InteropServices;
using Redoubt.Wal;

namespace Redoubt.Protocol;

/// <summary>
/// Recognizes the record that creates a relation. It proves that the primary had no file of that name. Any such file in storage or on a
/// replica is one that PostgreSQL removed without WAL, after a failed creation or move of a database.
/// </summary>
internal static class NewRelation
{
    private const byte StorageCreate = 0x10; // XLOG_SMGR_CREATE, catalog/storage_xlog.h
    private const int CreateLength = 16;

    /// <summary>Null for any other record.</summary>
    public static RelFileLocator? In(in WalRecord record) => record.Rmgr == RmgrId.Storage && (record.Info & 0xF0) == StorageCreate
        && MemoryMarshal.Cast<byte, uint>(record.Bytes[^CreateLength..]) is [var space, var database, var number, var fork]
        && fork is (uint)Fork.Main or (uint)Fork.Init
            ? new RelFileLocator(space, database, number)
            : null;
}
