namespace Redoubt.Gateway;

/// <summary>Limits log messages that anybody on the network can cause to twenty a minute.</summary>
internal sealed class LogLimit
{
    private const int Messages = 20;
    private const int WindowMs = 60_000;
    private readonly Lock _lock = new();
    private long _windowEnd;
    private int _used;

    /// <summary>Whether one more message may be written now.</summary>
    public bool Allows()
    {
        lock (_lock)
        {
            if (Environment.TickCount64 >= _windowEnd)
            {
                (_windowEnd, _used) = (Environment.TickCount64 + WindowMs, 0);
            }

            return _used < Messages && ++_used > 0;
        }
    }
}
