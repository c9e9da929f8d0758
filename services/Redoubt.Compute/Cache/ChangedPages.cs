using System.Numerics;
using System.Runtime.CompilerServices;
using Redoubt.Processes;
using Redoubt.Wal;

namespace Redoubt.Compute.Cache;

/// <summary>
/// Where the log last changed each page of a main fork, for the life after a crash: a page that an earlier life left in a file is still right when the log has not
/// changed it since its own LSN. Written by the thread that follows the log, before a record is shipped: what storage has was noted here.
/// </summary>
/// <remarks>
/// Three tables: cuts of relations, changes of pages, and all-visible flags. A hash chooses the bucket: three pages with the end of their last record, and the newest end that
/// had to leave it, which counts for all pages that are not in it. So what was changed since the last checkpoint is told exactly, however large the database is, and at worst a
/// page that is right is fetched again. It is memory that outlives the agent, not the machine: it is right after each single write.
/// </remarks>
public sealed unsafe class ChangedPages : IDisposable
{
    private const ulong Magic = 0x3230_5347_5043_4452;
    private const int HeaderLength = 64;
    private const int BucketLength = 64;
    private const int EntryWords = 2; // whose, end of the record
    private const int BucketWords = BucketLength / sizeof(ulong); // the first entry is who left: the second word
    private const int MostBuckets = 1 << 17;
    private const int CutBuckets = 256;
    private const int EpochAt = 8;
    private const int FloorAt = 16;
    private const byte StorageTruncate = 0x20; // XLOG_SMGR_TRUNCATE, catalog/storage_xlog.h

    private readonly MappedFile _file;
    private readonly byte* _memory;
    private readonly uint _buckets; // of changes, and as many of flags
    private readonly Lock _closing = new();
    private bool _isClosed;

    /// <summary>Maps a file that is as long as <see cref="LengthFor"/> said: zeros, or what an earlier life had in it.</summary>
    /// <param name="path">The file.</param>
    /// <param name="epoch">Of this writer.</param>
    public ChangedPages(string path, ulong epoch)
    {
        long length = new FileInfo(path).Length;
        _file = new MappedFile(path, length);
        _memory = _file.Start;
        _buckets = (uint)(((length - HeaderLength) / BucketLength) - CutBuckets) / 2;
        *(ulong*)_memory = Magic;
        *(ulong*)(_memory + EpochAt) = epoch;
    }

    /// <summary>Length of the file for a disk of so many bytes: a bucket for four of its pages, 16 MiB at most.</summary>
    public static long LengthFor(long diskBytes) =>
        HeaderLength + (BucketLength * (CutBuckets + (2L * BitOperations.RoundUpToPowerOf2((uint)Math.Clamp(diskBytes / PageRedo.PageSize / 4, 1024, MostBuckets)))));

    /// <summary>The epoch of the writer that left a file; null: it is none.</summary>
    public static ulong? EpochOf(ReadOnlySpan<byte> file) =>
        file.Length > HeaderLength && BitConverter.ToUInt64(file) == Magic ? BitConverter.ToUInt64(file[EpochAt..]) : null;

    /// <summary>Takes the next record of the log.</summary>
    [SkipLocalsInit]
    public void Follow(PgVersion version, in WalRecord record)
    {
        if (record.Rmgr is RmgrId.Transaction or RmgrId.Standby or RmgrId.LogicalMessage or RmgrId.Clog or RmgrId.MultiXact)
        {
            return;
        }

        if (record.Part != RecordPart.Whole)
        {
            // Longer than any record of pages ought to be: whatever it changes is not told apart.
            Volatile.Write(ref *(ulong*)(_memory + FloorAt), record.End.Value);
            return;
        }

        RecordParts.Parse(record, out RecordParts parts);
        if (record.Rmgr == RmgrId.Storage && (record.Info & 0xF0) == StorageTruncate)
        {
            // xl_smgr_truncate: the block number, then the relation.
            var data = parts.MainData[4..];
            var rel = new RelFileLocator(BitConverter.ToUInt32(data), BitConverter.ToUInt32(data[4..]), BitConverter.ToUInt32(data[8..]));
            Note(WholeOf(rel), record.End.Value);
            return;
        }

        bool isFlag = HeapVisibility.IsOnlyChange(version, record, parts);
        foreach (ref readonly var block in parts.Blocks)
        {
            if (block.Fork == Fork.Main)
            {
                Note(new PageKey(block.Rel, isFlag ? Fork.VisibilityMap : Fork.Main, block.Block), record.End.Value);
            }
        }
    }

    /// <summary>End of the last record that changed a page or cut its relation, and of the last that did no more than call it all-visible.</summary>
    /// <remarks>After <see cref="Dispose"/> every page counts as changed.</remarks>
    public (ulong Changed, ulong Flagged) Last(in PageKey key)
    {
        lock (_closing)
        {
            if (_isClosed)
            {
                return (ulong.MaxValue, ulong.MaxValue);
            }

            ulong whole = Math.Max(EndOf(WholeOf(key.Rel)), Volatile.Read(ref *(ulong*)(_memory + FloorAt)));
            return (Math.Max(EndOf(key), whole), EndOf(key with { Fork = Fork.VisibilityMap }));
        }
    }

    public void Dispose()
    {
        lock (_closing)
        {
            _isClosed = true;
        }

        _file.Dispose();
    }

    /// <summary>Stands for all pages of a relation.</summary>
    private static PageKey WholeOf(in RelFileLocator rel) => new(rel, Fork.Main, uint.MaxValue);

    internal void Note(in PageKey key, ulong end)
    {
        ulong* bucket = BucketOf(key, out ulong whose);
        ulong* entry = bucket + EntryWords;
        for (ulong* other = entry; other < bucket + BucketWords; other += EntryWords)
        {
            if (*other == whose)
            {
                entry = other;
                break;
            }

            entry = other[1] < entry[1] ? other : entry;
        }

        if (*entry != whose)
        {
            // In this order a reader, or who finds the memory after a crash, takes a page for changed rather than not.
            Volatile.Write(ref bucket[1], Math.Max(bucket[1], entry[1]));
            Volatile.Write(ref entry[1], end);
            Volatile.Write(ref *entry, whose);
        }

        Volatile.Write(ref entry[1], end);
    }

    private ulong EndOf(in PageKey key)
    {
        ulong* bucket = BucketOf(key, out ulong whose);
        for (ulong* entry = bucket + EntryWords; entry < bucket + BucketWords; entry += EntryWords)
        {
            if (Volatile.Read(ref *entry) == whose)
            {
                return Volatile.Read(ref entry[1]);
            }
        }

        return Volatile.Read(ref bucket[1]); // last: it was written before the page left
    }

    private ulong* BucketOf(in PageKey key, out ulong whose)
    {
        ulong h = SharedHash.Mix(((ulong)key.Rel.RelNumber << 32) | key.Block) ^ (((ulong)key.Rel.SpcOid << 32) | key.Rel.DbOid) ^ ((ulong)key.Fork << 60);
        whose = SharedHash.Mix(h) | 1; // 0: nobody's
        uint chosen = (uint)(whose >> 1);
        uint bucket = key.Block == uint.MaxValue ? chosen & (CutBuckets - 1) : CutBuckets + (key.Fork == Fork.Main ? 0 : _buckets) + (chosen & (_buckets - 1));
        return (ulong*)(_memory + HeaderLength + ((long)bucket * BucketLength));
    }
}
