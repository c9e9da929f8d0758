namespace Redoubt.Storage.Pacing;

/// <summary>
/// Times the pauses of a tenant's or a node's periodic tasks, and makes them much longer while it is idle (docs/decisions/0140).
/// Thread-safe; it may be called under any other lock.
/// </summary>
/// <remarks>When idleness ends, each waiter takes one usual pause more, so that a waking database does not compete with them all.</remarks>
/// <param name="after">How long nothing must have happened.</param>
/// <param name="node">The pauses of a tenant's node, whose idleness ends with the tenant's.</param>
internal sealed class IdlePauses(TimeProvider time, TimeSpan after, IdlePauses? node = null)
{
    /// <summary>While a writer is connected, no pause grows more than this.</summary>
    public const int QuietSlowdown = 10;

    private readonly object _gate = new();
    private readonly List<(WakeUp Wanted, TimeSpan Usual)> _waiters = [];
    private long _activeAt = time.GetTimestamp();
    private long _usedAt = time.GetTimestamp();
    private volatile bool _isQuiet;
    private volatile bool _hasWriter;

    /// <summary>True when nothing has happened for long enough.</summary>
    public bool IsQuiet => _isQuiet;

    /// <summary>True when it is quiet, and no writer is connected.</summary>
    public bool IsIdle => _isQuiet && !_hasWriter;

    /// <summary>True when nothing but <see cref="KeepPace"/> has happened for long enough.</summary>
    public bool IsUnused => time.GetElapsedTime(Volatile.Read(ref _usedAt)) >= after;

    /// <summary>Ends idleness: periodic tasks return to their usual pace.</summary>
    public void End()
    {
        Volatile.Write(ref _usedAt, time.GetTimestamp());
        KeepPace();
    }

    /// <summary>Keeps the usual pace without counting as a use.</summary>
    public void KeepPace()
    {
        lock (_gate)
        {
            _activeAt = time.GetTimestamp();
            if (_isQuiet)
            {
                _isQuiet = false;
                _waiters.ForEach(w => w.Wanted.EndAfter(w.Usual));
                Monitor.PulseAll(_gate);
            }
        }

        node?.End();
    }

    /// <summary>Reports that there is no work now. It becomes quiet if nothing has happened for long enough.</summary>
    public void BeginIfDue(bool hasWriter)
    {
        lock (_gate)
        {
            _hasWriter = hasWriter;
            _isQuiet = time.GetElapsedTime(_activeAt) >= after;
        }
    }

    /// <summary>The length of a pause that begins now.</summary>
    public TimeSpan Choose(TimeSpan usual, TimeSpan whileIdle)
    {
        if (!_isQuiet || whileIdle <= usual)
        {
            return usual;
        }

        return _hasWriter && usual * QuietSlowdown < whileIdle ? usual * QuietSlowdown : whileIdle;
    }

    public Task PauseAsync(TimeSpan usual, TimeSpan whileIdle, CancellationToken cancellation) =>
        _isQuiet ? WaitAsync(new WakeUp(time), usual, whileIdle, cancellation) : Pause.ForAsync(usual, time, cancellation);

    /// <summary>Pauses a task. The pause ends early when <paramref name="wanted"/> is set.</summary>
    public async Task WaitAsync(WakeUp wanted, TimeSpan usual, TimeSpan whileIdle, CancellationToken cancellation)
    {
        Task waiting;
        lock (_gate)
        {
            waiting = wanted.WaitAsync(Choose(usual, whileIdle), cancellation);
            if (_isQuiet)
            {
                _waiters.Add((wanted, usual));
            }
        }

        try
        {
            await waiting.ConfigureAwait(false);
        }
        finally
        {
            lock (_gate)
            {
                _waiters.Remove((wanted, usual));
            }
        }
    }

    /// <summary>Pauses a thread by the machine's clock. A caller that cancels it must call <see cref="End"/> afterwards.</summary>
    /// <returns>False: it was cancelled.</returns>
    public bool Sleep(TimeSpan usual, TimeSpan whileIdle, CancellationToken cancellation)
    {
        lock (_gate)
        {
            var pause = Choose(usual, whileIdle);
            if (pause > usual && !cancellation.IsCancellationRequested && !Monitor.Wait(_gate, pause))
            {
                return !cancellation.IsCancellationRequested;
            }
        }

        return !cancellation.WaitHandle.WaitOne(usual);
    }
}
