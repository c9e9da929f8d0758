using Redoubt.Protocol;
using Redoubt.Protocol.V1;

namespace Redoubt.Storage.History;

/// <summary>A cursor over what <see cref="EndingWriter"/> wrote, oldest first. Its lists are used again for each entry.</summary>
internal sealed class EndingReader(Summary summary, byte[] bytes)
{
    private readonly NumberReader _from = new(bytes);
    private readonly List<ulong> _locked = [];
    private ulong _catalogEnd = summary.CatalogEnd;

    public EndingFlags Flags { get; private set; }

    public bool IsCommit => (Flags & EndingFlags.Commit) != 0;

    public bool IsPrepare => (Flags & EndingFlags.Prepare) != 0;

    public bool IsPartial => (Flags & EndingFlags.Partial) != 0;

    public ulong Xid { get; private set; }

    public ulong End { get; private set; }

    public long Time { get; private set; }

    public uint Database { get; private set; }

    /// <summary>Start of a commit's first record that changed something.</summary>
    public ulong First { get; private set; }

    /// <summary>The rows that the transaction changed in each file. <c>File</c> is an index into <see cref="Summary.Files"/>.</summary>
    public List<(int File, long Inserted, long Updated, long Deleted)> Rows { get; } = [];

    public List<ulong> Subxids { get; } = [];

    /// <summary>The files that the transaction dropped, as indexes into <see cref="Summary.Files"/>.</summary>
    public List<ulong> Dropped { get; } = [];

    public List<ulong> DroppedDatabases { get; } = [];

    public List<ulong> Undoes { get; } = [];

    public bool MoveNext()
    {
        if (_from.IsAtEnd)
        {
            return false;
        }

        _catalogEnd = (Flags & EndingFlags.ChangesCatalog) != 0 ? End : _catalogEnd;
        if ((Flags & EndingFlags.HasLists) != 0)
        {
            Array.ForEach(Lists, static list => list.Clear());
        }

        Flags = (EndingFlags)_from.Next();
        Xid += (ulong)_from.NextSigned();
        End += _from.Next();
        Time += _from.NextSigned();
        Database = (uint)(Database + _from.NextSigned());
        First = End - _from.Next();
        Rows.Clear();
        for (int left = _from.NextCount(); left > 0; left--)
        {
            Rows.Add((_from.NextCount(), (long)_from.Next(), (long)_from.Next(), (long)_from.Next()));
        }

        if ((Flags & EndingFlags.HasLists) != 0)
        {
            foreach (var list in Lists)
            {
                _from.NextList(list);
            }
        }

        return true;
    }

    public CommittedTransaction ToMessage() => new()
    {
        Xid = Xid,
        Time = Time,
        End = End,
        Database = Database,
        Partial = IsPartial,
        CatalogEnd = _catalogEnd,
        Files =
        {
            Rows.Select(row => new FileRows
            {
                File = summary.Files[row.File].File.ToMessage(),
                Inserted = row.Inserted,
                Updated = row.Updated,
                Deleted = row.Deleted,
            }),
        },
        Dropped = { Dropped.Select(file => summary.Files[(int)file].File.ToMessage()) },
        DroppedDatabases = { DroppedDatabases.Select(oid => (uint)oid) },
        Locked = { _locked.Select(oid => (uint)oid) },
        Undoes = { Undoes },
    };

    private List<ulong>[] Lists => field ??= [Subxids, Dropped, DroppedDatabases, _locked, Undoes];
}
