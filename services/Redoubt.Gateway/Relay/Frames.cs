using System.Buffers.Binary;
using System.Text;

namespace Redoubt.Gateway.Relay;

/// <summary>Whole messages in memory: a type, a 32-bit length that counts itself, and a body.</summary>
internal static class Frames
{
    public static ReadOnlySpan<byte> Terminate => "X\0\0\0\u0004"u8;

    public static ReadOnlySpan<byte> ReadyIdle => "Z\0\0\0\u0005I"u8;

    public static byte[] Message(char type, ReadOnlySpan<byte> body)
    {
        byte[] message = new byte[MessageTracker.HeaderBytes + body.Length];
        message[0] = (byte)type;
        BinaryPrimitives.WriteInt32BigEndian(message.AsSpan(1), sizeof(int) + body.Length);
        body.CopyTo(message.AsSpan(MessageTracker.HeaderBytes));
        return message;
    }

    /// <summary>An ErrorResponse. Characters outside ASCII become question marks, since the client's encoding may be any.</summary>
    public static byte[] Error(string severity, string sqlState, string text, string? detail = null)
    {
        string details = detail is null ? "" : $"D{detail}\0";
        return Message('E', Encoding.ASCII.GetBytes($"S{severity}\0V{severity}\0C{sqlState}\0M{text}\0{details}\0"));
    }

    /// <summary>The size of the first message, its type included; 0 if it is not complete.</summary>
    public static int SizeOfFirst(ReadOnlySpan<byte> bytes)
    {
        long size = bytes.Length < MessageTracker.HeaderBytes ? 0 : 1L + BinaryPrimitives.ReadUInt32BigEndian(bytes[1..]);
        return size >= MessageTracker.HeaderBytes && size <= bytes.Length ? (int)size : 0;
    }

    /// <summary>A field of an ErrorResponse or a NoticeResponse; empty if it has none.</summary>
    public static string Field(ReadOnlySpan<byte> message, char code)
    {
        var fields = message[Math.Min(message.Length, MessageTracker.HeaderBytes)..];
        foreach (var range in fields.Split((byte)0))
        {
            if (fields[range] is [var first, .. var value] && first == code)
            {
                return Encoding.Latin1.GetString(value);
            }
        }

        return "";
    }
}
