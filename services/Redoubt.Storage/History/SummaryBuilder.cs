using System.Globalization;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Redoubt.Wal;

namespace Redoubt.Storage.History;

/// <summary>Makes the summary of a range from its records: gathers work by XID, and writes it when the transaction commits.</summary>
internal sealed class SummaryBuilder(PgVersion version, ulong from, ulong to, OpenTransactions open) : IWalReader
{
    // access/transam.h, catalog/pg_largeobject.h
    private const uint FirstNormalXid = 3;
    private const uint FirstNormalObjectId = 16384;
    private const uint LargeObjects = 2613;

    private readonly EndingWriter _endings = new(new Summary(from, to) { FirstNewXid = open.NextXid, CatalogEnd = open.CatalogEnd });
    private readonly Stack<OpenWork> _unused = [];
    private readonly OpenWork _nothing = new();
    private readonly List<ulong> _subxids = [];
    private RecordMark _lastRecord;
    private RecordMark _lastEnding;

    /// <summary>The prefix of the WAL message with which an undo marks its transaction (<c>Mark.Prefix</c> in Redoubt.History).</summary>
    private static ReadOnlySpan<byte> UndoPrefix => "redoubt.undo\0"u8;

    public Summary Finish() => _endings.Finish(open, _lastRecord, _lastEnding);

    public void TakeImport() => open.CatalogEnd = to;

    public void Take(in WalRecord record, bool isOfGroupZero)
    {
        _lastRecord = record.End.Value > _lastRecord.End ? RecordMark.Of(record) : _lastRecord;
        if (record.Rmgr == RmgrId.Transaction)
        {
            TakeEnd(record);
        }
        else if (RowRecords.IsRestart(record))
        {
            TakeRestart(record.End.Value);
        }
        else if (record.Xid >= FirstNormalXid)
        {
            // Group 0 has every record that raises the next XID, and only there does it rise in order.
            open.NextXid = isOfGroupZero ? Math.Max(open.NextXid, open.Widen(record.Xid) + 1) : open.NextXid;
            TakeWork(record);
        }
    }

    [SkipLocalsInit]
    private void TakeWork(in WalRecord record)
    {
        if (RowRecords.ChangesRows(record))
        {
            RecordParts.Parse(record, out var parts);
            var file = parts.BlockCount > 0 ? parts.Blocks[0].Rel : default;
            var work = WorkOf(record, record.Xid, file.DbOid);
            var (inserted, updated, deleted) = RowRecords.CountsOf(record, parts.MainData);
            if ((inserted | updated | deleted) != 0 && file is { DbOid: not 0, RelNumber: >= FirstNormalObjectId or LargeObjects })
            {
                work.Count(file, inserted, updated, deleted);
            }
        }
        else if (record.Rmgr == RmgrId.Standby)
        {
            // A standby snapshot also lists the locks of other transactions, perhaps after their commits, so only the record's own count.
            foreach (var (xid, database, relation) in TransactionRecords.LocksOf(record))
            {
                if (xid == record.Xid)
                {
                    (WorkOf(record, xid, database).Locked ??= []).Add(relation);
                }
            }
        }
        else if (record.Rmgr == RmgrId.Database)
        {
            var work = WorkOf(record, record.Xid, database: 0);
            if (RowRecords.DatabaseOf(record) is (var oid, true))
            {
                (work.DroppedDatabases ??= []).Add(oid);
            }
        }
        else if (record.Rmgr == RmgrId.LogicalMessage)
        {
            var content = RowRecords.MessageOf(record, UndoPrefix, out uint database);
            if (ulong.TryParse(content, NumberStyles.None, CultureInfo.InvariantCulture, out ulong undone))
            {
                (WorkOf(record, record.Xid, database).Undoes ??= []).Add(undone);
            }
        }
    }

    private void TakeEnd(in WalRecord record)
    {
        _subxids.Clear();
        if (TransactionTime.TryReadPrepared(record, out long preparedAt))
        {
            _lastEnding = RecordMark.Of(record);
            uint[] xids = TransactionRecords.DecidedBy(version, record);
            foreach (uint each in xids)
            {
                WorkOf(record, each, database: 0).IsPrepared = true;
            }

            open.NextXid = Math.Max(open.NextXid, xids.Max(open.Widen) + 1);
            _endings.Add(EndingFlags.Prepare, open.Widen(xids[0]), record.End.Value, preparedAt, _nothing, _subxids, []);
        }
        else if (TransactionEnd.TryRead(version, record, out var end))
        {
            _lastEnding = RecordMark.Of(record);
            ulong xid = open.Widen(end.Xid);
            var work = Fold(xid, end.Subxids);
            if (end.IsCommit)
            {
                bool isWhole = xid >= open.WholeFrom || (open.RestartXid != 0 && !record.IsOfPrepared);
                var flags = isWhole ? EndingFlags.Commit : EndingFlags.Commit | EndingFlags.Partial;
                flags |= end.ChangesCatalog ? EndingFlags.ChangesCatalog : EndingFlags.None;

                // The commit record's database is preferred, because CREATE DATABASE writes pages of another database than its own.
                work.Database = end.Database != 0 ? end.Database : work.Database;
                _endings.Add(flags, xid, record.End.Value, end.Time, work, _subxids, end.Dropped);
                open.CatalogEnd = end.ChangesCatalog ? record.End.Value : open.CatalogEnd;
            }
            else
            {
                _endings.Add(EndingFlags.None, xid, record.End.Value, end.Time, _nothing, _subxids, []);
            }

            Release(work);
        }
    }

    /// <summary>Takes the work of a transaction and its subtransactions out of the open ones, and lists the subtransactions.</summary>
    private OpenWork Fold(ulong xid, ReadOnlySpan<uint> subxids)
    {
        var work = open.Work.Remove(xid, out var own) ? own : NewWork();
        open.NextXid = Math.Max(open.NextXid, xid + 1);
        foreach (uint each in subxids)
        {
            ulong subxid = open.Widen(each);
            open.NextXid = Math.Max(open.NextXid, subxid + 1);
            _subxids.Add(subxid);
            if (open.Work.Remove(subxid, out var part))
            {
                work.Add(part);
                Release(part);
            }
        }

        return work;
    }

    /// <summary>A crash writes no abort. Work above the position is from other groups, which were read first.</summary>
    private void TakeRestart(ulong position)
    {
        open.RestartXid = open.NextXid;
        foreach (var (xid, work) in open.Work)
        {
            if (!work.IsPrepared && work.Last < position)
            {
                open.Work.Remove(xid);
            }
        }
    }

    private OpenWork WorkOf(in WalRecord record, uint xid, uint database)
    {
        var work = CollectionsMarshal.GetValueRefOrAddDefault(open.Work, open.Widen(xid), out _) ??= NewWork();
        work.First = Math.Min(work.First, record.Start.Value);
        work.Last = Math.Max(work.Last, record.End.Value);
        work.Database = work.Database != 0 ? work.Database : database;
        return work;
    }

    private OpenWork NewWork() => _unused.TryPop(out var work) ? work : new OpenWork();

    private void Release(OpenWork work)
    {
        work.Clear();
        _unused.Push(work);
    }
}
