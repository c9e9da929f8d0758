using System.Collections.Concurrent;
using System.Net.Sockets;
using Redoubt.Compute.Cache;
using Redoubt.Compute.Pages.Prefetching;
using Redoubt.Compute.Pages.Shim;
using Redoubt.Processes;

namespace Redoubt.Compute.Pages.Serving;

/// <summary>
/// Answers pgshim on a unix socket, of which each PostgreSQL process has a connection. One thread at a time listens to all of them. It takes
/// the requests that have come, lets another thread listen, and answers them. So no read waits for another, and on a busy machine, where
/// requests pile up before the listener runs, they share a request to storage.
/// </summary>
internal sealed class PageServer : IDisposable
{
    private const int AcceptBackOffMs = 50;
    private const int SayEveryMs = 10_000;
    private const int MostEvents = 64;
    private const long StopToken = 0;

    /// <summary>PostgreSQL's own limit of processes lies far below: more are a mistake of somebody.</summary>
    private const int MaxConnections = 16_384;

    private readonly Socket _listener;
    private readonly Epoll _epoll = new();
    private readonly WorkerPool _workers = new("pages");
    private readonly Prefetcher? _prefetcher;
    private readonly Misses _misses;
    private readonly LocalCache? _cache;
    private readonly PageMetrics _metrics;
    private readonly ILogger _logger;
    private readonly Thread _accepting;
    private readonly ConcurrentDictionary<long, ShimConnection> _connections = [];
    private readonly List<ShimRequest> _received = [];
    private readonly Action _listen;
    private volatile bool _stopping;
    private long _lastToken = StopToken;
    private long _saidAt = -SayEveryMs;

    /// <summary>Listens at once.</summary>
    /// <param name="socketPath">Where.</param>
    /// <param name="owner">PostgreSQL's account.</param>
    /// <param name="fetcher">Gets pages.</param>
    /// <param name="cache">Null: nothing is prefetched, every page is kept, and temporary files are all here.</param>
    /// <param name="metrics">Counts them.</param>
    /// <param name="logger">Told of what nobody expects.</param>
    public PageServer(string socketPath, OsAccount owner, PageFetcher fetcher, LocalCache? cache, PageMetrics metrics, ILogger logger)
    {
        (_prefetcher, _metrics, _logger, _listen) = (Prefetcher.For(cache, fetcher, metrics, logger), metrics, logger, Listen);
        _cache = cache;
        _misses = new Misses(fetcher, cache?.SpilledFiles, cache?.NewAdmission(), _workers, metrics, logger);
        File.Delete(socketPath);
        _listener = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        _listener.Bind(new UnixDomainSocketEndPoint(socketPath));
        File.SetUnixFileMode(socketPath, UnixFileMode.UserRead | UnixFileMode.UserWrite);
        NativeFile.ChangeOwner(socketPath, owner);
        _listener.Listen(1024);
        _epoll.Add(_listener.SafeHandle, StopToken, forData: false);
        _accepting = new Thread(Accept) { Name = "page-accept", IsBackground = true };
        _accepting.Start();
        new Thread(Listen) { Name = "pages", IsBackground = true }.Start();
    }

    /// <summary>Starts a worker's thread; tests make it fail.</summary>
    internal Action<Thread> StartThread
    {
        set => _workers.StartThread = value;
    }

    public void Dispose()
    {
        _stopping = true;
        _prefetcher?.Dispose();
        _listener.Shutdown(SocketShutdown.Both); // wakes the thread that accepts, and the one that listens
        _accepting.Join();
        foreach (var connection in _connections.Values)
        {
            connection.Break();
        }
    }

    private void Accept()
    {
        while (!_stopping)
        {
            try
            {
                Watch(_listener.Accept());
            }
            catch (Exception e) when (!_stopping)
            {
                // The process was gone before it was accepted, or no descriptors are left: PostgreSQL's other processes go on.
                SayRefused(e.Message);
                Thread.Sleep(AcceptBackOffMs);
            }
            catch (Exception)
            {
                // The listening socket was closed: that is the end.
            }
        }
    }

    /// <summary>Listens to a connection, or refuses it: its process's read fails, and nothing else.</summary>
    private void Watch(Socket socket)
    {
        string refusal = $"the limit of {MaxConnections} connections is reached";
        if (_connections.Count < MaxConnections)
        {
            _connections[++_lastToken] = new ShimConnection(socket);
            try
            {
                _epoll.Add(socket.SafeHandle, _lastToken);
                return;
            }
            catch (IOException e)
            {
                _connections.TryRemove(_lastToken, out _);
                refusal = e.Message;
            }
        }

        _metrics.Refused.Inc();
        SayRefused(refusal);
        socket.Dispose();
    }

    private void SayRefused(string why)
    {
        if (Environment.TickCount64 - _saidAt > SayEveryMs)
        {
            _saidAt = Environment.TickCount64;
            _logger.PageConnectionRefused(why);
        }
    }

    private void Listen()
    {
        var misses = new List<ShimRequest>();
        while (Receive(misses))
        {
            bool isRelieved = misses.Count > 0 && _workers.TryRun(_listen);
            _misses.Answer(misses);
            if (isRelieved)
            {
                return;
            }
        }

        _accepting.Join();
        _epoll.Dispose();
        _listener.Dispose();
        foreach (var connection in _connections.Values)
        {
            connection.Socket.Dispose();
        }
    }

    /// <summary>Takes requests, and adds those that storage must answer now. False: the server stops.</summary>
    private bool Receive(List<ShimRequest> misses)
    {
        Span<long> ready = stackalloc long[MostEvents];
        foreach (long token in ready[.._epoll.Wait(ready)])
        {
            if (token == StopToken)
            {
                return false;
            }

            if (_connections.TryGetValue(token, out var connection) && !TryReceive(connection, misses))
            {
                _connections.TryRemove(token, out _);
                _epoll.Remove(connection.Socket.SafeHandle);
                connection.Break();
                connection.Socket.Dispose();
            }
        }

        return true;
    }

    private bool TryReceive(ShimConnection connection, List<ShimRequest> misses)
    {
        try
        {
            _received.Clear();
            if (!connection.Receive(_received))
            {
                return false;
            }

            foreach (var request in _received)
            {
                if (request.IsQuestion)
                {
                    connection.SendLsn((request.OtherPath is null ? _cache?.LoggedSince(request.First) : null) ?? ulong.MaxValue);
                }
                else if (_prefetcher?.Takes(request) != true && !request.IsPrefetch)
                {
                    misses.Add(request);
                }
            }

            return true;
        }
        catch (Exception e)
        {
            // The process sees its connection end and fails its read; the others go on.
            _logger.PageServerFailed(e);
            return false;
        }
    }
}
