using System.Buffers.Binary;

namespace Redoubt.Gateway.Relay;

/// <summary>Reads protocol messages in memory. Each has a type, a 32-bit length that counts itself, and a body.</summary>
internal static class Frames
{
    public static ReadOnlySpan<byte> Terminate => "X\0\0\0\u0004"u8;

    public static ReadOnlySpan<byte> Flush => "H\0\0\0\u0004"u8;

    public static ReadOnlySpan<byte> ReadyIdle => "Z\0\0\0\u0005I"u8;

    /// <summary>Whether a server's message ends a query's rows. Three bytes of its body are enough.</summary>
    public static bool EndsRead(char type, ReadOnlySpan<byte> body) =>
        type == 's' || (type == 'C' && (body.StartsWith("SEL"u8) || body.StartsWith("FET"u8)));

    /// <summary>Whether a request begins with a Query or an unnamed Parse. Either drops the unnamed statement at once.</summary>
    public static bool ReplacesUnnamed(ReadOnlySpan<byte> request) => request is [(byte)'Q', ..] or [(byte)'P', _, _, _, _, 0, ..];

    /// <summary>Takes a string off a message's body; all of it if its zero is missing.</summary>
    public static ReadOnlySpan<byte> TakeString(scoped ref ReadOnlySpan<byte> body)
    {
        var text = body.IndexOf((byte)0) is >= 0 and var end ? body[..end] : body;
        body = body[Math.Min(text.Length + 1, body.Length)..];
        return text;
    }

    /// <summary>The size of the first message, its type included; 0 if it is not complete.</summary>
    public static int SizeOfFirst(ReadOnlySpan<byte> bytes)
    {
        long size = bytes.Length < MessageTracker.HeaderBytes ? 0 : 1L + BinaryPrimitives.ReadUInt32BigEndian(bytes[1..]);
        return size >= MessageTracker.HeaderBytes && size <= bytes.Length ? (int)size : 0;
    }
}
