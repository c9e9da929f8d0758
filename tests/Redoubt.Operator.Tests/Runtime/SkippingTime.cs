namespace Redoubt.Operator.Tests.Runtime;

/// <summary>
/// The system's clock, which a test can also move ahead so as not to wait for a timer. Timestamps are not moved: a request that is under
/// way during a skip does not look slow.
/// </summary>
internal sealed class SkippingTime : TimeProvider
{
    private readonly Lock _gate = new();
    private readonly HashSet<Alarm> _alarms = [];
    private long _skippedTicks;

    public override DateTimeOffset GetUtcNow() => base.GetUtcNow().AddTicks(Volatile.Read(ref _skippedTicks));

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        var alarm = new Alarm(this, () => callback(state));
        alarm.Change(dueTime, period);
        return alarm;
    }

    /// <summary>Moves ahead. Each timer that is due then fires once, on this thread.</summary>
    public void Skip(TimeSpan span)
    {
        Alarm[] alarms;
        lock (_gate)
        {
            Interlocked.Add(ref _skippedTicks, span.Ticks);
            alarms = [.. _alarms];
        }

        Array.ForEach(alarms, alarm => alarm.RingIfDue());
    }

    private sealed class Alarm : ITimer
    {
        private readonly SkippingTime _time;
        private readonly Action _ring;
        private readonly ITimer _timer;
        private DateTimeOffset? _due;
        private TimeSpan _period;

        public Alarm(SkippingTime time, Action ring)
        {
            (_time, _ring) = (time, ring);
            _timer = System.CreateTimer(_ => RingIfDue(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        }

        public void RingIfDue()
        {
            bool isDue;
            lock (_time._gate)
            {
                var now = _time.GetUtcNow();
                isDue = _due <= now;
                Set(!isDue ? _due : _period > TimeSpan.Zero ? now + _period : null, now);
            }

            if (isDue)
            {
                _ring();
            }
        }

        public bool Change(TimeSpan dueTime, TimeSpan period)
        {
            lock (_time._gate)
            {
                var now = _time.GetUtcNow();
                _period = period;
                return Set(dueTime == Timeout.InfiniteTimeSpan ? null : now + dueTime, now);
            }
        }

        public void Dispose()
        {
            Change(Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
            _timer.Dispose();
        }

        public ValueTask DisposeAsync()
        {
            Dispose();
            return ValueTask.CompletedTask;
        }

        private bool Set(DateTimeOffset? due, DateTimeOffset now)
        {
            _due = due;
            _ = due is null ? _time._alarms.Remove(this) : _time._alarms.Add(this);

            // The system's timers count whole milliseconds, and would fire early.
            var left = due is { } at ? TimeSpan.FromMilliseconds(Math.Ceiling((at - now).TotalMilliseconds)) : Timeout.InfiniteTimeSpan;
            return _timer.Change(left, Timeout.InfiniteTimeSpan);
        }
    }
}
