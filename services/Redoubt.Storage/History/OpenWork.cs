using System.Runtime.InteropServices;
using Redoubt.Wal;

namespace Redoubt.Storage.History;

/// <summary>The changes that one open transaction has made so far. A subtransaction has its own.</summary>
internal sealed class OpenWork
{
    /// <summary>The start of its first record; <see cref="ulong.MaxValue"/> while it has none.</summary>
    public ulong First { get; set; } = ulong.MaxValue;

    /// <summary>End of its last record.</summary>
    public ulong Last { get; set; }

    public uint Database { get; set; }

    public bool IsPrepared { get; set; }

    public List<(RelFileLocator File, long Inserted, long Updated, long Deleted)> Rows { get; } = new(1);

    /// <summary>OIDs of relations that it has locked exclusively.</summary>
    public List<ulong>? Locked { get; set; }

    public List<ulong>? DroppedDatabases { get; set; }

    /// <summary>XIDs of the transactions that it is marked as undoing.</summary>
    public List<ulong>? Undoes { get; set; }

    public static OpenWork Read(NumberReader from)
    {
        var work = new OpenWork { First = from.Next() };
        work.Last = work.First + from.Next();
        work.Database = (uint)from.Next();
        work.IsPrepared = from.NextFlag();
        for (int left = from.NextCount(); left > 0; left--)
        {
            work.Rows.Add((from.NextFile(), from.NextSigned(), from.NextSigned(), from.NextSigned()));
        }

        work.Locked = from.NextList();
        work.DroppedDatabases = from.NextList();
        work.Undoes = from.NextList();
        return work;
    }

    public void Write(NumberWriter to)
    {
        to.Add(First);
        to.Add(Last - First);
        to.Add(Database);
        to.AddFlag(IsPrepared);
        to.AddCount(Rows.Count);
        foreach (var (file, inserted, updated, deleted) in Rows)
        {
            to.AddFile(file);
            to.AddSigned(inserted);
            to.AddSigned(updated);
            to.AddSigned(deleted);
        }

        to.AddList(Locked);
        to.AddList(DroppedDatabases);
        to.AddList(Undoes);
    }

    public void Count(RelFileLocator file, long inserted, long updated, long deleted)
    {
        // This is a binary search, because one statement can write to thousands of table partitions in turn.
        var rows = CollectionsMarshal.AsSpan(Rows);
        int low = 0;
        for (int high = rows.Length; low < high;)
        {
            int middle = (low + high) / 2;
            ref var row = ref rows[middle];
            if (row.File == file)
            {
                row = (file, row.Inserted + inserted, row.Updated + updated, row.Deleted + deleted);
                return;
            }

            bool isBefore = row.File.RelNumber != file.RelNumber ? row.File.RelNumber < file.RelNumber : row.File.SpcOid < file.SpcOid;
            (low, high) = isBefore ? (middle + 1, high) : (low, middle);
        }

        Rows.Insert(low, (file, inserted, updated, deleted));
    }

    public void Add(OpenWork other)
    {
        First = Math.Min(First, other.First);
        Database = Database == 0 ? other.Database : Database;
        foreach (var (file, inserted, updated, deleted) in other.Rows)
        {
            Count(file, inserted, updated, deleted);
        }

        Locked = Join(Locked, other.Locked);
        DroppedDatabases = Join(DroppedDatabases, other.DroppedDatabases);
        Undoes = Join(Undoes, other.Undoes);
    }

    public void Clear()
    {
        (First, Last, Database, IsPrepared) = (ulong.MaxValue, 0, 0, false);
        Locked = DroppedDatabases = Undoes = null;
        Rows.Clear();
    }

    private static List<ulong>? Join(List<ulong>? own, List<ulong>? other)
    {
        own?.AddRange(other ?? []);
        return own ?? other;
    }
}
