using System.Buffers.Binary;
using System.Diagnostics;
using System.Net.Sockets;
using System.Text;
using Redoubt.Wal;

namespace Redoubt.Compute.Pages.Shim;

/// <summary>The connection of one PostgreSQL process. The head of pgshim's fetch.c describes the protocol.</summary>
internal sealed class ShimConnection(Socket socket)
{
    /// <summary>Bytes of a reply before its pages.</summary>
    public const int ReplyLength = 8;

    /// <summary>Status: storage did not serve the pages. pgshim asks again until its timeout.</summary>
    public const uint Unavailable = 5; // EIO

    /// <summary>Status: there is no such page.</summary>
    public const uint Invalid = 22; // EINVAL

    /// <summary>Status: the pages were being prefetched, and are probably in their file now.</summary>
    public const uint ReadAgain = 114; // EALREADY

    private const uint Magic = 0x47504452;
    private const int RequestLength = 24;
    private const int MaxPath = 256;
    private const int MaxBlocks = 32;
    private const int DoNotKeep = 1 << 16;
    private const ushort Get = 1;
    private const ushort Prefetch = 2;
    private const ushort LoggedSince = 3;

    private readonly byte[] _buffer = new byte[4 * (RequestLength + MaxPath)];
    private int _received;

    public Socket Socket => socket;

    /// <summary>The process's latest sequential reads.</summary>
    public ReadRun Run { get; } = new();

    /// <summary>Adds the complete requests that have arrived to the list. The socket must be readable. Not thread-safe.</summary>
    /// <returns>False if the process has gone or does not speak the protocol.</returns>
    public bool Receive(List<ShimRequest> requests)
    {
        int count = socket.Receive(_buffer.AsSpan(_received), SocketFlags.None, out _);
        var rest = _buffer.AsSpan(0, _received + Math.Max(0, count));
        while (rest.Length >= RequestLength)
        {
            ushort operation = BinaryPrimitives.ReadUInt16LittleEndian(rest[4..]);
            int length = RequestLength + BinaryPrimitives.ReadUInt16LittleEndian(rest[6..]);
            if (BinaryPrimitives.ReadUInt32LittleEndian(rest) != Magic || operation is not (Get or Prefetch or LoggedSince)
                || length > RequestLength + MaxPath)
            {
                return false;
            }

            if (rest.Length < length)
            {
                break;
            }

            requests.Add(Parse(rest[..length], operation));
            rest = rest[length..];
        }

        rest.CopyTo(_buffer);
        _received = rest.Length;
        return count > 0;
    }

    /// <param name="reply">The pages, after <see cref="ReplyLength"/> bytes that are overwritten.</param>
    /// <param name="keeps">Whether pgshim is to write them into their file.</param>
    public void SendPages(Span<byte> reply, bool keeps) => Send(reply, status: 0, keeps ? 0 : DoNotKeep);

    public void SendStatus(uint status) => Send(stackalloc byte[ReplyLength], status, flags: 0);

    /// <summary>Answers a request with <see cref="ShimRequest.IsQuestion"/>.</summary>
    public void SendLsn(ulong lsn) => Send(BitConverter.GetBytes(lsn));

    /// <summary>Ends the connection: the process's read fails or is repeated.</summary>
    public void Break()
    {
        try
        {
            socket.Shutdown(SocketShutdown.Both);
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException)
        {
            // The connection has ended already.
        }
    }

    private ShimRequest Parse(ReadOnlySpan<byte> request, ushort operation)
    {
        Span<char> path = stackalloc char[request.Length - RequestLength];
        path = path[..Encoding.UTF8.GetChars(request[RequestLength..], path)];
        string? other = RelPath.TryParse(path, out var first) ? null : path.ToString();
        uint block = BinaryPrimitives.ReadUInt32LittleEndian(request[8..]);
        uint count = BinaryPrimitives.ReadUInt32LittleEndian(request[12..]);
        first = first with { Block = first.Block + block };
        return new ShimRequest(this, operation == Prefetch, first, count <= MaxBlocks ? (int)count : 0, other, Stopwatch.GetTimestamp())
        {
            AtLeast = BinaryPrimitives.ReadUInt64LittleEndian(request[16..]),
            IsQuestion = operation == LoggedSince,
        };
    }

    private void Send(Span<byte> reply, uint status, int flags)
    {
        BinaryPrimitives.WriteUInt32LittleEndian(reply, status);
        BinaryPrimitives.WriteInt32LittleEndian(reply[4..], ((reply.Length - ReplyLength) / PageRedo.PageSize) | flags);
        Send(reply);
    }

    private void Send(ReadOnlySpan<byte> reply)
    {
        try
        {
            while (!reply.IsEmpty)
            {
                reply = reply[socket.Send(reply)..];
            }
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException)
        {
            Break();
        }
    }
}
