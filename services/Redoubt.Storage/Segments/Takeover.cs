namespace Redoubt.Storage.Segments;

/// <summary>The moment in which one writer has gone and the next one starts. All clients wait for it, so work that no read waits for rests (docs/decisions/0112).
/// One for a process; thread-safe.</summary>
/// <param name="time">What it goes by.</param>
internal sealed class Takeover(TimeProvider time)
{
    /// <summary>A start of a compute, and its first reads.</summary>
    private static readonly TimeSpan Lasts = TimeSpan.FromSeconds(1.5);

    /// <summary>From one beginning to the next, at least: a stream that breaks again and again leaves most of the time to the work.</summary>
    private static readonly TimeSpan Apart = TimeSpan.FromSeconds(6);

    private readonly Lock _gate = new();
    private long? _beganAt;
    private bool _hasEnded;

    /// <summary>True while work should rest.</summary>
    public bool IsUnderWay
    {
        get
        {
            lock (_gate)
            {
                return !_hasEnded && BeganWithin(Lasts);
            }
        }
    }

    /// <summary>A writer has gone, or another one has come.</summary>
    public void Begin()
    {
        lock (_gate)
        {
            if (!BeganWithin(Apart))
            {
                (_beganAt, _hasEnded) = (time.GetTimestamp(), false);
            }
        }
    }

    /// <summary>The work cannot wait any longer.</summary>
    public void End()
    {
        lock (_gate)
        {
            _hasEnded = true;
        }
    }

    private bool BeganWithin(TimeSpan span) => _beganAt is { } at && time.GetElapsedTime(at) < span;
}
