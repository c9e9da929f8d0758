using System.Buffers;
using System.Diagnostics;
using System.Net.Sockets;
using Redoubt.Processes;

namespace Redoubt.Local.Zones;

/// <summary>One direction of a connection through a <see cref="DelayLine"/>. Times are <see cref="Stopwatch"/> timestamps.</summary>
internal sealed class DelayedFlow
{
    /// <summary>With so many bytes under way the sender has to wait, as with a full TCP window.</summary>
    private const int Window = 8 << 20;

    private static readonly long ShortestRetry = Stopwatch.Frequency / 5000;
    private static readonly long LongestRetry = Stopwatch.Frequency / 20;

    /// <summary>The data that waits for its due time, oldest first. An empty chunk marks the end of the stream.</summary>
    private readonly Queue<(long Due, byte[] Bytes, int Length)> _chunks = new();
    private readonly Epoll _epoll;
    private int _held;
    private int _sentOfFirst;
    private bool _isWatched;
    private bool _isSourceDone;

    public DelayedFlow(Socket source, Epoll epoll, long token)
    {
        Source = source;
        Token = token;
        Reverse = this;
        _epoll = epoll;
        source.Blocking = false;
        source.NoDelay = true;
        Watch();
    }

    public Socket Source { get; }

    /// <summary>What epoll reports when the source is readable.</summary>
    public long Token { get; }

    /// <summary>The other direction, whose source is this one's destination.</summary>
    public DelayedFlow Reverse { get; set; }

    /// <summary>Whether nothing more will be delivered.</summary>
    public bool HasEnded => _isSourceDone && _chunks.Count == 0;

    /// <summary>Reads what has arrived, to be delivered at <paramref name="due"/>.</summary>
    public void Receive(byte[] buffer, long due)
    {
        int length = Source.Receive(buffer, SocketFlags.None, out var error);
        if (error == SocketError.WouldBlock)
        {
            return;
        }

        byte[] bytes = ArrayPool<byte>.Shared.Rent(length);
        buffer.AsSpan(0, length).CopyTo(bytes);
        _chunks.Enqueue((due, bytes, length));
        _held += length;
        _isSourceDone = length == 0;
        Watch();
    }

    /// <summary>Sends what is due.</summary>
    /// <returns>When to call again; null: nothing waits.</returns>
    public long? Deliver()
    {
        while (_chunks.TryPeek(out var chunk))
        {
            long late = Stopwatch.GetTimestamp() - chunk.Due;
            if (late < 0)
            {
                return chunk.Due;
            }

            if (!Send(chunk.Bytes.AsSpan(0, chunk.Length)))
            {
                // The retry backs off by an eighth of the delay so far, from 0.2 to 50 ms: a suspended receiver may not read for minutes.
                return chunk.Due + late + Math.Clamp(late / 8, ShortestRetry, LongestRetry);
            }

            ArrayPool<byte>.Shared.Return(_chunks.Dequeue().Bytes);
            _held -= chunk.Length;
            _sentOfFirst = 0;
            Watch();
        }

        return null;
    }

    /// <returns>False while the destination has no room for the rest.</returns>
    private bool Send(ReadOnlySpan<byte> chunk)
    {
        if (chunk.IsEmpty)
        {
            try
            {
                Reverse.Source.Shutdown(SocketShutdown.Send);
            }
            catch (SocketException)
            {
                // It is closed already.
            }

            return true;
        }

        _sentOfFirst += Reverse.Source.Send(chunk[_sentOfFirst..], SocketFlags.None, out var error);
        bool isBroken = error is not (SocketError.Success or SocketError.WouldBlock);
        _isSourceDone |= isBroken;
        return isBroken || _sentOfFirst == chunk.Length;
    }

    private void Watch()
    {
        bool isWanted = !_isSourceDone && _held < Window;
        if (isWanted && !_isWatched)
        {
            _epoll.Add(Source.SafeHandle, Token);
        }
        else if (_isWatched && !isWanted)
        {
            _epoll.Remove(Source.SafeHandle);
        }

        _isWatched = isWanted;
    }
}
