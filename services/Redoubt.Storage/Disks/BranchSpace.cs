namespace Redoubt.Storage.Disks;

/// <summary>
/// Computes the free space of one branch from its size limit and from what the root can spare. Branches become tight before the root's
/// disk is low, full when it is low, and stop writing well before it is tight. Thread-safe; it may be called under a ledger's lock.
/// </summary>
/// <param name="root">The file system or the quota, as the root sees it.</param>
internal sealed class BranchSpace(VolumeOptions options, DiskSpace root) : DiskSpace(options, static () => null)
{
    /// <summary>The total size of the write buffers of all branches' page stores.</summary>
    public const long AllWriteBufferBytes = 32 << 20;

    /// <summary>Deleting takes WAL and new page store files before it frees any.</summary>
    private const long SmallestMargin = 32 << 20;
    private const long MeasureAlwaysBelow = 1L << 30;
    private const int MeasureEveryMs = 10;
    private const int CountEveryMs = 250, CountEveryMsWhenNear = 20;
    private const string NoSpace = "No space left for branches: expand the storage volumes or delete a branch";
    private readonly Lock _gate = new();
    private long _limit = long.MaxValue / 4;
    private DiskState _ofLimit, _ofDisk;
    private DiskRoom _room;
    private long _measuredAt = long.MinValue / 2;
    private (Func<long?> PageBytes, Action<long> Charge)? _quota;
    private long _pageBytes;
    private long _countedAt = long.MinValue / 2;
    private volatile bool _isNear = true;

    public long Limit
    {
        get => Volatile.Read(ref _limit);
        set
        {
            lock (_gate)
            {
                long limit = Math.Clamp(value, 1, long.MaxValue / 4);
                _ofLimit = limit == _limit ? _ofLimit : DiskState.Ample;
                Volatile.Write(ref _limit, limit);
            }
        }
    }

    /// <summary>Bytes of its log files and temporary files.</summary>
    public Func<long> OtherBytes { get; set; } = static () => 0;

    public long Used => StoreBytes + OtherBytes();

    /// <summary>False when the remaining free space is reserved for the root.</summary>
    public bool HasSpace => Spare > 0;

    /// <summary>Free bytes that branches may still take.</summary>
    public long Spare => MeasureLevels().Min(static level => level.Spare);

    /// <summary>As <see cref="HasSpace"/>, with space for the pages in write buffers. It may list files, so no lock may be held.</summary>
    public bool HasSpaceForPages
    {
        get
        {
            CountPages();
            return Array.TrueForAll(MeasureLevels(), static level => level.Spare > 0 && level.Free > level.Tight + AllWriteBufferBytes);
        }
    }

    public override DiskRoom Room
    {
        get
        {
            lock (_gate)
            {
                if (Environment.TickCount64 - _measuredAt >= MeasureEveryMs)
                {
                    (_room, _measuredAt) = (Measure(), Environment.TickCount64);
                }

                return _room;
            }
        }
    }

    internal override string? StoreRefusal => HasSpaceForPages switch
    {
        false => NoSpace,
        true when IsFarOverLimit => $"No space left within the branch's limit of {Limit >> 20} MiB: raise the limit, or reset the branch",
        true => null,
    };

    /// <summary>Copying can wait, so it stops first, and leaves the branch and its root the space to go on.</summary>
    internal override string? CopyRefusal => StoreRefusal ?? (IsDiskLow() ? NoSpace : null);

    private bool IsFarOverLimit => Room.State == DiskState.Full && Used > 2 * Ceiling;

    /// <summary>The size above which the branch is full, and commits wait.</summary>
    private long Ceiling => Limit + Math.Max(Limit / 4, SmallestMargin);

    /// <summary>Charges this branch to a pool's quota; a file system needs no such help. Call it before any other member.</summary>
    /// <param name="pageBytes">Adds up the files of its page stores, also of those that are being seeded, copied or rebuilt.</param>
    /// <param name="charge">Is called with the branch's total size. It must not block.</param>
    public void CountAgainstQuota(Func<long?> pageBytes, Action<long> charge)
    {
        _quota = root is TenantSpace ? (pageBytes, charge) : null;
        CountPages();
    }

    internal override void NoteStore(string volume, int group, long bytes)
    {
        base.NoteStore(volume, group, bytes);

        // The files are counted again at once, because the WAL of these pages may be removed soon, and the total would be too low.
        Volatile.Write(ref _countedAt, long.MinValue / 2);
        CountPages();
    }

    /// <summary>
    /// A peer's WAL is within that peer's limit, and a copy that refused it would never catch up. A writer gets an allowance in each
    /// epoch, so something must also bound a writer that keeps opening epochs.
    /// </summary>
    internal override bool? AdmitsWhenFull(bool isFromWriter) => HasSpace switch
    {
        false => false,
        true when !isFromWriter => true,
        true => IsFarOverLimit ? false : null,
    };

    /// <summary>Returns the worst state whose bound the value exceeds. As hysteresis, a state is left only 1/16 below its bound.</summary>
    private static DiskState Judge(DiskState was, long value, long low, long tight, long full)
    {
        return value switch
        {
            _ when Passed(DiskState.Full, full) => DiskState.Full,
            _ when Passed(DiskState.Tight, tight) => DiskState.Tight,
            _ when Passed(DiskState.Low, low) => DiskState.Low,
            _ => DiskState.Ample,
        };

        bool Passed(DiskState state, long bound) => value > (was >= state ? bound - (Math.Abs(bound) / 16) : bound);
    }

    private bool IsDiskLow()
    {
        lock (_gate)
        {
            _room = Measure();
            return _ofDisk >= DiskState.Low;
        }
    }

    private void CountPages()
    {
        long now = Environment.TickCount64;
        if (_quota is { } quota && now - Volatile.Read(ref _countedAt) >= (_isNear ? CountEveryMsWhenNear : CountEveryMs))
        {
            Volatile.Write(ref _countedAt, now);
            Volatile.Write(ref _pageBytes, quota.PageBytes() ?? Volatile.Read(ref _pageBytes));
        }
    }

    /// <summary>Branches write faster than the disk is usually measured.</summary>
    private SpaceLevel[] MeasureLevels()
    {
        _quota?.Charge(Volatile.Read(ref _pageBytes) + OtherBytes());
        var levels = root.Levels(isFresh: _isNear);
        _isNear = Array.Exists(levels, static level => level.Spare < MeasureAlwaysBelow);
        return levels;
    }

    private DiskRoom Measure()
    {
        var levels = MeasureLevels();
        var nearest = levels.MinBy(static level => level.Spare);
        long used = Used;
        _ofLimit = Judge(_ofLimit, used, _limit / 4 * 3, _limit, Ceiling);
        _ofDisk = levels.Max(l => Judge(_ofDisk, -l.Free, -(l.Low + (l.Low / 2)), -(l.Low + (l.Low / 4)), -l.Low));
        var state = _ofLimit > _ofDisk ? _ofLimit : _ofDisk;
        return new DiskRoom(Math.Min(_limit, root.Room.Total), Math.Max(0, Math.Min(Ceiling - used, nearest.Spare)), state)
        {
            Reason = state == DiskState.Ample ? null : Describe(state, used, Math.Max(0, nearest.Free)),
        };
    }

    private string Describe(DiskState state, long used, long free)
    {
        string effect = state switch
        {
            DiskState.Low => "",
            DiskState.Tight => ", so its tables cannot grow",
            _ => ", so its commits wait",
        };
        return state == _ofLimit
            ? $"the branch uses {used >> 20} MiB of its limit of {_limit >> 20} MiB{effect}: raise the limit, delete data, or reset it"
            : $"storage has {free >> 20} MiB free, which the branch leaves to the cluster{effect}: expand it or delete branches";
    }
}
