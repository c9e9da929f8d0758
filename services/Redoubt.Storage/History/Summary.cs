using Redoubt.Wal;

namespace Redoubt.Storage.History;

/// <summary>The head of a summary of a range of WAL, from which a query decides whether to read the rest. It never changes.</summary>
/// <param name="from">The summary has the transactions that end above this LSN.</param>
/// <param name="to">The last LSN at which a transaction of the summary may end.</param>
internal sealed class Summary(ulong from, ulong to)
{
    public ulong From => from;

    public ulong To => to;

    /// <summary>The next XID at <see cref="From"/>. A transaction with a lower XID may have ended before this summary.</summary>
    public ulong FirstNewXid { get; init; }

    /// <summary><see cref="OpenTransactions.CatalogEnd"/> at its beginning.</summary>
    public ulong CatalogEnd { get; init; }

    public ulong MinXid { get; set; } = ulong.MaxValue;

    public ulong MaxXid { get; set; }

    public long MinTime { get; set; } = long.MaxValue;

    public long MaxTime { get; set; } = long.MinValue;

    /// <summary>The most rows that one transaction changed.</summary>
    public long MaxRows { get; set; }

    public bool HasDrops { get; set; }

    public bool HasUndos { get; set; }

    public bool HasCatalogChanges { get; set; }

    public bool HasPartials { get; set; }

    public RecordMark LastRecord { get; set; }

    /// <summary>The last record that ends or prepares a transaction. It has a time, so no other history repeats it.</summary>
    public RecordMark LastEnding { get; set; }

    /// <summary>True for one from a file of an earlier run, until its marks were found in the WAL.</summary>
    public bool IsUnchecked { get; set; }

    /// <summary>The files that its commits changed or dropped, each with the most rows that one commit changed in it.</summary>
    public List<(RelFileLocator File, long MaxRows)> Files { get; } = [];

    /// <summary>The end of the last commit in each database, by OID.</summary>
    public Dictionary<uint, ulong> LastCommits { get; } = [];

    /// <summary>By <see cref="SummarySection"/>; null: they are in its file.</summary>
    public byte[][]? Sections { get; set; }

    public static Summary Read(byte[] bytes)
    {
        var head = new NumberReader(bytes);
        var summary = new Summary(head.Next(), head.Next())
        {
            FirstNewXid = head.Next(),
            CatalogEnd = head.Next(),
            MinXid = head.Next(),
            MaxXid = head.Next(),
            MinTime = head.NextSigned(),
            MaxTime = head.NextSigned(),
            MaxRows = head.NextSigned(),
            HasDrops = head.NextFlag(),
            HasUndos = head.NextFlag(),
            HasCatalogChanges = head.NextFlag(),
            HasPartials = head.NextFlag(),
            LastRecord = new RecordMark(head.Next(), (uint)head.Next()),
            LastEnding = new RecordMark(head.Next(), (uint)head.Next()),
            IsUnchecked = true,
        };
        for (int left = head.NextCount(); left > 0; left--)
        {
            summary.Files.Add((head.NextFile(), head.NextSigned()));
        }

        while (!head.IsAtEnd)
        {
            summary.LastCommits.Add((uint)head.Next(), head.Next());
        }

        return summary;
    }

    public bool Overlaps(ulong after, ulong upTo) => To > after && From < upTo;

    public byte[] Encode()
    {
        var head = new NumberWriter();
        head.Add(From);
        head.Add(To);
        head.Add(FirstNewXid);
        head.Add(CatalogEnd);
        head.Add(MinXid);
        head.Add(MaxXid);
        head.AddSigned(MinTime);
        head.AddSigned(MaxTime);
        head.AddSigned(MaxRows);
        head.AddFlag(HasDrops);
        head.AddFlag(HasUndos);
        head.AddFlag(HasCatalogChanges);
        head.AddFlag(HasPartials);
        head.Add(LastRecord.End);
        head.Add(LastRecord.Crc);
        head.Add(LastEnding.End);
        head.Add(LastEnding.Crc);
        head.AddCount(Files.Count);
        foreach (var (file, rows) in Files)
        {
            head.AddFile(file);
            head.AddSigned(rows);
        }

        foreach (var (database, end) in LastCommits)
        {
            head.Add(database);
            head.Add(end);
        }

        return head.Bytes.ToArray();
    }
}
