namespace Redoubt.Storage.Rocks;

/// <summary>Has RocksDB's own thread compact some ranges down to the lowest level. No call waits for it, so none holds up a stop.</summary>
internal sealed unsafe class RangeCompaction
{
    private const int Levels = 7;
    private readonly RocksDb _db;
    private readonly List<RowRange> _ranges = [];
    private int? _steps;

    public RangeCompaction(RocksDb db, IEnumerable<RowRange> ranges)
    {
        _db = db;
        if (RowRange.Union(ranges) is [_, ..] sorted)
        {
            Add([.. sorted]);
        }
    }

    /// <summary>An estimate of the bytes of tables that the compaction rewrites.</summary>
    public long Cost => Math.Min(
        _ranges.Sum(range => SizeOf(range) + RocksDb.TableBytes), _db.GetNumber("rocksdb.live-sst-files-size") ?? long.MaxValue);

    /// <summary>Requests the next level, unless a compaction is running or pending. The rows to compact must have been flushed.</summary>
    /// <returns>False when it is finished.</returns>
    public bool Step()
    {
        if (_db.GetNumber("rocksdb.num-running-compactions") > 0 || _db.GetNumber("rocksdb.compaction-pending") > 0)
        {
            return true;
        }

        // One step moves level 0 into the first level in use, or an empty one just above it. Each level from there on takes one more.
        _steps ??= 1 + Enumerable.Range(1, Levels - 1).SkipWhile(n => _db.GetNumber($"rocksdb.num-files-at-level{n}") == 0).Count();
        if (_steps-- <= 0)
        {
            return false;
        }

        _ranges.ForEach(Suggest);
        return true;
    }

    /// <summary>Joins ranges that lie within the size of one table, which is rewritten whole anyway.</summary>
    private void Add(ReadOnlySpan<RowRange> sorted)
    {
        var all = sorted[0] with { End = sorted[^1].End };
        if (sorted.Length == 1 || SizeOf(all) <= RocksDb.TableBytes)
        {
            _ranges.Add(all);
            return;
        }

        Add(sorted[..(sorted.Length / 2)]);
        Add(sorted[(sorted.Length / 2)..]);
    }

    /// <summary>Marks the range's tables in all levels but the lowest. Each is then compacted into the next level.</summary>
    private void Suggest(RowRange range)
    {
        byte* error = null;
        fixed (byte* from = range.From, end = range.End)
        {
            RocksNative.rocksdb_suggest_compact_range(_db.Handle, from, (nuint)range.From.Length, end, (nuint)range.End.Length, &error);
        }

        RocksNative.Check(error);
    }

    private long SizeOf(RowRange range)
    {
        byte* error = null;
        ulong size;
        nuint fromLength = (nuint)range.From.Length, endLength = (nuint)range.End.Length;
        fixed (byte* from = range.From, end = range.End)
        {
            RocksNative.rocksdb_approximate_sizes(_db.Handle, 1, &from, &fromLength, &end, &endLength, &size, &error);
        }

        RocksNative.Check(error);
        return (long)size;
    }
}
