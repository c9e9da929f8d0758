namespace Redoubt.Storage;

/// <summary>Wakes one waiting task; set while nobody waits, it is kept once. The task goes on on a timer's thread, never on that of who wakes it, who may
/// hold locks.</summary>
internal sealed class WakeUp(TimeProvider time)
{
    private readonly Lock _gate = new();
    private ITimer? _waiting;
    private bool _isSet;

    public void Set()
    {
        lock (_gate)
        {
            _isSet = true;
            _waiting?.Change(TimeSpan.Zero, Timeout.InfiniteTimeSpan);
        }
    }

    /// <summary>A wait that is under way ends after this time instead of its own.</summary>
    public void EndAfter(TimeSpan atMost)
    {
        lock (_gate)
        {
            _waiting?.Change(_isSet ? TimeSpan.Zero : atMost, Timeout.InfiniteTimeSpan);
        }
    }

    /// <summary>Waits until it is set, or a time has passed.</summary>
    public async Task WaitAsync(TimeSpan atMost, CancellationToken cancellation)
    {
        var over = new TaskCompletionSource();
        using var timer = time.CreateTimer(
            static o => ((TaskCompletionSource)o!).TrySetResult(), over, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        using var caller = cancellation.UnsafeRegister(static (o, c) => ((TaskCompletionSource)o!).TrySetCanceled(c), over);
        lock (_gate)
        {
            _waiting = timer;
            timer.Change(_isSet ? TimeSpan.Zero : atMost, Timeout.InfiniteTimeSpan);
        }

        try
        {
            await over.Task.ConfigureAwait(false);
        }
        finally
        {
            lock (_gate)
            {
                _isSet = false;
                _waiting = null;
            }
        }
    }
}
