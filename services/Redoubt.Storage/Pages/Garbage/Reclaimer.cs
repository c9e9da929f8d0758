using Redoubt.Storage.Rocks;

namespace Redoubt.Storage.Pages.Garbage;

/// <summary>
/// Turns deleted rows into free space where RocksDB would wait for more writes: it compacts their ranges, and then moves the live values
/// out of the blob files that they have left sparse (docs/decisions/0278). It changes no row. For the thread of maintenance.
/// </summary>
internal sealed class Reclaimer(PageStore store, RocksDb files)
{
    /// <summary>A compaction frees nothing until it has written its output. Below this, <see cref="RocksDb.FitMerges"/> decides.</summary>
    private const long LeastFreeBytes = 384 << 20;
    private const int MostRanges = 100_000;
    private const int MostFiles = 64, FilesPerStep = 8, KeysPerBatch = 256, BatchesPerStep = 24;

    /// <summary>The number of steps between two jobs while the writer is busy.</summary>
    private const int BusyPause = 20;

    /// <summary>After a drop, or without load: files with this share of garbage, for up to so many rewritten bytes per freed one.</summary>
    private static readonly (double Garbage, int Cost) Eager = (0.1, 16);

    /// <summary>The policy under load. It is stricter, because a file of hot pages soon becomes all garbage by itself.</summary>
    private static readonly (double Garbage, int Cost) Lazy = (0.75, 1);

    private readonly List<RowRange> _deleted = [];

    /// <summary>The numbers of the blob files whose values were moved. One that still exists is not emptied again.</summary>
    private readonly HashSet<long> _emptied = [];
    private IEnumerator<bool>? _job;
    private long _deletedBytes;
    private long _freeBytes;
    private int _pause;

    /// <summary>The garbage in blob files that the last job found not worth its cost, and whether that job was eager.</summary>
    private (long Bytes, bool WasEager) _left;

    /// <summary>The least number of bytes that a job must be able to free.</summary>
    public long LeastGain { get; set; } = RocksDb.TableBytes;

    public bool IsWorking => _job is not null || (_deletedBytes >= LeastGain && _freeBytes >= LeastFreeBytes);

    private long BlobGarbage => files.Sizes.BlobGarbage;

    /// <summary>Notes deletions that no later writes are expected to compact.</summary>
    public void Note(in Pruned pruned)
    {
        if (pruned.Removed > 0 && _deleted.Count < MostRanges)
        {
            _deleted.Add(pruned.Range);
            _deletedBytes += pruned.RemovedBytes;
        }
    }

    /// <summary>Does a bounded part of the work. A failure ends the job.</summary>
    /// <param name="isBusy">The volume takes much WAL.</param>
    public void Step(long freeBytes, bool isBusy)
    {
        var job = _job;
        _job = null;
        _freeBytes = freeBytes;
        _pause = isBusy ? Math.Max(0, _pause - 1) : 0;
        if (freeBytes < LeastFreeBytes || (job is null && (_pause > 0 || !IsDue(isBusy))))
        {
            return;
        }

        _pause = BusyPause;
        job ??= Run(isBusy).GetEnumerator();
        _job = job.MoveNext() ? job : null;
    }

    private static IEnumerable<bool> Steps(RangeCompaction compaction)
    {
        while (compaction.Step())
        {
            yield return true;
        }
    }

    private bool IsDue(bool isBusy)
    {
        long garbage = BlobGarbage;
        _left.Bytes = isBusy || _left.WasEager ? Math.Min(_left.Bytes, garbage) : 0;
        return _deletedBytes >= LeastGain || garbage - _left.Bytes >= Math.Max(LeastGain, _left.Bytes / 8);
    }

    private IEnumerable<bool> Run(bool isBusy)
    {
        bool isEager = !isBusy || _deletedBytes >= LeastGain;
        foreach (bool step in CompactDeleted().Concat(EmptyBlobFiles(isEager ? Eager : Lazy)))
        {
            yield return step;
        }

        _left = (BlobGarbage, isEager);
    }

    private IEnumerable<bool> CompactDeleted()
    {
        if (_deletedBytes < LeastGain)
        {
            return [];
        }

        var compaction = new RangeCompaction(files, _deleted);
        long gain = _deletedBytes;
        _deleted.Clear();
        _deletedBytes = 0;
        store.Flush();
        return compaction.Cost <= gain * Eager.Cost ? Steps(compaction) : [];
    }

    private IEnumerable<bool> EmptyBlobFiles((double Garbage, int Cost) policy)
    {
        var all = BlobUsage.Of(files);
        _emptied.IntersectWith(all.Select(file => file.Number));
        var sparse = new Queue<BlobUsage>(
            all.Where(file => file.GarbageShare >= policy.Garbage && !_emptied.Contains(file.Number)).OrderBy(file => -file.GarbageShare));
        while (!files.CollectsBlobs)
        {
            var batch = TakeBatch(sparse);
            long gain = batch.Sum(file => file.Garbage);
            if (gain < LeastGain)
            {
                yield break;
            }

            var keys = new List<byte[]>();
            foreach (var some in batch.Chunk(FilesPerStep))
            {
                keys.AddRange(some.SelectMany(LiveKeys));
                yield return true;
            }

            // RocksDB learns that an old value is garbage only when a compaction meets both rows.
            var compaction = new RangeCompaction(files, keys.Select(key => RowRange.Under(key)));
            if (compaction.Cost > gain * policy.Cost)
            {
                yield break;
            }

            _emptied.UnionWith(batch.Select(file => file.Number));
            foreach (var some in keys.Chunk(KeysPerBatch).Chunk(BatchesPerStep))
            {
                Array.ForEach(some, Move);
                yield return true;
            }

            store.Flush();
            foreach (bool step in Steps(compaction))
            {
                yield return step;
            }
        }
    }

    /// <summary>Moved values take their space twice for a while.</summary>
    private List<BlobUsage> TakeBatch(Queue<BlobUsage> sparse)
    {
        var batch = new List<BlobUsage>();
        long spare = (_freeBytes - LeastFreeBytes) / 4;
        while (batch.Count < MostFiles && sparse.TryPeek(out var file) && (spare -= file.Bytes - file.Garbage) >= 0)
        {
            batch.Add(sparse.Dequeue());
        }

        return batch;
    }

    /// <summary>Rows without versions are left out: their writers take no lock, and a move could undo a change.</summary>
    private List<byte[]> LiveKeys(BlobUsage file)
    {
        using var scan = store.NewWalk();
        var live = new List<byte[]>();
        foreach (var (i, key) in BlobFile.Keys(Path.Combine(store.Folder, file.Name)).Index())
        {
            if (i > 0 && IsBefore(key))
            {
                scan.Next();
            }

            if (i == 0 || IsBefore(key))
            {
                scan.Seek(key);
            }

            if (scan.Valid() && scan.GetKeySpan().SequenceEqual(key) && StoreKeys.HasVersions(key[0]))
            {
                live.Add(key);
            }
        }

        return live;

        bool IsBefore(byte[] key) => scan.Valid() && scan.GetKeySpan().SequenceCompareTo(key) < 0;
    }

    private void Move(byte[][] keys)
    {
        // Each row is read again under the lock, so one that was deleted meanwhile does not come back.
        using var rewriting = store.Rewriting.EnterScope();
        using var batch = new WriteBatch();
        foreach (byte[] key in keys)
        {
            files.NoteScan();
            if (store.Get(key) is { } value)
            {
                batch.Put(key, value);
            }
        }

        store.Rewrite(batch);
    }
}
