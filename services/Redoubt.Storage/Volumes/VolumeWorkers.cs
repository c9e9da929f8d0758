using System.Runtime.CompilerServices;
using Redoubt.Processes;
using Redoubt.Storage.Pacing;

namespace Redoubt.Storage.Volumes;

/// <summary>
/// Three threads that serve volumes in turn. One applies WAL in the background, one applies the WAL that reads wait for, and one maintains
/// and scrubs. They start with the first volume. A shared node has several threads for reads, of which a volume occupies one at most.
/// </summary>
/// <param name="logger">Logs the failures that belong to no volume.</param>
/// <param name="forBranches">If true, the threads have a lower priority than those of the roots.</param>
internal sealed class VolumeWorkers(NodeOptions options, IdlePauses pauses, ILogger logger, bool forBranches) : IDisposable
{
    private const int BranchNice = 5;
    private const ulong GatherBytes = 4 << 20;
    private const int ManyHotPages = 1000;

    /// <summary>A turn of the applying thread that takes longer is no usual batch: a database is copied, or a store stalls.</summary>
    private const int LongTurnMs = 250;

    private static readonly TimeSpan UpkeepEvery = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan UpkeepWhenUrgent = TimeSpan.FromMilliseconds(100);

    private readonly Lock _gate = new();
    private readonly CancellationTokenSource _stopping = new();
    private readonly AutoResetEvent _work = new(false);
    private readonly AutoResetEvent _awaited = new(false);
    private readonly AutoResetEvent _hurried = new(false);
    private volatile Entry[] _entries = [];
    private Thread[] _threads = [];
    private volatile Entry? _applying;
    private long _applyingSince;

    private enum Job { Apply, ApplyAwaited, Upkeep }

    public Action? BeforeUpkeep { get; set; }

    public Action? AfterUpkeep { get; set; }

    /// <summary>The volumes that are served now. One may close at any time, except inside <see cref="ForEach"/>.</summary>
    public IEnumerable<VolumeHost> Volumes => _entries.Select(static entry => entry.Volume);

    /// <summary>How long the applying threads wait when nobody wakes them.</summary>
    private TimeSpan RetryEvery => pauses.Choose(UpkeepEvery, options.IdleUpkeepEvery);

    private TimeSpan UpkeepPause => Volumes.Any(static v => v.Budget.IsUrgent) ? UpkeepWhenUrgent : UpkeepEvery;

    public void Add(VolumeHost volume)
    {
        lock (_gate)
        {
            _entries = [.. _entries, new Entry(volume)];
            if (_threads.Length == 0)
            {
                _threads =
                [
                    Start("apply", Scheduler.BackgroundNice, Apply),
                    .. Enumerable.Range(0, options.IsShared ? options.ActiveSegments + 1 : 1)
                        .Select(_ => Start("apply-awaited", nice: 0, ApplyAwaited)),
                    Start("upkeep", Scheduler.BackgroundNice, Upkeep),
                ];
            }
        }

        _work.Set();
    }

    /// <summary>Removes a volume, so that no new turn begins for it. A running turn goes on.</summary>
    public void Remove(VolumeHost volume)
    {
        lock (_gate)
        {
            _entries = Array.FindAll(_entries, entry => entry.Volume != volume);
        }
    }

    /// <summary>Notes that a volume has WAL to apply.</summary>
    public void Kick(List<Segment> segments)
    {
        _work.Set();
        if (segments.Exists(static s => s.IsApplyAwaited))
        {
            _hurried.Set();
        }

        // Enough WAL has gathered. With twice as much, the writer would have to wait for a thread that is sleeping.
        if (segments.Exists(static s => s.ApplyLag >= GatherBytes))
        {
            _awaited.Set();
        }
    }

    /// <summary>Notes that a read waits for WAL to be applied, and wakes all applying threads.</summary>
    public void Hurry()
    {
        pauses.End();
        _awaited.Set();
        _hurried.Set();
        _work.Set();
    }

    /// <summary>Runs an action for each volume, which cannot close meanwhile. Call it on the maintenance thread.</summary>
    public void ForEach(Action<VolumeHost> action) => InTurn(Job.Upkeep, (entry, _) =>
    {
        action(entry.Volume);
        return false;
    });

    public void Dispose()
    {
        _stopping.Cancel();
        Hurry();
        Array.ForEach(_threads, t => t.Join());
    }

    private static bool ApplyInBackground(Entry entry, bool othersHaveMore)
    {
        var (volume, segments) = (entry.Volume, entry.Volume.Segments);
        bool more = false;
        foreach (var segment in segments)
        {
            more |= segment.ApplySome(inBackground: true);
        }

        foreach (var segment in segments.Where(s => !s.IsApplyAwaited && !volume.Budget.IsResting))
        {
            if (!more || segment.HotPages > ManyHotPages)
            {
                // Under load, thousands of pages need an image at once. While there is WAL to apply, only one is made in each turn.
                more |= segment.CoalesceSome(more || othersHaveMore ? 1 : 16) && !segments.Exists(static s => s.IsApplyAwaited);
            }

            if (!more)
            {
                more = segment.RefreshFreeSpaceSafely() && !segments.Exists(static s => s.IsApplyAwaited);
            }
        }

        if (more)
        {
            volume.Budget.Wake();
        }

        return more;
    }

    private bool ApplyTimed(Entry entry, bool othersHaveMore)
    {
        Volatile.Write(ref _applyingSince, Environment.TickCount64);
        _applying = entry;
        try
        {
            return ApplyInBackground(entry, othersHaveMore);
        }
        finally
        {
            _applying = null;
        }
    }

    private bool ApplyForReads(Entry entry, bool othersHaveMore)
    {
        if (Interlocked.Increment(ref entry.Visits) > 1)
        {
            return false;
        }

        // A writer is slowed down while its WAL waits, so that must not wait for a neighbour's long turn.
        bool standsIn = options.IsShared && _applying is { } other && other != entry
            && Environment.TickCount64 - Volatile.Read(ref _applyingSince) > LongTurnMs;
        bool more = false;
        try
        {
            foreach (var segment in entry.Volume.Segments)
            {
                more |= (segment.IsApplyAwaited || (standsIn && segment.ApplyLag >= GatherBytes)) && segment.ApplySome();
            }
        }
        finally
        {
            // Another thread that skipped this volume meanwhile may have been woken for it, so one more turn is needed.
            more |= Interlocked.Exchange(ref entry.Visits, 0) > 1;
        }

        return more;
    }

    private Thread Start(string name, int nice, Action work)
    {
        (name, nice) = forBranches ? ("branch-" + name, nice + BranchNice) : (name, nice);
        var thread = new Thread(() => KeepRunning(name, nice, work)) { Name = name, IsBackground = true };
        thread.Start();
        return thread;
    }

    /// <summary>Runs a thread's work, and restarts it a second after a failure, because all volumes depend on it.</summary>
    private void KeepRunning(string name, int nice, Action work)
    {
        if (nice != 0)
        {
            NativeIo.SetThreadNice(nice);
        }

        do
        {
            try
            {
                work();
            }
            catch (Exception e)
            {
                logger.ThreadFailed(name, e);
            }
        }
        while (!_stopping.Token.WaitHandle.WaitOne(UpkeepEvery));
    }

    /// <summary>Gives each volume a turn. One that fails is left out of this job for a second, and the others go on.</summary>
    /// <param name="turn">Is told whether an earlier volume has more to do, and returns whether this one has.</param>
    private bool InTurn(Job job, Func<Entry, bool, bool> turn)
    {
        bool more = false;
        foreach (var entry in _entries)
        {
            if (Environment.TickCount64 < entry.RetryAt[(int)job] || !entry.Volume.Workers.TryEnter())
            {
                continue;
            }

            try
            {
                more |= turn(entry, more);
            }
            catch (Exception e)
            {
                entry.RetryAt[(int)job] = Environment.TickCount64 + (long)UpkeepEvery.TotalMilliseconds;
                entry.Volume.Parts.Logger.ThreadFailed(Thread.CurrentThread.Name!, e);
            }
            finally
            {
                entry.Volume.Workers.Exit();
            }
        }

        return more;
    }

    /// <remarks>It is not inlined, because the stack frame of a loop that never returns would keep closed volumes in memory.</remarks>
    [MethodImpl(MethodImplOptions.NoInlining)]
    private bool MayGather() => Volumes.All(static v => v.Segments.TrueForAll(static s => s.ApplyLag < GatherBytes && !s.IsApplyAwaited));

    private void Apply()
    {
        while (!_stopping.IsCancellationRequested)
        {
            if (_work.WaitOne(RetryEvery) && !_stopping.IsCancellationRequested && MayGather())
            {
                // Applying a little WAL costs about as much as applying a lot, so WAL is left to gather unless a read waits.
                _awaited.WaitOne(options.GatherFor);
            }

            while (!_stopping.IsCancellationRequested && InTurn(Job.Apply, ApplyTimed))
            {
            }
        }
    }

    /// <summary>A read that waits, such as a new compute's first one, must not wait for what is left of a busy processor.</summary>
    private void ApplyAwaited()
    {
        while (!_stopping.IsCancellationRequested)
        {
            _hurried.WaitOne(RetryEvery);
            while (!_stopping.IsCancellationRequested && InTurn(Job.ApplyAwaited, ApplyForReads))
            {
            }
        }

        // A signal wakes one thread, and all must end.
        _hurried.Set();
    }

    /// <summary>The maintenance loop. It has background priority, like <see cref="Apply"/>.</summary>
    private void Upkeep()
    {
        long usualAt = 0;
        while (pauses.Sleep(UpkeepPause, options.IdleUpkeepEvery, _stopping.Token))
        {
            bool isUsual = Environment.TickCount64 - usualAt >= (long)UpkeepEvery.TotalMilliseconds;
            usualAt = isUsual ? Environment.TickCount64 : usualAt;
            MaintainAll(isUsual);
        }
    }

    private void MaintainAll(bool isUsual)
    {
        // Each round scrubs only the volume whose last scrub is oldest, so all volumes together have the scrub rate of one.
        if (_entries.Where(entry => IsDue(entry, isUsual)).MinBy(static entry => entry.ScrubbedAt) is not { } scrubbed)
        {
            return;
        }

        scrubbed.ScrubbedAt = isUsual ? Environment.TickCount64 : scrubbed.ScrubbedAt;
        BeforeUpkeep?.Invoke();
        InTurn(Job.Upkeep, (entry, _) =>
        {
            if (IsDue(entry, isUsual))
            {
                entry.MaintainedAt = Environment.TickCount64;
                entry.Volume.Maintain(scrubs: isUsual && (entry == scrubbed || entry.Volume.IsVisited));
            }

            return false;
        });
        AfterUpkeep?.Invoke();
    }

    private bool IsDue(Entry entry, bool isUsual) => entry.Volume.Budget switch
    {
        { IsResting: true } => false,

        // An idle tenant keeps its long pause, even if a busy neighbour makes the rounds come more often.
        var budget when budget.ChoosePause(UpkeepEvery, options.IdleUpkeepEvery) is var pause && pause > RetryEvery =>
            Environment.TickCount64 - entry.MaintainedAt >= pause.TotalMilliseconds,
        var budget => isUsual || !forBranches || budget.IsUrgent,
    };

    /// <summary>A volume with the times of its turns, in ms of <see cref="Environment.TickCount64"/>.</summary>
    private sealed class Entry(VolumeHost volume)
    {
        /// <summary>The number of threads that have come to apply for this volume's reads. Only the first one does it.</summary>
        public int Visits;

        public VolumeHost Volume => volume;

        /// <summary>When each <see cref="Job"/> may run again after a failure.</summary>
        public long[] RetryAt { get; } = new long[(int)Job.Upkeep + 1];

        public long MaintainedAt { get; set; }

        public long ScrubbedAt { get; set; }
    }
}
