namespace Redoubt.Control.Load;

/// <summary>The newest sample of a compute whose PostgreSQL is not known to have stopped.</summary>
/// <param name="Time">The end of the sampled second.</param>
public sealed record LatestSample(string Instance, DateTimeOffset Time)
{
    public int Active { get; init; }

    /// <summary>Active sessions that waited for a lock.</summary>
    public int Waiting { get; init; }

    /// <summary>For how long more than half of the active sessions had waited for locks, in every sample.</summary>
    public int ContendedSeconds { get; init; }

    /// <summary>
    /// The blocker that was waited for most. The times are those of its series of samples, which pauses only between the
    /// attempts of clients that retry. In such a pause nobody may be <see cref="Waiting"/>.
    /// </summary>
    public LockBlocker? Blocker { get; init; }

    /// <summary>Client backends at the last count; null before the first.</summary>
    public int? Connections { get; init; }

    /// <summary><c>max_connections</c> without the reserved ones.</summary>
    public int? ConnectionLimit { get; init; }
}
