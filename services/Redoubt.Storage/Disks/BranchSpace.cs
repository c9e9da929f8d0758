namespace Redoubt.Storage.Disks;

/// <summary>
/// The space of one branch: the worse of what its size limit leaves and what the root can spare. Branches are tight before the root's disk
/// is low, full when it is low, and write nothing at all well before it is tight. Thread-safe; it may be asked under a ledger's lock.
/// </summary>
/// <param name="options">The branch's.</param>
/// <param name="root">The file system, as the root sees it.</param>
internal sealed class BranchSpace(VolumeOptions options, DiskSpace root) : DiskSpace(options, static () => null)
{
    /// <summary>What the page stores of all branches together gather in memory.</summary>
    public const long AllWriteBufferBytes = 32 << 20;

    /// <summary>Deleting takes WAL and new page store files before it frees any.</summary>
    private const long SmallestMargin = 32 << 20;
    private const long MeasureAlwaysBelow = 1L << 30;
    private const int MeasureEveryMs = 10;
    private readonly Lock _gate = new();
    private long _limit = long.MaxValue / 4;
    private DiskState _ofLimit, _ofDisk;
    private DiskRoom _room;
    private long _measuredAt = long.MinValue / 2;

    /// <summary>The branch's size limit in bytes.</summary>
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

    /// <summary>Bytes that count against the limit.</summary>
    public long Used => StoreBytes + OtherBytes();

    /// <summary>False when what is left of the disk is the root's alone.</summary>
    public bool HasSpace => Spare(root.Room) > 0;

    /// <inheritdoc/>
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

    /// <inheritdoc/>
    internal override string? StoreRefusal => !HasSpaceForPages()
        ? "No space left for branches: expand the storage volumes or delete a branch"
        : IsFarOverLimit ? $"No space left within the branch's limit of {Limit >> 20} MiB: raise the limit, or reset the branch"
        : null;

    private bool IsFarOverLimit => Room.State == DiskState.Full && Used > 2 * Ceiling;

    /// <summary>Where acknowledgements stop.</summary>
    private long Ceiling => Limit + Math.Max(Limit / 4, SmallestMargin);

    /// <summary>
    /// A peer's WAL is within that peer's limit, and a copy that refused it would never catch up. A writer gets an allowance in each
    /// epoch, so something must also bound a writer that keeps opening epochs.
    /// </summary>
    internal override bool? AdmitsWhenFull(bool isFromWriter) =>
        !HasSpace ? false : !isFromWriter ? true : IsFarOverLimit ? false : null;

    /// <summary>The highest state whose bound a value has passed. A state is left a little later than it is entered.</summary>
    private static DiskState Judge(DiskState was, long value, long low, long tight, long full)
    {
        return Passed(DiskState.Full, full) ? DiskState.Full
            : Passed(DiskState.Tight, tight) ? DiskState.Tight
            : Passed(DiskState.Low, low) ? DiskState.Low
            : DiskState.Ample;

        bool Passed(DiskState state, long bound) => value > (was >= state ? bound - (Math.Abs(bound) / 16) : bound);
    }

    /// <summary>Free bytes that branches may still take: down to halfway between the root's low and tight.</summary>
    private long Spare(DiskRoom disk)
    {
        var (low, tight) = root.Thresholds(disk.Total);
        return disk.Free - ((low + tight) / 2);
    }

    /// <summary>Pages come faster than the disk is usually measured, and those in write buffers are still to be written.</summary>
    private bool HasSpaceForPages()
    {
        var disk = Spare(root.Room) < MeasureAlwaysBelow ? root.MeasureNow() : root.Room;
        return Spare(disk) > 0 && disk.Free > root.Thresholds(disk.Total).Tight + AllWriteBufferBytes;
    }

    private DiskRoom Measure()
    {
        var disk = root.Room;
        long used = Used, low = root.Thresholds(disk.Total).Low;
        _ofLimit = Judge(_ofLimit, used, _limit / 4 * 3, _limit, Ceiling);
        _ofDisk = Judge(_ofDisk, -disk.Free, -(low + (low / 2)), -(low + (low / 4)), -low);
        var state = _ofLimit > _ofDisk ? _ofLimit : _ofDisk;
        return new DiskRoom(Math.Min(_limit, disk.Total), Math.Max(0, Math.Min(Ceiling - used, Spare(disk))), state)
        {
            Reason = state == DiskState.Ample ? null : Describe(state, used, disk),
        };
    }

    private string Describe(DiskState state, long used, DiskRoom disk)
    {
        string effect = state switch
        {
            DiskState.Low => "",
            DiskState.Tight => ", so its tables cannot grow",
            _ => ", so its commits wait",
        };
        return state == _ofLimit
            ? $"the branch uses {used >> 20} MiB of its limit of {_limit >> 20} MiB{effect}: raise the limit, delete data, or reset it"
            : $"storage has {disk.Free >> 20} MiB free, which the branch leaves to the cluster{effect}: expand it or delete branches";
    }
}
