using System.Runtime.CompilerServices;
using Redoubt.Processes;
using Redoubt.Storage.Pacing;

namespace Redoubt.Storage.Volumes;

/// <summary>
/// Three threads that serve some volumes in turn: one applies WAL, one applies what reads wait for, and one maintains and scrubs. The root
/// has its own, and all branches share another set with a lower priority. They start with the first volume.
/// </summary>
/// <param name="options">The process's.</param>
/// <param name="budget">The root's.</param>
/// <param name="logger">Log.</param>
/// <param name="forBranches">They give way to the root's.</param>
internal sealed class VolumeWorkers(VolumeOptions options, WorkBudget budget, ILogger logger, bool forBranches) : IDisposable
{
    public const int BackgroundNice = 10;
    private const int BranchNice = 5;
    private const ulong GatherBytes = 4 << 20;
    private const int ManyHotPages = 1000;
    private static readonly TimeSpan UpkeepEvery = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan UpkeepWhenUrgent = TimeSpan.FromMilliseconds(100);

    private readonly Lock _gate = new();
    private readonly CancellationTokenSource _stopping = new();
    private readonly AutoResetEvent _work = new(false);
    private readonly AutoResetEvent _awaited = new(false);
    private readonly AutoResetEvent _hurried = new(false);
    private volatile VolumeHost[] _volumes = [];
    private Thread[] _threads = [];

    /// <summary>Runs before each round of a volume's maintenance.</summary>
    public Action<VolumeHost>? BeforeUpkeep { get; set; }

    /// <summary>Runs after it.</summary>
    public Action<VolumeHost>? AfterUpkeep { get; set; }

    /// <summary>How long the applying threads wait when nobody wakes them.</summary>
    private TimeSpan RetryEvery => budget.IsIdle ? options.Node.IdleUpkeepEvery : UpkeepEvery;

    private TimeSpan UpkeepPause => Array.Exists(_volumes, static v => v.Budget.IsUrgent) ? UpkeepWhenUrgent : UpkeepEvery;

    public void Add(VolumeHost volume)
    {
        lock (_gate)
        {
            _volumes = [.. _volumes, volume];
            if (_threads.Length == 0)
            {
                _threads =
                [
                    Start("apply", BackgroundNice, Apply),
                    Start("apply-awaited", nice: 0, ApplyAwaited),
                    Start("upkeep", BackgroundNice, Upkeep),
                ];
            }
        }

        _work.Set();
    }

    /// <summary>No new turn begins for the volume.</summary>
    public void Remove(VolumeHost volume)
    {
        lock (_gate)
        {
            _volumes = Array.FindAll(_volumes, v => v != volume);
        }
    }

    /// <summary>A volume has WAL to apply.</summary>
    public void Kick(List<Segment> segments)
    {
        _work.Set();
        if (segments.Exists(static s => s.IsApplyAwaited))
        {
            _hurried.Set();
        }

        // Enough has gathered: with twice as much the writer would wait, for a thread that sleeps.
        if (segments.Exists(static s => s.ApplyLag >= GatherBytes))
        {
            _awaited.Set();
        }
    }

    /// <summary>A read waits for it.</summary>
    public void Hurry()
    {
        budget.Wake();
        _awaited.Set();
        _hurried.Set();
        _work.Set();
    }

    /// <summary>Ends the threads.</summary>
    public void Dispose()
    {
        _stopping.Cancel();
        Hurry();
        Array.ForEach(_threads, t => t.Join());
    }

    private static bool ApplyInBackground(VolumeHost volume, bool othersHaveMore)
    {
        var segments = volume.Segments;
        bool more = false;
        foreach (var segment in segments)
        {
            more |= segment.ApplySome(inBackground: true);
        }

        foreach (var segment in segments.Where(s => !s.IsApplyAwaited && !volume.Budget.IsResting))
        {
            if (!more || segment.HotPages > ManyHotPages)
            {
                // Under load pages get hot together, by the thousand: while there is log, applying it comes first.
                more |= segment.CoalesceSome(more || othersHaveMore ? 1 : 16) && !segments.Exists(static s => s.IsApplyAwaited);
            }

            if (!more)
            {
                more = segment.RefreshFreeSpaceSafely() && !segments.Exists(static s => s.IsApplyAwaited);
            }
        }

        return more;
    }

    private static bool ApplyForReads(VolumeHost volume, bool othersHaveMore)
    {
        bool more = false;
        foreach (var segment in volume.Segments)
        {
            more |= segment.IsApplyAwaited && segment.ApplySome();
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

    /// <summary>A failed turn is logged, and the work goes on a second later: everything depends on it.</summary>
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

    /// <summary>Gives each volume a turn, also after one has failed.</summary>
    /// <param name="turn">Is told whether an earlier volume has more to do, and says whether this one has.</param>
    private bool InTurn(Func<VolumeHost, bool, bool> turn)
    {
        bool more = false;
        Exception? failure = null;
        foreach (var volume in _volumes)
        {
            if (!volume.Workers.TryEnter())
            {
                continue;
            }

            try
            {
                more |= turn(volume, more);
            }
            catch (Exception e) when (forBranches)
            {
                failure = e;
            }
            finally
            {
                volume.Workers.Exit();
            }
        }

        // While others have work, the thread does not pause for the one that failed.
        return failure is null || more ? more : throw new AggregateException(failure);
    }

    /// <remarks>Not inlined: the frame of a loop that never returns would keep closed volumes in memory.</remarks>
    [MethodImpl(MethodImplOptions.NoInlining)]
    private bool MayGather() => _volumes.All(static v => v.Segments.TrueForAll(static s => s.ApplyLag < GatherBytes && !s.IsApplyAwaited));

    private void Apply()
    {
        while (!_stopping.IsCancellationRequested)
        {
            if (_work.WaitOne(RetryEvery) && !_stopping.IsCancellationRequested && MayGather())
            {
                // A little log at a time costs as much as a lot: let it gather, unless a read waits.
                _awaited.WaitOne(options.Node.GatherFor);
            }

            while (!_stopping.IsCancellationRequested && InTurn(ApplyInBackground))
            {
                budget.Wake();
            }
        }
    }

    /// <summary>A read that waits, such as a new compute's first one, must not wait for what is left of a busy processor.</summary>
    private void ApplyAwaited()
    {
        while (!_stopping.IsCancellationRequested)
        {
            _hurried.WaitOne(RetryEvery);
            while (!_stopping.IsCancellationRequested && InTurn(ApplyForReads))
            {
            }
        }
    }

    /// <summary>Behind everything else, as <see cref="Apply"/> is: a writer never waits for it.</summary>
    private void Upkeep()
    {
        long usualAt = 0, rounds = 0;
        while (budget.Sleep(UpkeepPause, options.Node.IdleUpkeepEvery, _stopping.Token))
        {
            bool isUsual = Environment.TickCount64 - usualAt >= (long)UpkeepEvery.TotalMilliseconds;
            usualAt = isUsual ? Environment.TickCount64 : usualAt;
            MaintainAll(isUsual, isUsual ? rounds++ : rounds);
        }
    }

    private void MaintainAll(bool isUsual, long round)
    {
        // All of them share the scrub rate of one volume.
        var scrubbed = _volumes is { Length: > 0 } all ? all[round % all.Length] : null;
        InTurn((volume, _) => Maintain(volume, isUsual, scrubs: isUsual && (volume == scrubbed || volume.IsVisited)));
    }

    private bool Maintain(VolumeHost volume, bool isUsual, bool scrubs)
    {
        if (volume.Budget.IsResting || (forBranches && !isUsual && !volume.Budget.IsUrgent))
        {
            return false;
        }

        BeforeUpkeep?.Invoke(volume);
        foreach (var segment in volume.Segments)
        {
            segment.Log.PretendFull = volume.Parts.Drills.Full;
            segment.UpkeepSafely();
            if (scrubs && !volume.Budget.IsResting)
            {
                segment.ScrubSafely();
            }
        }

        volume.History.TrimSafely();
        volume.Upkeeps++;
        AfterUpkeep?.Invoke(volume);
        return false;
    }
}
