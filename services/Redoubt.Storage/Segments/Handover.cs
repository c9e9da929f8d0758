namespace Redoubt.Storage.Segments;

/// <summary>The moments after a writer's stream has ended. A new compute is on its way then and nobody commits until it has its first pages, so work that can
/// wait does. Thread-safe.</summary>
internal sealed class Handover(TimeProvider time)
{
    private static readonly TimeSpan Lasts = TimeSpan.FromSeconds(2);

    /// <summary>A link that goes up and down does not keep that work from being done.</summary>
    private static readonly TimeSpan AtMostEvery = TimeSpan.FromSeconds(10);
    private long _beganAt = long.MinValue;

    /// <summary>True while collecting, scrubbing and making images wait.</summary>
    public bool IsUnderWay => BeganWithin(Lasts);

    /// <summary>A writer's stream has ended.</summary>
    public void Begin()
    {
        if (!BeganWithin(AtMostEvery))
        {
            Volatile.Write(ref _beganAt, time.GetTimestamp());
        }
    }

    private bool BeganWithin(TimeSpan span) => Volatile.Read(ref _beganAt) is not long.MinValue and long at && time.GetElapsedTime(at) < span;
}
