namespace Redoubt.Gateway;

/// <summary>Limits log messages that anybody on the network can cause to twenty a minute.</summary>
internal sealed class LogLimit
{
    private const int Messages = 20;
    private const int WindowMs = 60_000;
    private readonly Lock _lock = new();
    private long _windowEnd;
    private int _used;

    public bool Allows()
    {
        lock (_lock)
        {
            if (Environment.TickCount64 >= _windowEnd)
            {
                _windowEnd = Environment.TickCount64 + WindowMs;
                _used = 0;
            }

            _used = Math.Min(_used + 1, Messages + 1);
            return _used <= Messages;
        }
    }
}
