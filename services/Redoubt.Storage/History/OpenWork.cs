using System.Runtime.InteropServices;
using Redoubt.Wal;

namespace Redoubt.Storage.History;

/// <summary>What the records of one XID have done so far. A subtransaction has its own.</summary>
internal sealed class OpenWork
{
    /// <summary>Start of its first record.</summary>
    public ulong First { get; set; } = ulong.MaxValue;

    /// <summary>End of its last record.</summary>
    public ulong Last { get; set; }

    public uint Database { get; set; }

    public bool IsPrepared { get; set; }

    public List<(RelFileLocator File, long Inserted, long Updated, long Deleted)> Rows { get; } = new(1);

    /// <summary>OIDs of relations that it has locked exclusively.</summary>
    public List<ulong>? Locked { get; set; }

    public List<ulong>? DroppedDatabases { get; set; }

    /// <summary>XIDs of the transactions that it says it undoes.</summary>
    public List<ulong>? Undoes { get; set; }

    public static OpenWork Read(NumberReader from)
    {
        var work = new OpenWork { First = from.Next() };
        (work.Last, work.Database, work.IsPrepared) = (work.First + from.Next(), (uint)from.Next(), from.NextFlag());
        for (int left = from.NextCount(); left > 0; left--)
        {
            work.Rows.Add((from.NextFile(), from.NextSigned(), from.NextSigned(), from.NextSigned()));
        }

        (work.Locked, work.DroppedDatabases, work.Undoes) = (from.NextList(), from.NextList(), from.NextList());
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
        // Sorted, because one statement can write to thousands of partitions in turn.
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

    /// <summary>Takes over a subtransaction's work.</summary>
    public void Add(OpenWork other)
    {
        (First, Database) = (Math.Min(First, other.First), Database == 0 ? other.Database : Database);
        foreach (var (file, inserted, updated, deleted) in other.Rows)
        {
            Count(file, inserted, updated, deleted);
        }

        (Locked, DroppedDatabases) = (Join(Locked, other.Locked), Join(DroppedDatabases, other.DroppedDatabases));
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
