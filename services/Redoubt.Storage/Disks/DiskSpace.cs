using Redoubt.Processes;

namespace Redoubt.Storage.Disks;

/// <summary>
/// The room on the file system of the data directory. A reserve is kept for what makes room again: the log records of a DROP, and the page store's new
/// files while old ones are merged into them. Up to half of it is held in the <see cref="Disks.Ballast"/>, which counts as free. Thread-safe.
/// </summary>
internal class DiskSpace
{
    private const int MeasureEveryMs = 100;
    private const int WorkingLogFiles = 4;

    /// <summary>The reserve is a part of the disk, within these bounds.</summary>
    private const int ReserveParts = 20;
    private const int LargestReserveParts = 5;
    private const long LargestReserve = 8L << 30;

    /// <summary>The ballast has space for a log file, two flushes and a merge, which is never larger than the page stores.</summary>
    private const long LargestBallast = 512 << 20;
    private const long BallastStep = 16 << 20;

    /// <summary>A full volume still fits the flush of one log file's pages, and this: small files and the log's allowances.</summary>
    private const long BesideLogFile = 12 << 20;

    private readonly Func<(long Total, long Free)?> _measure;
    private readonly long _working;
    private readonly long _logFile;
    private readonly Lock _gate = new();
    private readonly Dictionary<(string Volume, int Group), long> _stores = [];
    private long _storeBytes;
    private long _mergedBytes;
    private DiskRoom _room;
    private long _measuredAt = long.MinValue / 2;

    /// <summary>The file system of a node.</summary>
    public DiskSpace(NodeOptions options) : this(options.LogFileBytes, options.ActiveSegments, () => Measure(options.DataDir))
    {
    }

    /// <param name="options">Of the only volume in this space.</param>
    /// <param name="measure">Bytes of the file system, and free ones; null: it does not say.</param>
    public DiskSpace(VolumeOptions options, Func<(long Total, long Free)?> measure)
        : this(options.LogFileBytes, options.Shape.Groups, measure)
    {
    }

    private DiskSpace(long logFileBytes, int segments, Func<(long Total, long Free)?> measure)
    {
        _measure = measure;
        _logFile = logFileBytes;
        _working = (2L * NodeOptions.WriteBufferBytes) + (WorkingLogFiles * logFileBytes * segments);
    }

    /// <summary>Null: the reserve is a threshold only.</summary>
    internal Ballast? Ballast { get; init; }

    /// <summary>The ballast has space for merges in so many page stores, the largest ones; null: in all.</summary>
    internal int? MergedStores { get; init; }

    /// <summary>The room now, or a tenth of a second ago. A disk that does not say how large it is has room.</summary>
    public virtual DiskRoom Room
    {
        get
        {
            lock (_gate)
            {
                if (Environment.TickCount64 - _measuredAt >= MeasureEveryMs)
                {
                    if (Ballast is null)
                    {
                        MeasureWith(ballast: 0);
                    }
                    else
                    {
                        // Acknowledgements ask: while the ballast is resized, the last measurement stands.
                        _ = Ballast.TryMeasure(MeasureWith);
                    }
                }

                return _room;
            }
        }
    }

    /// <summary>True when a file can be made and made durable in a folder now: a disk that failed for a moment works again.</summary>
    public static bool CanWrite(string folder)
    {
        string probe = Path.Combine(folder, "probe.tmp");
        try
        {
            using (var file = File.OpenHandle(probe, FileMode.Create, FileAccess.Write, options: FileOptions.DeleteOnClose))
            {
                RandomAccess.Write(file, new byte[4096], 0);
                NativeIo.Sync(file);
            }

            return true;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }

    /// <summary>As <see cref="Room"/>, but measured now.</summary>
    internal DiskRoom MeasureNow()
    {
        lock (_gate)
        {
            _measuredAt = long.MinValue / 2;
            return Room;
        }
    }

    /// <summary>Brings the ballast to its size, as far as there is space.</summary>
    internal virtual void RefillBallast() => Ballast?.Refill(BallastSize(Room.Total));

    /// <summary>Notes the bytes of a group's page store, by which the ballast is sized.</summary>
    internal virtual void NoteStore(string volume, int group, long bytes)
    {
        lock (_stores)
        {
            _stores.Remove((volume, group), out long before);
            if (bytes > 0)
            {
                _stores[(volume, group)] = bytes;
            }

            Interlocked.Add(ref _storeBytes, bytes - before);
            if (bytes != before)
            {
                Volatile.Write(ref _mergedBytes, MergedStores is { } most ? _stores.Values.OrderDescending().Take(most).Sum() : StoreBytes);
            }
        }
    }

    /// <summary>Bytes of all page stores, as they were noted.</summary>
    private protected long StoreBytes => Volatile.Read(ref _storeBytes);

    /// <summary>Why no page may be written now, although the file system would take it; null: it may.</summary>
    internal virtual string? StoreRefusal => null;

    /// <summary>Why the copying of a remote base must wait now; null: it may go on.</summary>
    internal virtual string? CopyRefusal => StoreRefusal;

    /// <summary>The limits that branches must keep to. Each has thresholds of its own.</summary>
    /// <param name="isFresh">The file system is measured now.</param>
    internal virtual SpaceLevel[] Levels(bool isFresh)
    {
        var room = isFresh ? MeasureNow() : Room;
        return [LevelOf(room.Total, room.Free)];
    }

    private protected SpaceLevel LevelOf(long total, long free)
    {
        var (low, tight) = Thresholds(total);
        return new SpaceLevel(free, low, tight);
    }

    /// <summary>Whether WAL is taken while the volume is full; null: as far as its allowance goes.</summary>
    internal virtual bool? AdmitsWhenFull(bool isFromWriter) => null;

    /// <summary>Free bytes below which a file system of a size is <see cref="DiskState.Low"/>, and <see cref="DiskState.Tight"/>.</summary>
    internal (long Low, long Tight) Thresholds(long total) =>
        (Math.Max(Math.Min(total / 10, 2 * LargestReserve), Reserve(total) * 3 / 2), Reserve(total));

    /// <summary>A page store writes files, or has failed to: it gets the ballast if less than the ballast's size is free.</summary>
    internal virtual void ReleaseForStore() => Ballast?.ReleaseForStore(BallastSize(Room.Total));

    /// <summary>Free bytes below which the volume is full.</summary>
    internal long FloorBytes => Floor(Room.Total);

    private long Floor(long total) => Math.Max(_logFile + BesideLogFile, BallastSize(total) / 2);

    /// <summary>Bytes in all, and free ones; null: they are not known.</summary>
    private protected virtual (long Total, long Free)? MeasureBytes() => _measure();

    private void MeasureWith(long ballast)
    {
        _room = MeasureBytes() is var (total, free)
            ? new DiskRoom(total, free + ballast, Judge(total, free + ballast))
            : new DiskRoom(long.MaxValue, long.MaxValue, DiskState.Ample);
        _measuredAt = Environment.TickCount64;
    }

    private long Reserve(long total) => Math.Min(Math.Max(Math.Min(total / ReserveParts, LargestReserve), _working), total / LargestReserveParts);

    private long BallastSize(long total)
    {
        long needed = _logFile + (2L * NodeOptions.WriteBufferBytes) + (Volatile.Read(ref _mergedBytes) / BallastStep * BallastStep);
        return Math.Min(Math.Min(needed, LargestBallast), Reserve(total) / 2);
    }

    private static (long Total, long Free)? Measure(string folder)
    {
        try
        {
            var drive = new DriveInfo(folder);
            return (drive.TotalSize, drive.AvailableFreeSpace);
        }
        catch (IOException)
        {
            return null;
        }
    }

    /// <summary>A state is left only with some more room than it is entered with: it does not come and go with every file.</summary>
    private DiskState Judge(long total, long free)
    {
        var (low, reserve) = Thresholds(total);
        var was = _room.State;
        return free < With(Floor(total), was >= DiskState.Full) ? DiskState.Full
            : free < With(reserve, was >= DiskState.Tight) ? DiskState.Tight
            : free < With(low, was >= DiskState.Low) ? DiskState.Low
            : DiskState.Ample;

        static long With(long bound, bool entered) => entered ? bound + (bound / 8) : bound;
    }
}
