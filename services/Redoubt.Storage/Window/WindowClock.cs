namespace Redoubt.Storage.Window;

/// <summary>Decides what is older than the window, even if this machine's clock or the primary's is wrong. Not thread-safe.</summary>
internal sealed class WindowClock(TimeProvider time, TimeSpan window)
{
    private const int SightingsPerWindow = 64;
    private readonly DateTimeOffset _startedAt = time.GetUtcNow();
    private readonly long _started = time.GetTimestamp();
    private readonly Queue<(long At, ulong End)> _sightings = new();
    private long? _lastSighting;

    /// <summary>The window's start. It advances no faster than time passes, so a clock that jumps forward expires nothing.</summary>
    public DateTimeOffset Cutoff => new[] { time.GetUtcNow(), _startedAt + time.GetElapsedTime(_started) }.Min() - window;

    /// <summary>Notes where the WAL ends.</summary>
    /// <returns>Where it ended a window ago, if this process ran then: that WAL is old, whatever its commits are dated.</returns>
    public ulong See(ulong end)
    {
        if (_lastSighting is not { } last || time.GetElapsedTime(last) >= window / SightingsPerWindow)
        {
            _lastSighting = time.GetTimestamp();
            _sightings.Enqueue((_lastSighting.Value, end));
        }

        while (_sightings.Count > 1 && time.GetElapsedTime(_sightings.ElementAt(1).At) >= window)
        {
            _sightings.Dequeue();
        }

        var oldest = _sightings.Peek();
        return time.GetElapsedTime(oldest.At) >= window ? oldest.End : 0;
    }
}
