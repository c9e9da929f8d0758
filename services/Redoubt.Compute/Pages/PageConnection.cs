using System.Buffers.Binary;
using System.Diagnostics;
using System.Net.Sockets;
using System.Text;
using Redoubt.Compute.Volume;
using Redoubt.Processes;
using Redoubt.Protocol;
using Redoubt.Protocol.Sockets;
using Redoubt.Wal;

namespace Redoubt.Compute.Pages;

/// <summary>A page stream to one segment (<see cref="PageStream"/>), for one thread at a time. Connecting and waiting for an answer do not block: the caller
/// polls <see cref="Descriptor"/> for <see cref="Events"/> and calls <see cref="TryConnect"/> or <see cref="Receive"/>.</summary>
public sealed class PageConnection : IDisposable
{
    /// <summary>A segment that does not answer a connection within this time is not there (ms).</summary>
    public const int ConnectTimeoutMs = 1_000;

    /// <summary>An answer that has begun goes on within this time (ms).</summary>
    private const int ReplyTimeoutMs = 2_000;

    /// <summary>Half of the time after which storage closes a connection that has not said who it is (ms).</summary>
    private const int ResumeWithinMs = 5_000;
    private readonly long _dialedAt = Environment.TickCount64;
    private readonly byte[] _request = new byte[PageStream.MaxRequest];
    private readonly byte[] _buffer = new byte[3 * PageStream.MostPackedBytes];
    private StreamDial? _dial;
    private StreamChannel? _open;
    private int _requestLength;
    private int _start;
    private int _end;
    private uint _asked;
    private uint _answered;

    /// <summary>Begins to connect.</summary>
    /// <exception cref="SocketException">The process cannot be found or reached.</exception>
    public PageConnection(GrpcSegment segment, ulong epoch) =>
        (Run, _dial) = (segment.Run, segment.Dial(PageStream.Magic, epoch, ConnectTimeoutMs));

    /// <summary>The run of the storage process that it was made for.</summary>
    internal ulong Run { get; }

    /// <summary>The disk wait that the last answer reported (ms).</summary>
    internal double DiskMs { get; private set; }

    /// <summary>True until it is through.</summary>
    public bool IsConnecting => _dial is not null;

    /// <summary>Its last request is not answered yet.</summary>
    internal bool IsUnfinished => _answered != _asked;

    /// <summary>The process has accepted it and still waits for the rest of its handshake, which the next request can finish.</summary>
    internal bool CanResumeHandshake => _dial?.Events == NativePoll.Readable && Environment.TickCount64 - _dialedAt < ResumeWithinMs;

    /// <summary>For poll(2).</summary>
    public int Descriptor => _dial?.Descriptor ?? (int)Stream.Socket.Handle;

    /// <summary>What to poll for.</summary>
    public short Events => _dial?.Events ?? NativePoll.Readable;

    private StreamChannel Stream => _open ?? throw new InvalidOperationException("the page stream is not connected yet");

    /// <summary>Call it when the descriptor is ready. True: it is through, and the request that waited is sent.</summary>
    /// <exception cref="SocketException">The process cannot be reached.</exception>
    public bool TryConnect()
    {
        _open = _dial!.TryFinish();
        if (_open is null)
        {
            return false; // another address, or the handshake goes on
        }

        _dial = null;
        _open.Socket.ReceiveTimeout = ReplyTimeoutMs;
        Stream.Send(_request.AsSpan(0, _requestLength));
        return true;
    }

    /// <summary>Sends a request, or keeps it until it is connected.</summary>
    /// <exception cref="SocketException">The connection is broken.</exception>
    public void Ask(ulong epoch, GroupPosition readPoint, ReadOnlySpan<byte> keys, ActivityContext trace)
    {
        var header = new PageStreamRequest(++_asked, epoch, readPoint.At, readPoint.GroupEnd, trace) { TakesPacked = true, TakesDiskWait = true };
        PageStream.WriteRequest(_request, header, keys.Length);
        keys.CopyTo(_request.AsSpan(PageStream.RequestHeaderLength));
        _requestLength = PageStream.RequestHeaderLength + keys.Length;
        if (!IsConnecting)
        {
            Stream.Send(_request.AsSpan(0, _requestLength));
        }
    }

    /// <summary>Call it when the descriptor is readable. False: nothing of an answer has come; TLS has things of its own to say.</summary>
    /// <exception cref="SocketException">The connection is broken.</exception>
    public bool HasAnswer()
    {
        if (_end > _start)
        {
            return true;
        }

        // The first look asks for bytes, unless that was done before; the second one finds those that have come.
        _start = _end = 0;
        if (!Stream.TryReceive(_buffer, out int n))
        {
            Stream.Readable();
            if (!Stream.TryReceive(_buffer, out n))
            {
                return false;
            }
        }

        _end = n > 0 ? n : throw new SocketException((int)SocketError.ConnectionReset);
        return true;
    }

    /// <summary>Waits for the rest of the answer to the last request; earlier ones are thrown away. Not before <see cref="HasAnswer"/>.</summary>
    /// <param name="pages">Gets the pages; their number is what was asked for.</param>
    /// <exception cref="PageUnavailableException">The segment refused, or answered something else.</exception>
    /// <exception cref="SocketException">The connection is broken, or nothing came in time.</exception>
    public void Receive(Span<byte> pages)
    {
        while (true)
        {
            var (status, length) = ReceiveHeader();
            if (_answered != _asked)
            {
                Skip(length);
            }
            else if (status == PageStream.Pages && length == pages.Length)
            {
                Take(pages);
                return;
            }
            else if (status == PageStream.Packed)
            {
                Unpack(length, pages);
                return;
            }
            else
            {
                Refuse(status, length, pages.Length);
            }
        }
    }

    /// <summary>Throws away answers that have come and nobody waits for; false: one has not come yet, or the connection has ended.</summary>
    /// <exception cref="SocketException">The connection is broken.</exception>
    public bool TryDrain()
    {
        if (_answered == _asked)
        {
            return !Stream.Socket.Poll(0, SelectMode.SelectRead);
        }

        while (_answered != _asked)
        {
            if (!HasAnswer())
            {
                return false;
            }

            Skip(ReceiveHeader().Length);
        }

        return true;
    }

    public void Dispose()
    {
        _dial?.Dispose();
        _open?.Dispose();
    }

    /// <summary>Waits for the next answer's header, and notes which request it is for.</summary>
    private (uint Status, int Length) ReceiveHeader()
    {
        Fill(PageStream.ReplyHeaderLength);
        var header = _buffer.AsSpan(_start, PageStream.ReplyHeaderLength);
        int length = BinaryPrimitives.ReadInt32LittleEndian(header) - (PageStream.ReplyHeaderLength - 4);
        _answered = BinaryPrimitives.ReadUInt32LittleEndian(header[4..]);
        DiskMs = PageStream.ReadDiskWait(header);
        _start += PageStream.ReplyHeaderLength;
        return length is >= 0 and <= PageStream.MaxReply && _asked - _answered <= int.MaxValue
            ? (BinaryPrimitives.ReadUInt16LittleEndian(header[8..]), length)
            : throw new SocketException((int)SocketError.MessageSize);
    }

    /// <summary>Takes a packed answer. After one that contradicts itself, nothing more can be read from the connection.</summary>
    private void Unpack(int length, Span<byte> pages)
    {
        for (; !pages.IsEmpty && length >= PageStream.PackedPrefixLength; pages = pages[PageRedo.PageSize..])
        {
            Fill(PageStream.PackedPrefixLength);
            int size = BinaryPrimitives.ReadUInt16LittleEndian(_buffer.AsSpan(_start));
            _start += PageStream.PackedPrefixLength;
            length -= PageStream.PackedPrefixLength + size;
            if (size > PackedPage.MostBytes || length < 0)
            {
                break;
            }

            Fill(size);
            var page = pages[..PageRedo.PageSize];
            if (size == 0)
            {
                page.Clear();
            }
            else if (!PackedPage.TryUnpack(_buffer.AsSpan(_start, size), page))
            {
                break;
            }

            _start += size;
        }

        if (!pages.IsEmpty || length != 0)
        {
            throw new SocketException((int)SocketError.MessageSize, "the segment's answer cannot be unpacked");
        }
    }

    private void Refuse(uint status, int length, int wanted)
    {
        if (status == PageStream.Pages || length > PageStream.MaxSentence)
        {
            Skip(length);
            throw new PageUnavailableException($"the segment answered {length} bytes of pages where {wanted} were asked for");
        }

        Span<byte> sentence = stackalloc byte[PageStream.MaxSentence];
        Take(sentence[..length]);
        throw new PageUnavailableException(Encoding.UTF8.GetString(sentence[..length]));
    }

    /// <summary>Waits until so many bytes are in the buffer.</summary>
    private void Fill(int wanted)
    {
        if (_end - _start >= wanted)
        {
            return;
        }

        if (_start > 0)
        {
            _buffer.AsSpan(_start, _end - _start).CopyTo(_buffer);
            _end -= _start;
            _start = 0;
        }

        while (_end < wanted)
        {
            _end += ReceiveSome(_buffer.AsSpan(_end));
        }
    }

    private void Take(Span<byte> destination)
    {
        int here = Math.Min(destination.Length, _end - _start);
        _buffer.AsSpan(_start, here).CopyTo(destination);
        _start += here;
        for (destination = destination[here..]; destination.Length > 0;)
        {
            destination = destination[ReceiveSome(destination)..];
        }
    }

    private void Skip(int length)
    {
        int here = Math.Min(length, _end - _start);
        _start += here;
        for (length -= here; length > 0;)
        {
            length -= ReceiveSome(_buffer.AsSpan(0, Math.Min(length, _buffer.Length)));
            _start = _end = 0;
        }
    }

    private int ReceiveSome(Span<byte> destination)
    {
        int n = Stream.Receive(destination);
        return n > 0 ? n : throw new SocketException((int)SocketError.ConnectionReset);
    }
}
