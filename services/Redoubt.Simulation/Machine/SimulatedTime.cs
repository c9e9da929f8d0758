namespace Redoubt.Simulation.Machine;

/// <summary>All time of a simulation: events in their order, one at a time on one thread. Timers of production code are events too, and what they complete
/// goes on at once on this thread (nothing here has a synchronization context), so that a seed is one history.</summary>
internal sealed class SimulatedTime : TimeProvider
{
    private static readonly DateTimeOffset Begin = new(2026, 1, 1, 0, 0, 0, TimeSpan.Zero);
    private readonly PriorityQueue<Action, (TimeSpan At, long Order)> _events = new();
    private readonly int _thread = Environment.CurrentManagedThreadId;
    private long _order;
    private bool _isLent;

    /// <summary>Since the simulation began.</summary>
    public TimeSpan Now { get; private set; }

    public override long TimestampFrequency => TimeSpan.TicksPerSecond;

    public override DateTimeOffset GetUtcNow() => Begin + Now;

    public override long GetTimestamp() => Now.Ticks;

    /// <summary>Runs work in which this thread waits for another one.</summary>
    public T Lend<T>(Func<T> work)
    {
        _isLent = true;
        try
        {
            return work();
        }
        finally
        {
            _isLent = false;
        }
    }

    /// <summary>Does something later.</summary>
    public void After(TimeSpan delay, Action action)
    {
        if (Environment.CurrentManagedThreadId != _thread && !_isLent)
        {
            throw new InvalidOperationException("something of the simulation ran on another thread: it is not the history of its seed");
        }

        _events.Enqueue(action, (Now + delay, _order++));
    }

    /// <summary>Does what comes next; false: nothing will.</summary>
    public bool Step()
    {
        if (!_events.TryDequeue(out var action, out var when))
        {
            return false;
        }

        Now = when.At;
        action();
        return true;
    }

    /// <summary>What failed while production's code waited: it may have taken that for a failure of its own.</summary>
    public Exception? Failure { get; private set; }

    /// <summary>Stands in for a thread that blocks until something is done: everything else goes on meanwhile.</summary>
    public void Wait(Task task)
    {
        while (!task.IsCompleted)
        {
            try
            {
                _ = Step() ? true : throw new InvalidOperationException("what is waited for never comes");
            }
            catch (Exception e)
            {
                Failure ??= e;
                throw;
            }
        }

        task.GetAwaiter().GetResult();
    }

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        var timer = new Timer(this, callback, state);
        timer.Change(dueTime, period);
        return timer;
    }

    private sealed class Timer(SimulatedTime time, TimerCallback callback, object? state) : ITimer
    {
        private int _setting;

        public bool Change(TimeSpan dueTime, TimeSpan period)
        {
            int setting = ++_setting;
            if (dueTime != Timeout.InfiniteTimeSpan)
            {
                time.After(dueTime, () =>
                {
                    if (setting == _setting)
                    {
                        callback(state);
                    }
                });
            }

            return true;
        }

        public void Dispose() => _setting++;

        public ValueTask DisposeAsync()
        {
            Dispose();
            return ValueTask.CompletedTask;
        }
    }
}
