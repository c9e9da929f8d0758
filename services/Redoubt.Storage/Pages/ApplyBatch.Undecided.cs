using System.Buffers.Binary;
using Redoubt.Protocol.V1;
using Redoubt.Wal;

namespace Redoubt.Storage.Pages;

/// <content>
/// Which relations and databases were made by a transaction that has not ended. When the compute dies nobody says any more that they are gone, so the next
/// one does (docs/decisions/0043). Kept by group 0, which gets the end of every transaction.
/// </content>
internal sealed partial class ApplyBatch
{
    // catalog/pg_control.h
    private const byte CheckpointShutdown = 0x00, CheckpointOnline = 0x10, NextOid = 0x30;

    /// <summary>By transaction; 0: it is not known yet. A relation number 0 is a whole database.</summary>
    private readonly Dictionary<uint, HashSet<RelFileLocator>> _undecided = [];

    /// <summary>No row of the kind is above it.</summary>
    private ulong _undecidedChangedAt;

    /// <summary>The names of all rows that can be undecided at an LSN, and perhaps others; null if they have changed since.</summary>
    public byte[][]? UndecidedAt(ulong lsn) =>
        _undecidedChangedAt <= lsn ? [.. _undecided.Values.SelectMany(made => made).Distinct().Select(rel => NameOf(rel))] : null;

    /// <summary>Row to message.</summary>
    public static UndecidedFile ReadUndecided(ReadOnlySpan<byte> name, ReadOnlySpan<byte> value) => new()
    {
        Spc = BinaryPrimitives.ReadUInt32BigEndian(name),
        Db = BinaryPrimitives.ReadUInt32BigEndian(name[4..]),
        Rel = BinaryPrimitives.ReadUInt32BigEndian(name[8..]),
        Xid = BinaryPrimitives.ReadUInt32LittleEndian(value[1..]),
    };

    private static byte[] NameOf(in RelFileLocator rel) => [.. StoreKeys.Numbers(rel.SpcOid, rel.DbOid), .. StoreKeys.Numbers(rel.RelNumber, 0).AsSpan(0, 4)];

    /// <remarks>A store that begins at a pin has its rows at the pin's LSN, which is above the applied one if another group wrote last.</remarks>
    private void LoadUndecided()
    {
        using var rows = _store.NewIterator(scan: true);
        NewestVersions.ForEach(rows, [StoreKeys.Undecided], ulong.MaxValue, (key, value) =>
        {
            _undecidedChangedAt = Math.Max(_undecidedChangedAt, StoreKeys.LsnOf(key));
            if (value[0] == 1)
            {
                var file = ReadUndecided(key[1..], value);
                MadeBy(file.Xid).Add(new RelFileLocator(file.Spc, file.Db, file.Rel));
            }
        });
    }

    /// <summary>Without a transaction, the row says that it is decided.</summary>
    private void PutUndecided(in RelFileLocator rel, ReadOnlySpan<byte> xid)
    {
        _undecidedChangedAt = Math.Max(_undecidedChangedAt, _lsn);
        Small(StoreKeys.Undecided, NameOf(rel), xid, exists: !xid.IsEmpty);
    }

    private HashSet<RelFileLocator> MadeBy(uint xid) => _undecided.TryGetValue(xid, out var made) ? made : _undecided[xid] = [];

    private void Made(in RelFileLocator rel, uint xid)
    {
        if (_group != 0)
        {
            return;
        }

        MadeBy(xid).Add(rel);
        Span<byte> by = stackalloc byte[4];
        BinaryPrimitives.WriteUInt32LittleEndian(by, xid);
        PutUndecided(rel, by);
    }

    /// <summary>They are gone, so that nobody has to decide.</summary>
    private void Unmade(Predicate<RelFileLocator> which)
    {
        foreach (var (xid, made) in _undecided)
        {
            foreach (var rel in made.Where(r => which(r)).ToArray())
            {
                PutUndecided(rel, []);
                made.Remove(rel);
            }

            if (made.Count == 0)
            {
                _undecided.Remove(xid);
            }
        }
    }

    /// <summary>No start will drop the files of this transaction.</summary>
    private void Keep(uint xid)
    {
        if (_undecided.Remove(xid, out var made))
        {
            foreach (var rel in made)
            {
                PutUndecided(rel, []);
            }
        }
    }

    /// <summary>After everything else that the record does.</summary>
    private void Decide(in WalRecord record)
    {
        if (_undecided.Count == 0)
        {
            return;
        }

        if (record.Rmgr == RmgrId.Transaction)
        {
            foreach (uint xid in TransactionRecords.DecidedBy(_version, record))
            {
                Keep(xid);
            }
        }
        else if (record.Rmgr == RmgrId.Xlog && (record.Info & 0xF0) is CheckpointShutdown or CheckpointOnline or NextOid)
        {
            // No lock follows a file that a new subtransaction gives to a table. Its number may be another table's OID one day.
            Keep(0);
        }
        else if (record.Rmgr == RmgrId.Standby && _undecided.TryGetValue(0, out var unknown))
        {
            // An index is made before its transaction has an id; the lock on it comes next.
            foreach (var (xid, database, relation) in TransactionRecords.LocksOf(record))
            {
                foreach (var rel in unknown.Where(r => r.DbOid == database && r.RelNumber == relation && SizeOf(r, (byte)Fork.Main) == 0).ToArray())
                {
                    unknown.Remove(rel);
                    Made(rel, xid);
                }
            }

            if (unknown.Count == 0)
            {
                _undecided.Remove(0);
            }
        }
    }
}
