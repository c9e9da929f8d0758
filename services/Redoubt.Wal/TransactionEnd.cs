using System.Buffers.Binary;
using System.Runtime.InteropServices;

namespace Redoubt.Wal;

/// <summary>A view of a commit or abort record (<c>xl_xact_commit</c>, <c>xl_xact_abort</c>, access/xact.h). It copies no bytes.</summary>
public readonly ref struct TransactionEnd
{
    private readonly XactRecord _record;

    private TransactionEnd(XactRecord record, bool isCommit, long time)
    {
        _record = record;
        (IsCommit, Time) = (isCommit, time);
    }

    /// <summary>The transaction or subtransaction that ends.</summary>
    public uint Xid => _record.Xid;

    public bool IsCommit { get; }

    /// <summary>As <see cref="TransactionTime"/> reads it: this server's, also where the record has an origin's.</summary>
    public long Time { get; }

    /// <summary>The database's OID; 0 unless the record has invalidation messages or was written for logical decoding.</summary>
    public uint Database => _record.Database;

    /// <summary>True for a commit with invalidation messages, which every change of a relation's definition has.</summary>
    public bool ChangesCatalog => _record.HasInvalidations;

    /// <summary>The subtransactions that end with it.</summary>
    public ReadOnlySpan<uint> Subxids => MemoryMarshal.Cast<byte, uint>(_record.Subxids);

    /// <summary>The relation files that are deleted when the transaction ends. Those of temporary relations are not logged.</summary>
    public ReadOnlySpan<RelFileLocator> Dropped => MemoryMarshal.Cast<byte, RelFileLocator>(_record.DroppedRels);

    /// <returns>False if the record ends no transaction.</returns>
    /// <exception cref="WalFormatException">The record is malformed.</exception>
    public static bool TryRead(PgVersion version, in WalRecord record, out TransactionEnd end)
    {
        end = default;
        if (record.Rmgr != RmgrId.Transaction || !XactRecord.EndsTransaction(record.Info))
        {
            return false;
        }

        RecordParts.Parse(record, out var parts);
        var parsed = XactRecord.Parse(version, record, parts.MainData);
        end = new TransactionEnd(parsed, record.IsCommit, BinaryPrimitives.ReadInt64LittleEndian(parts.MainData));
        return true;
    }
}
