using System.Collections.Concurrent;
using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using Redoubt.Processes;

namespace Redoubt.Local.Zones;

/// <summary>
/// A TCP relay on loopback that holds every byte for a fixed time. It reads on while earlier bytes wait, so a pipelined protocol stays
/// pipelined. One thread serves all connections and sleeps in epoll until the next arrival or the next due time.
/// </summary>
internal sealed class DelayLine : IDisposable
{
    private const long TimerToken = 0;

    private readonly long _delay;
    private readonly Epoll _epoll = new();
    private readonly PreciseTimer _timer = new();
    private readonly ConcurrentDictionary<long, (Socket Socket, int Target)> _listeners = new();
    private readonly Dictionary<long, DelayedFlow> _flows = [];
    private readonly HashSet<DelayedFlow> _waiting = [];
    private readonly Thread _thread;
    private long _lastToken;
    private volatile bool _isDisposed;

    /// <param name="roundTrip">Half of it is added in each direction.</param>
    public DelayLine(TimeSpan roundTrip)
    {
        _delay = (long)(roundTrip.TotalSeconds * Stopwatch.Frequency / 2);
        _epoll.Add(_timer.Handle, TimerToken);
        _thread = new Thread(Run) { IsBackground = true, Name = "delay line" };
        _thread.Start();
    }

    /// <summary>Opens a port that leads to <paramref name="target"/>, where nothing has to listen yet.</summary>
    public int Open(int target)
    {
        var listener = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp) { Blocking = false };
        listener.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        listener.Listen();
        long token = Interlocked.Increment(ref _lastToken);
        _listeners[token] = (listener, target);
        _epoll.Add(listener.SafeHandle, token);
        return ((IPEndPoint)listener.LocalEndPoint!).Port;
    }

    public void Dispose()
    {
        _isDisposed = true;
        _timer.Set(1);
        _thread.Join();
        foreach (var socket in _listeners.Values.Select(l => l.Socket).Concat(_flows.Values.Select(flow => flow.Source)))
        {
            socket.Dispose();
        }

        _timer.Dispose();
        _epoll.Dispose();
    }

    private void Run()
    {
        PreciseTimer.WakePromptly();
        Span<long> ready = stackalloc long[64];
        byte[] buffer = new byte[256 << 10];
        long armed = 0;
        while (!_isDisposed)
        {
            foreach (long token in ready[.._epoll.Wait(ready)])
            {
                if (_flows.TryGetValue(token, out var flow))
                {
                    flow.Receive(buffer, Stopwatch.GetTimestamp() + _delay);
                    _waiting.Add(flow);
                }
                else if (_listeners.TryGetValue(token, out var listener))
                {
                    Accept(listener.Socket, listener.Target);
                }
            }

            long next = Deliver();
            if (next != armed)
            {
                armed = next;
                _timer.Set(next);
            }
        }
    }

    /// <returns>The timestamp of the next delivery; 0 if no data waits.</returns>
    private long Deliver()
    {
        long next = 0;
        foreach (var flow in _waiting)
        {
            if (flow.Deliver() is { } due)
            {
                next = next == 0 ? due : Math.Min(next, due);
                continue;
            }

            _waiting.Remove(flow);
            if (flow.HasEnded && flow.Reverse.HasEnded)
            {
                Close(flow);
                Close(flow.Reverse);
            }
        }

        return next;
    }

    private void Close(DelayedFlow flow)
    {
        _flows.Remove(flow.Token);
        flow.Source.Dispose();
    }

    private void Accept(Socket listener, int target)
    {
        Socket? near = null, far = null;
        try
        {
            near = listener.Accept();
            far = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
            far.Connect(IPAddress.Loopback, target);
        }
        catch (SocketException)
        {
            // The target is down: its client sees the connection end.
            near?.Dispose();
            far?.Dispose();
            return;
        }

        var forth = Watch(near);
        var back = Watch(far);
        forth.Reverse = back;
        back.Reverse = forth;
    }

    private DelayedFlow Watch(Socket source)
    {
        long token = Interlocked.Increment(ref _lastToken);
        return _flows[token] = new DelayedFlow(source, _epoll, token);
    }
}
