using System.Collections.Concurrent;

namespace Redoubt.Gateway.Relay;

/// <summary>
/// The thread that owns all sessions: it waits for their sockets with epoll, and runs what is posted to it between two waits. Asynchronous
/// methods that begin in posted work continue on it, so sessions need no locks. The buffers for reading are the loop's, not a connection's.
/// </summary>
internal sealed class EventLoop : SynchronizationContext, IDisposable
{
    private const int BufferBytes = 64 << 10;

    private readonly int _epoll = Native.CreateEpoll();
    private readonly int _signal = Native.CreateSignal();
    private readonly ConcurrentQueue<(SendOrPostCallback Work, object? State)> _posted = new();
    private readonly Lock _stopping = new();
    private readonly Thread _thread;
    private RelaySocket?[] _sockets = new RelaySocket?[1024];
    private bool _stopped;

    public EventLoop()
    {
        Native.Check(Native.Watch(_epoll, _signal, Native.Readable, _signal));
        _thread = new Thread(Run) { IsBackground = true, Name = "relay" };
        _thread.UnsafeStart();
    }

    /// <summary>Milliseconds on a monotonic clock, as of the end of the last wait.</summary>
    public long Now { get; private set; } = Environment.TickCount64;

    public byte[] Received { get; } = new byte[BufferBytes];

    public byte[] Decrypted { get; } = new byte[BufferBytes];

    /// <summary>Large enough for the TLS records that <see cref="BufferBytes"/> of plaintext become.</summary>
    public byte[] Encrypted { get; } = new byte[BufferBytes / TlsRecords.MaxPlaintext * TlsRecords.MaxEncrypted];

    public override void Post(SendOrPostCallback d, object? state)
    {
        _posted.Enqueue((d, state));
        if (Thread.CurrentThread != _thread)
        {
            lock (_stopping)
            {
                if (!_stopped)
                {
                    Native.Raise(_signal);
                }
            }
        }
    }

    /// <summary>Runs an action on the loop, later. It must not throw.</summary>
    public void Post(Action action) => Post(static state => ((Action)state!)(), action);

    /// <summary>Runs an asynchronous function on the loop.</summary>
    public Task<T> RunAsync<T>(Func<Task<T>> work)
    {
        var started = new TaskCompletionSource<Task<T>>(TaskCreationOptions.RunContinuationsAsynchronously);
        Post(() => started.SetResult(StartAsync()));
        return started.Task.Unwrap();

        async Task<T> StartAsync() => await work().ConfigureAwait(false);
    }

    public override SynchronizationContext CreateCopy() => this;

    /// <summary>Sets the events that a socket waits for. Without any it leaves the set, which would still report its errors.</summary>
    public void Watch(int descriptor, RelaySocket socket, uint events)
    {
        if (descriptor >= _sockets.Length)
        {
            Array.Resize(ref _sockets, descriptor * 2);
        }

        _sockets[descriptor] = events == 0 ? null : socket;
        if (events == 0)
        {
            Native.Unwatch(_epoll, descriptor);
        }
        else
        {
            Native.Check(Native.Watch(_epoll, descriptor, events, descriptor));
        }
    }

    /// <summary>Ends the thread after the work that is posted, and closes the sockets that are still watched.</summary>
    public void Dispose() => Post(() =>
    {
        lock (_stopping)
        {
            _stopped = true;
        }
    });

    private void Run()
    {
        byte[] events = new byte[256 * Native.EventLength];
        while (!_stopped)
        {
            int count = Native.Wait(_epoll, events, _posted.IsEmpty ? -1 : 0);
            Now = Environment.TickCount64;
            for (int i = 0; i < count; i++)
            {
                var (ready, descriptor) = Native.EventAt(events, i);
                if (descriptor == _signal)
                {
                    Native.Lower(_signal);
                }
                else
                {
                    // Sockets are made only in posted work, so a descriptor that was closed in this round has no new owner yet.
                    _sockets[descriptor]?.Handle(ready);
                }
            }

            if (!_posted.IsEmpty)
            {
                RunPosted();
            }
        }

        Array.ForEach(_sockets, socket => socket?.Dispose());
        Native.Close(_epoll);
        Native.Close(_signal);
    }

    // The context is set only here: under one, the continuations inside a TLS stream might leave the thread.
    private void RunPosted()
    {
        SetSynchronizationContext(this);
        for (int left = 256; left > 0 && _posted.TryDequeue(out var item); left--)
        {
            item.Work(item.State);
        }

        SetSynchronizationContext(null);
    }
}
