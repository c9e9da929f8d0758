using Grpc.Core;

namespace Redoubt.Storage.Peers;

/// <summary>A channel to a peer that is opened by the first call, and can be closed between calls. Thread-safe.</summary>
/// <param name="open">Makes a channel to the peer's present address, and what closes it.</param>
internal sealed class PeerConnection(Func<(CallInvoker Invoker, IDisposable? Channel)> open) : IDisposable
{
    private readonly Lock _gate = new();
    private readonly List<(IDisposable Channel, long UsedAt)> _replaced = [];
    private (CallInvoker Invoker, IDisposable? Channel)? _current;
    private long _usedAt;
    private bool _disposed;

    /// <exception cref="ObjectDisposedException">The process stops.</exception>
    public CallInvoker Use()
    {
        lock (_gate)
        {
            ObjectDisposedException.ThrowIf(_disposed, this);
            _usedAt = Environment.TickCount64;
            return (_current ??= open()).Invoker;
        }
    }

    /// <summary>Makes the next call open a new channel. Calls on the old one continue.</summary>
    public void Renew()
    {
        lock (_gate)
        {
            if (_current?.Channel is { } channel)
            {
                _replaced.Add((channel, _usedAt));
            }

            _current = null;
        }
    }

    /// <summary>Closes the channels on which no call has begun within the given time.</summary>
    public void CloseIfUnused(TimeSpan time)
    {
        lock (_gate)
        {
            long before = Environment.TickCount64 - (long)time.TotalMilliseconds;
            if (_usedAt <= before)
            {
                Renew();
            }

            while (_replaced is [var oldest, ..] && oldest.UsedAt <= before)
            {
                oldest.Channel.Dispose();
                _replaced.RemoveAt(0);
            }
        }
    }

    public void Dispose()
    {
        lock (_gate)
        {
            _disposed = true;
            CloseIfUnused(TimeSpan.Zero);
        }
    }
}
