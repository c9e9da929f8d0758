using System.Net.Sockets;

namespace Redoubt.Compute.Pages;

/// <summary>The idle page streams to one segment. Thread-safe.</summary>
/// <remarks>
/// A stream that has lost a race is kept until its answer or its handshake is through. A new one costs a TLS handshake,
/// so replacing each would slow a busy machine further, and more reads would lose their races.
/// </remarks>
internal sealed class ConnectionPool
{
    /// <summary>Each stream takes a thread in storage. With fewer than the concurrent reads, reads would keep opening new ones.</summary>
    private const int MostIdle = 64;
    private const int MostUnfinished = 32;

    private readonly Lock _gate = new();
    private readonly Stack<PageConnection> _idle = [];
    private readonly Queue<PageConnection> _unfinished = [];

    public bool IsEmpty
    {
        get
        {
            lock (_gate)
            {
                return _idle.Count + _unfinished.Count == 0;
            }
        }
    }

    /// <summary>Returns a stream to that run of the storage process, with no answer outstanding; null if there is none.</summary>
    public PageConnection? Rent(ulong run)
    {
        for (int owing = 0; Take(owing) is { } connection;)
        {
            try
            {
                if (connection.Run == run && (connection.IsConnecting ? connection.CanResumeHandshake : connection.TryDrain()))
                {
                    return connection;
                }

                if (connection.Run == run && connection is { IsConnecting: false, IsUnfinished: true })
                {
                    owing++;
                    Return(connection);
                    continue;
                }
            }
            catch (SocketException)
            {
                // The stream broke while it was in the pool.
            }

            connection.Dispose();
        }

        return null;
    }

    /// <summary>Takes back a stream that is not broken.</summary>
    public void Return(PageConnection connection)
    {
        PageConnection? surplus;
        lock (_gate)
        {
            if (connection.IsUnfinished)
            {
                _unfinished.Enqueue(connection);
                surplus = _unfinished.Count > MostUnfinished ? _unfinished.Dequeue() : null;
            }
            else
            {
                _idle.Push(connection);
                surplus = _idle.Count > MostIdle ? _idle.Pop() : null;
            }
        }

        surplus?.Dispose();
    }

    public List<PageConnection> TakeAll()
    {
        lock (_gate)
        {
            List<PageConnection> all = [.. _idle, .. _unfinished];
            _idle.Clear();
            _unfinished.Clear();
            return all;
        }
    }

    /// <param name="passed">The number of unfinished streams at the queue's end that the caller has already tried.</param>
    private PageConnection? Take(int passed)
    {
        lock (_gate)
        {
            if (_idle.TryPop(out var idle))
            {
                return idle;
            }

            return _unfinished.Count > passed ? _unfinished.Dequeue() : null;
        }
    }
}
