using System.Buffers.Binary;

namespace Redoubt.Gateway.Relay;

/// <summary>Whole messages in memory: a type, a 32-bit length that counts itself, and a body.</summary>
internal static class Frames
{
    public static ReadOnlySpan<byte> Terminate => "X\0\0\0\u0004"u8;

    public static ReadOnlySpan<byte> Flush => "H\0\0\0\u0004"u8;

    public static ReadOnlySpan<byte> ReadyIdle => "Z\0\0\0\u0005I"u8;

    /// <summary>The size of the first message, its type included; 0 if it is not complete.</summary>
    public static int SizeOfFirst(ReadOnlySpan<byte> bytes)
    {
        long size = bytes.Length < MessageTracker.HeaderBytes ? 0 : 1L + BinaryPrimitives.ReadUInt32BigEndian(bytes[1..]);
        return size >= MessageTracker.HeaderBytes && size <= bytes.Length ? (int)size : 0;
    }
}
