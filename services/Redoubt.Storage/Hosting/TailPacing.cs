namespace Redoubt.Storage.Hosting;

/// <summary>
/// Decides when WAL for a replica is batched. Each message wakes three of the replica's processes, however small it is, and each pause adds
/// to its lag. So messages go at once while they are few, and with pauses while they would be many. For one thread.
/// </summary>
internal sealed class TailPacing
{
    /// <summary>The pause after a small message while WAL is batched.</summary>
    public const int PauseMs = 2;

    private const int WindowMs = 100;
    private const int MostInWindow = 150;
    private const int BatchingMs = 1_000;

    private long _windowEnd;
    private long _batchingEnd;
    private int _sent;

    /// <summary>Counts a small message, and returns true if a pause should follow it.</summary>
    /// <param name="nowMs">A monotonic clock.</param>
    public bool PausesAfter(long nowMs)
    {
        if (nowMs >= _windowEnd)
        {
            (_windowEnd, _sent) = (nowMs + WindowMs, 0);
        }

        if (++_sent > MostInWindow)
        {
            _batchingEnd = nowMs + BatchingMs;
        }

        return nowMs < _batchingEnd;
    }
}
