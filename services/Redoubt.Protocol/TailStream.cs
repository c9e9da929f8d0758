using System.Buffers.Binary;

namespace Redoubt.Protocol;

/// <summary>The raw stream by which a replica follows a group's durable log (docs/decisions/0111). It has no epoch: what is durable is so for ever.</summary>
/// <remarks>After the <see cref="StreamHello"/> the replica sends a u64 LSN, and nothing more. Back come the entries that end above it, of a long record all parts, as
/// they become durable. A message is u32 length of the payload, u32 kind, payload; all little-endian.</remarks>
public static class TailStream
{
    /// <summary>"RDTS".</summary>
    public const uint Magic = 0x53544452;

    /// <summary>Bytes before a payload.</summary>
    public const int HeaderLength = 8;

    /// <summary>No frame is added to a message that has so many bytes.</summary>
    public const int FullPayload = 256 << 10;

    /// <summary>Bytes of a payload at most: the last frame may be a largest one.</summary>
    public const int MaxPayload = 2 * LogFrame.MaxLength;

    /// <summary>Kind: one or more <see cref="LogFrame"/>s.</summary>
    public const uint Log = 0;

    /// <summary>Kind of a last message, a sentence in UTF-8: this copy does not keep the log from there on.</summary>
    public const uint Gone = 1;

    /// <summary>Kind of a last message, a sentence in UTF-8: this copy cannot send it now.</summary>
    public const uint Refused = 2;

    /// <summary>Fills in the first <see cref="HeaderLength"/> bytes of a message whose payload stands behind them.</summary>
    public static void WriteHeader(Span<byte> message, uint kind)
    {
        BinaryPrimitives.WriteInt32LittleEndian(message, message.Length - HeaderLength);
        BinaryPrimitives.WriteUInt32LittleEndian(message[4..], kind);
    }

    /// <summary>Takes a message from the front of what was received; false: not all of it is there.</summary>
    /// <exception cref="LogFrameException">It is longer than <see cref="MaxPayload"/>.</exception>
    public static bool TryRead(scoped ref ReadOnlySpan<byte> received, out uint kind, out ReadOnlySpan<byte> payload)
    {
        kind = 0;
        payload = default;
        if (received.Length < HeaderLength)
        {
            return false;
        }

        uint length = BinaryPrimitives.ReadUInt32LittleEndian(received);
        if (length > MaxPayload)
        {
            throw new LogFrameException($"a message of {length} bytes is not valid in a tail stream");
        }

        if (received.Length < HeaderLength + length)
        {
            return false;
        }

        kind = BinaryPrimitives.ReadUInt32LittleEndian(received[4..]);
        payload = received.Slice(HeaderLength, (int)length);
        received = received[(HeaderLength + payload.Length)..];
        return true;
    }
}
