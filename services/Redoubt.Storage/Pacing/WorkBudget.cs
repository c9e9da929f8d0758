using Redoubt.Storage.Disks;

namespace Redoubt.Storage.Pacing;

/// <summary>
/// Decides how much background work a volume may do now. Every background task follows it (docs/decisions/0145). Thread-safe; it may
/// be called under any other lock.
/// </summary>
/// <remarks>
/// The first rule that applies decides. A volume that is short of space works at full pace. One whose writer is starting rests
/// (decision 0112). One that takes much WAL (Aurora, SIGMOD 2017, 3.3), or whose reads wait for the disk, works slowly, because a nice
/// value does not act on the disk. An idle tenant pauses long (decision 0140). A branch also rests and slows down for its root, and the
/// root never does for a branch.
/// </remarks>
internal sealed class WorkBudget
{
    /// <summary>How many times slower background work runs under load: a round of five minutes takes an hour.</summary>
    public const int BusySlowdown = 12;

    /// <summary>A group is busy above this many bytes of WAL a second, which is some dozens of small transactions.</summary>
    private const int BusyRate = 32 << 10;

    /// <summary>After this many quiet measurements, about a second apart, a load has left no background work behind.</summary>
    private const int QuietLooks = 10;

    /// <summary>The disk is busy while page requests wait for it longer than this on average, in milliseconds.</summary>
    private const double BusyDiskMs = 1;
    private static readonly TimeSpan BusyDiskLasts = TimeSpan.FromSeconds(2);

    /// <summary>A start of a compute, and its first reads.</summary>
    private static readonly TimeSpan RestLasts = TimeSpan.FromSeconds(1.5);

    /// <summary>A stream that breaks again and again leaves most of the time to the work.</summary>
    private static readonly TimeSpan RestsApart = TimeSpan.FromSeconds(6);

    private readonly Lock _gate = new();
    private readonly TimeProvider _time;
    private readonly DiskSpace _space;
    private readonly IdlePauses _pauses;
    private readonly WorkBudget? _root;
    private readonly (ulong Scl, long AtMs, int Quiet)?[] _loads;
    private long? _restBeganAt;
    private long? _diskBusyAt;
    private bool _hasRestEnded;
    private long? _endedRestOfRoot;

    public WorkBudget(VolumeOptions options, TimeProvider time, DiskSpace space, IdlePauses? node = null)
        : this(time, space, new IdlePauses(time, options.Node.IdleAfter, node), options.Shape.Groups, root: null)
    {
    }

    private WorkBudget(TimeProvider time, DiskSpace space, IdlePauses pauses, int groups, WorkBudget? root)
    {
        (_time, _space, _pauses, _root) = (time, space, pauses, root);
        _loads = new (ulong, long, int)?[groups];
    }

    /// <summary>True when no volume of the tenant has had a writer, a request or work for a while.</summary>
    public bool IsIdle => _pauses.IsIdle;

    /// <summary>True when the tenant is idle, or its writers send only heartbeats.</summary>
    public bool IsQuiet => _pauses.IsQuiet;

    public bool IsUnused => _pauses.IsUnused;

    /// <summary>True while work that frees space goes at full pace.</summary>
    public bool MustFreeSpace => _space.Room.State >= DiskState.Low;

    /// <summary>True while free space is critically low. Writers then wait for maintenance, which runs ten times as often.</summary>
    public bool IsUrgent => _space.Room.State >= DiskState.Tight;

    /// <summary>True during a rest: all clients wait for a writer that is starting, so work that no read needs stands still.</summary>
    public bool IsResting
    {
        get
        {
            long? ofRoot = _root?.RestUnderWay;
            lock (_gate)
            {
                return RestUnderWay is not null || (ofRoot is not null && ofRoot != _endedRestOfRoot);
            }
        }
    }

    /// <summary>The divisor of the pace of work that neither a read nor free space depends on: 1 or <see cref="BusySlowdown"/>.</summary>
    public int Slowdown => WasBusyWithin(looks: 1) || IsDiskBusy ? BusySlowdown : _root?.Slowdown ?? 1;

    private bool IsDiskBusy
    {
        get
        {
            lock (_gate)
            {
                return _diskBusyAt is { } at && _time.GetElapsedTime(at) < BusyDiskLasts;
            }
        }
    }

    /// <summary>When this volume's own rest began; null: there is none.</summary>
    private long? RestUnderWay
    {
        get
        {
            lock (_gate)
            {
                return !_hasRestEnded && RestBeganWithin(RestLasts) ? _restBeganAt : null;
            }
        }
    }

    public WorkBudget ForBranch(DiskSpace space) => new(_time, space, _pauses, _loads.Length, this);

    /// <summary>Ends idleness: periodic tasks return to their usual pace.</summary>
    public void Wake() => _pauses.End();

    public void KeepPace() => _pauses.KeepPace();

    /// <summary>There is no work now: the tenant is idle if nothing has happened for long enough.</summary>
    public void BeginIdleIfDue(bool hasWriter) => _pauses.BeginIfDue(hasWriter);

    public TimeSpan ChoosePause(TimeSpan usual, TimeSpan whileIdle) => _pauses.Choose(usual, whileIdle);

    public Task PauseAsync(TimeSpan usual, TimeSpan whileIdle, CancellationToken cancellation) =>
        _pauses.PauseAsync(usual, whileIdle, cancellation);

    public Task WaitAsync(WakeUp wanted, TimeSpan usual, TimeSpan whileIdle, CancellationToken cancellation) =>
        _pauses.WaitAsync(wanted, usual, whileIdle, cancellation);

    /// <summary>Records the end of a group's WAL, to measure its rate. <paramref name="nowMs"/> is from a monotonic clock.</summary>
    public void NoteLog(int group, ulong scl, long nowMs)
    {
        lock (_gate)
        {
            var (before, at, quiet) = _loads[group] ??= (scl, nowMs, QuietLooks);
            if (nowMs - at >= 1_000)
            {
                bool isBusy = scl > before + (ulong)(BusyRate * (nowMs - at) / 1_000);
                _loads[group] = (scl, nowMs, isBusy ? 0 : Math.Min(quiet + 1, QuietLooks));
            }
        }
    }

    /// <summary>Notes <see cref="DiskWaits.MeanMs"/> after a page request.</summary>
    public void NoteRead(double diskMs)
    {
        if (diskMs > BusyDiskMs)
        {
            lock (_gate)
            {
                _diskBusyAt = _time.GetTimestamp();
            }
        }
    }

    /// <summary>Begins a rest when a writer leaves or arrives, unless there was too little WAL for background work to matter.</summary>
    public void ExpectWriter()
    {
        if (!WasBusyWithin(QuietLooks) || MustFreeSpace)
        {
            return;
        }

        lock (_gate)
        {
            if (!RestBeganWithin(RestsApart))
            {
                _restBeganAt = _time.GetTimestamp();
                _hasRestEnded = false;
            }
        }
    }

    /// <summary>Ends the rest, because this volume's work cannot wait any longer.</summary>
    public void EndRest()
    {
        long? ofRoot = _root?.RestUnderWay;
        lock (_gate)
        {
            _hasRestEnded = true;
            _endedRestOfRoot = ofRoot;
        }
    }

    private bool RestBeganWithin(TimeSpan span) => _restBeganAt is { } at && _time.GetElapsedTime(at) < span;

    private bool WasBusyWithin(int looks)
    {
        lock (_gate)
        {
            foreach (var load in _loads)
            {
                if (load?.Quiet < looks)
                {
                    return true;
                }
            }

            return false;
        }
    }
}
