using System.Buffers.Binary;
using K4os.Compression.LZ4;

namespace Redoubt.Protocol;

/// <summary>
/// A compressed frame in a <see cref="LogStream"/> (docs/decisions/0290): magic <c>RDLZ</c>, u32 frame length, LZ4 block.
/// </summary>
internal static class CompressedFrame
{
    private const uint Magic = 0x5A4C4452;
    private const int HeaderLength = 8;

    /// <returns>The bytes written; 0 if they do not fit.</returns>
    public static int Write(ReadOnlySpan<byte> frame, Span<byte> destination)
    {
        BinaryPrimitives.WriteUInt32LittleEndian(destination, Magic);
        BinaryPrimitives.WriteInt32LittleEndian(destination[4..], frame.Length);
        return LZ4Codec.Encode(frame, destination[HeaderLength..]) is > 0 and int length ? HeaderLength + length : 0;
    }

    /// <returns>The uncompressed length; null if the bytes are not a compressed frame.</returns>
    /// <exception cref="LogFrameException">The header's length is impossible for a frame.</exception>
    public static int? PeekLength(ReadOnlySpan<byte> bytes)
    {
        if (bytes.Length < HeaderLength || BinaryPrimitives.ReadUInt32LittleEndian(bytes) != Magic)
        {
            return null;
        }

        int length = BinaryPrimitives.ReadInt32LittleEndian(bytes[4..]);
        return length is >= LogFrame.HeaderLength and <= LogFrame.MaxLength
            ? length
            : throw new LogFrameException("a compressed log frame has an impossible length");
    }

    /// <summary>Fills <paramref name="frame"/>, whose CRC is still to be checked.</summary>
    public static void Read(ReadOnlySpan<byte> bytes, Span<byte> frame)
    {
        if (LZ4Codec.Decode(bytes[HeaderLength..], frame) != frame.Length)
        {
            throw new LogFrameException($"a compressed log frame of {frame.Length} bytes is damaged");
        }
    }
}
