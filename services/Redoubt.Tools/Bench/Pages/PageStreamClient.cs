using System.Buffers.Binary;
using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using System.Text;
using Redoubt.Local;
using Redoubt.Protocol;
using Redoubt.Protocol.Sockets;
using Redoubt.Protocol.Tls;
using Redoubt.Wal;

namespace Redoubt.Tools.Bench.Pages;

/// <summary>A page stream, spoken as the compute speaks it: one page a request, on one thread.</summary>
internal sealed class PageStreamClient : IDisposable
{
    private const int PatienceMs = 30_000;
    private readonly StreamChannel _channel;
    private readonly byte[] _request = new byte[PageStream.RequestHeaderLength + PageKey.EncodedLength];
    private readonly byte[] _reply = new byte[PageStream.ReplyHeaderLength + PageRedo.PageSize];
    private uint _number;

    /// <param name="server">Where.</param>
    /// <param name="hello">What the stream begins with.</param>
    /// <param name="identity">For TLS; null: none.</param>
    /// <exception cref="SocketException">Nobody listens there.</exception>
    public PageStreamClient(IPEndPoint server, StreamHello hello, TlsIdentity? identity)
    {
        using var dial = new StreamDial([server], hello, PatienceMs, identity);
        _channel = dial.Finish(PatienceMs);
        _channel.Socket.ReceiveTimeout = PatienceMs;
    }

    /// <summary>Reads a page; its bytes are thrown away.</summary>
    /// <returns>What it took, ms.</returns>
    /// <exception cref="CliException">The page was refused.</exception>
    public double Read(in PageKey key, ulong epoch, GroupPosition at)
    {
        PageStream.WriteRequest(_request, new PageStreamRequest(++_number, epoch, at.At, at.GroupEnd, default), PageKey.EncodedLength);
        key.Write(_request.AsSpan(PageStream.RequestHeaderLength));
        long began = Stopwatch.GetTimestamp();
        _channel.Send(_request);
        _channel.ReceiveExactly(_reply.AsSpan(0, PageStream.ReplyHeaderLength));
        int length = BinaryPrimitives.ReadInt32LittleEndian(_reply) + 4;
        _channel.ReceiveExactly(_reply.AsSpan(PageStream.ReplyHeaderLength..length));
        double ms = Stopwatch.GetElapsedTime(began).TotalMilliseconds;
        return BinaryPrimitives.ReadUInt32LittleEndian(_reply.AsSpan(8)) == PageStream.Pages ? ms
            : throw new CliException($"A page was refused: {Encoding.UTF8.GetString(_reply.AsSpan(PageStream.ReplyHeaderLength, length - PageStream.ReplyHeaderLength))}");
    }

    /// <inheritdoc/>
    public void Dispose() => _channel.Dispose();
}
