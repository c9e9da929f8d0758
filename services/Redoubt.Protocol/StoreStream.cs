using System.Buffers.Binary;
using System.Net.Sockets;
using Google.Protobuf;
using Redoubt.Protocol.Sockets;
using Redoubt.Protocol.V1;

namespace Redoubt.Protocol;

/// <summary>The raw stream by which a page store's files go to another copy (docs/decisions/0110).</summary>
/// <remarks>After the <see cref="StreamHello"/> one <see cref="StoreRequest"/>; back come <see cref="StoreChunk"/>s, each with its bytes behind it. Before a
/// message stands its length, u32 little-endian.</remarks>
public static class StoreStream
{
    /// <summary>"RDSS".</summary>
    public const uint Magic = 0x53534452;

    /// <summary>Bytes of a file in one chunk, at most.</summary>
    public const int MaxChunk = 256 << 10;

    /// <summary>Either side gives up when the other has sent or taken nothing for so long, ms.</summary>
    public const int PatienceMs = 30_000;

    /// <summary>Bytes; a request of that size names half a million files.</summary>
    private const int MaxMessage = 16 << 20;

    /// <summary>Sends a message, and waits for it.</summary>
    /// <exception cref="SocketException">The stream is broken.</exception>
    public static void Send(StreamChannel channel, IMessage message)
    {
        byte[] bytes = new byte[sizeof(int) + message.CalculateSize()];
        BinaryPrimitives.WriteInt32LittleEndian(bytes, bytes.Length - sizeof(int));
        message.WriteTo(bytes.AsSpan(sizeof(int)));
        channel.Send(bytes);
    }

    /// <summary>Waits for a message.</summary>
    /// <exception cref="SocketException">The stream is broken.</exception>
    /// <exception cref="IOException">What comes is no such message.</exception>
    public static T Receive<T>(StreamChannel channel, MessageParser<T> parser)
        where T : IMessage<T>
    {
        Span<byte> prefix = stackalloc byte[sizeof(int)];
        channel.ReceiveExactly(prefix);
        uint length = BinaryPrimitives.ReadUInt32LittleEndian(prefix);
        byte[] bytes = length <= MaxMessage ? new byte[length] : throw new IOException($"a message of {length} bytes is not valid in a store stream");
        channel.ReceiveExactly(bytes);
        return parser.ParseFrom(bytes);
    }
}
