using Redoubt.Wal;

namespace Redoubt.Storage.History;

/// <summary>Writes transaction ends into a summary and updates its head. Numbers are deltas from the previous entry.</summary>
internal sealed class EndingWriter(Summary summary)
{
    private readonly NumberWriter _endings = new();
    private readonly NumberWriter _catalogChanges = new();
    private readonly Dictionary<RelFileLocator, int> _files = [];
    private ulong _xid;
    private ulong _end;
    private long _time;
    private uint _database;

    /// <summary>Adds an ending. For an abort or a prepare, <paramref name="work"/> is empty.</summary>
    public void Add(
        EndingFlags flags, ulong xid, ulong end, long time, OpenWork work, List<ulong> subxids, ReadOnlySpan<RelFileLocator> dropped)
    {
        bool drops = dropped.Length > 0 || work.DroppedDatabases is not null;
        bool hasLists = drops || subxids.Count > 0 || work.Undoes is not null;
        _endings.Add((ulong)(hasLists ? flags | EndingFlags.HasLists : flags));
        _endings.AddSigned((long)(xid - _xid));
        _endings.Add(end - _end);
        _endings.AddSigned(time - _time);
        _endings.AddSigned((long)work.Database - _database);
        _endings.Add(end - Math.Min(work.First, end));
        (_xid, _end, _time, _database) = (xid, end, time, work.Database);
        AddRows(work);
        if (hasLists)
        {
            _endings.AddList(subxids);
            _endings.AddList([.. dropped.ToArray().Select(file => (ulong)IndexOf(file))]);
            _endings.AddList(work.DroppedDatabases);
            _endings.AddList(dropped.Length > 0 ? work.Locked : null);
            _endings.AddList(work.Undoes);
        }

        summary.MinXid = Math.Min(summary.MinXid, xid);
        summary.MaxXid = Math.Max(summary.MaxXid, subxids.Count > 0 ? subxids.Max() : xid);
        summary.MinTime = Math.Min(summary.MinTime, time);
        summary.MaxTime = Math.Max(summary.MaxTime, time);
        summary.HasDrops |= drops;
        summary.HasPartials |= (flags & EndingFlags.Partial) != 0;
        summary.HasUndos |= work.Undoes is not null;
        if (work.Database != 0)
        {
            summary.LastCommits[work.Database] = end;
        }

        if ((flags & EndingFlags.ChangesCatalog) != 0)
        {
            summary.HasCatalogChanges = true;
            _catalogChanges.Add(end - summary.From);
            _catalogChanges.Add(work.Database);
            _catalogChanges.AddFlag(dropped.Length > 0);
        }
    }

    public Summary Finish(OpenTransactions open, RecordMark lastRecord, RecordMark lastEnding)
    {
        summary.LastRecord = lastRecord;
        summary.LastEnding = lastEnding;
        summary.Sections = [summary.Encode(), _catalogChanges.Bytes.ToArray(), open.Encode(), _endings.Bytes.ToArray()];
        return summary;
    }

    private void AddRows(OpenWork work)
    {
        long total = 0;
        _endings.AddCount(work.Rows.Count);
        foreach (var (file, inserted, updated, deleted) in work.Rows)
        {
            // The count can be negative: a partial transaction may take back a speculative insert that lies before the WAL that was read.
            long kept = Math.Max(inserted, 0), rows = kept + updated + deleted;
            int index = IndexOf(file);
            _endings.AddCount(index);
            _endings.Add((ulong)kept);
            _endings.Add((ulong)updated);
            _endings.Add((ulong)deleted);
            summary.Files[index] = (file, Math.Max(summary.Files[index].MaxRows, rows));
            total += rows;
        }

        summary.MaxRows = Math.Max(summary.MaxRows, total);
    }

    private int IndexOf(RelFileLocator file)
    {
        if (!_files.TryGetValue(file, out int index))
        {
            _files.Add(file, index = summary.Files.Count);
            summary.Files.Add((file, 0));
        }

        return index;
    }
}
