namespace Redoubt.Compute.Cache;

/// <summary>Decides how many bytes of the cache may be dirty, from free memory, free space and the disk's rate. For one thread.</summary>
/// <remarks>
/// Memory absorbs a burst. Once the limit is reached, the disk is the bound: a long backlog then keeps no more pages than a short one,
/// and the kernel may write it all at once, ahead of a commit's work in the file system's journal.
/// </remarks>
internal sealed class DirtyLimit
{
    /// <summary>The kernel begins to write by itself at a tenth of the file cache, and slows writers at 15%.</summary>
    private const int MemoryShare = 12;

    /// <summary>ext4 makes every writer wait for all dirty pages once they exceed its free space.</summary>
    private const int SpaceShare = 4;

    private const long Least = 1 << 20;
    private const double BacklogSeconds = 0.25;
    private const double BatchSeconds = 0.05;
    private const long LeastBatch = 128 << 10;
    private const long MostBatch = 32 << 20;

    /// <summary>Saturation is reviewed after each period of this length, and ends if the disk was idle for half of it.</summary>
    private const double PeriodSeconds = 10;

    private double _bytes;
    private double _seconds;
    private double _period;
    private double _idle;

    /// <summary>Bytes of memory that the kernel can use for files.</summary>
    public long FileCache { get; set; }

    /// <summary>Bytes that the file system has free.</summary>
    public long FreeSpace { get; set; } = long.MaxValue;

    public bool IsSaturated { get; private set; }

    /// <summary>Above this many dirty bytes, pages are dropped.</summary>
    public long Most => IsSaturated ? Math.Clamp((long)(Rate * BacklogSeconds), Least, Burst) : Burst;

    /// <summary>Above this many dirty bytes, a page that cannot be dropped has to wait.</summary>
    public long MostForced => Burst * 3 / 2;

    /// <summary>Bytes to write at once, so that the disk's queue stays short.</summary>
    public long Batch => Math.Clamp((long)(Rate * BatchSeconds), LeastBatch, MostBatch);

    private long Burst => Math.Max(2 * Least, Math.Min(FileCache / MemoryShare, FreeSpace / SpaceShare));

    private double Rate => _seconds > 0 ? _bytes / _seconds : 0;

    /// <summary>Records that a batch has reached the disk. <paramref name="dirty"/> bytes were dirty until then.</summary>
    public void NoteBatch(long bytes, TimeSpan took, long dirty)
    {
        // Batches count by their time: pages that the kernel has written already say little.
        double kept = Math.Exp(-took.TotalSeconds);
        _bytes = (_bytes * kept) + bytes;
        _seconds = (_seconds * kept) + took.TotalSeconds;
        if (!IsSaturated && dirty >= Burst)
        {
            IsSaturated = true;
            _period = _idle = 0;
        }

        Pass(took);
    }

    public void NoteIdle(TimeSpan time)
    {
        _idle += time.TotalSeconds;
        Pass(time);
    }

    private void Pass(TimeSpan time)
    {
        _period += time.TotalSeconds;
        if (_period >= PeriodSeconds)
        {
            IsSaturated &= _idle < _period / 2;
            _period = _idle = 0;
        }
    }
}
