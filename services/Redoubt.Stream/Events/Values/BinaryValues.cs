using System.Buffers;
using System.Buffers.Binary;
using System.Globalization;

namespace Redoubt.Streaming.Events.Values;

/// <summary>Writes bytea, bit strings and points, whose JSON is or contains base64.</summary>
internal static class BinaryValues
{
    public static bool TryWriteBytes(ByteBuffer json, ReadOnlySpan<byte> text)
    {
        using var scratch = Scratch.Borrow();
        var bytes = scratch.Buffer.Reserve(text.Length / 2);
        if (!text.StartsWith(@"\x"u8) || Convert.FromHexString(text[2..], bytes, out _, out int length) != OperationStatus.Done)
        {
            return false;
        }

        json.WriteBase64(bytes[..length]);
        return true;
    }

    /// <summary>The bits as a little-endian number: the last one is the lowest of the first byte.</summary>
    public static bool TryWriteBits(ByteBuffer json, ReadOnlySpan<byte> text)
    {
        using var scratch = Scratch.Borrow();
        int length = (text.Length + 7) / 8;
        var bytes = scratch.Buffer.Reserve(length)[..length];
        bytes.Clear();
        for (int bit = 0; bit < text.Length; bit++)
        {
            bytes[bit / 8] |= (byte)((text[^(bit + 1)] & 1) << (bit % 8));
        }

        json.WriteBase64(bytes);
        return !text.ContainsAnyExcept((byte)'0', (byte)'1');
    }

    /// <summary>Writes <c>(x,y)</c> as an object with the coordinates and with the point in Well-Known Binary (WKB).</summary>
    public static bool TryWritePoint(ByteBuffer json, ReadOnlySpan<byte> text)
    {
        int comma = text.IndexOf((byte)',');
        Span<byte> wkb = stackalloc byte[21];
        ReadOnlySpan<byte> littleEndianPoint = [1, 1, 0, 0, 0];
        littleEndianPoint.CopyTo(wkb);
        if (text is not [(byte)'(', .., (byte)')'] || comma < 0
            || !TryWriteCoordinate(json, "{\"x\":"u8, text[1..comma], wkb[5..])
            || !TryWriteCoordinate(json, ",\"y\":"u8, text[(comma + 1)..^1], wkb[13..]))
        {
            return false;
        }

        json.Write(",\"wkb\":"u8);
        json.WriteBase64(wkb);
        json.Write(",\"srid\":null}"u8);
        return true;
    }

    private static bool TryWriteCoordinate(ByteBuffer json, ReadOnlySpan<byte> lead, ReadOnlySpan<byte> text, Span<byte> wkb)
    {
        json.Write(lead);
        bool isNumber = double.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out double value);
        BinaryPrimitives.WriteDoubleLittleEndian(wkb, value);
        return isNumber && NumberValues.TryWriteFloat(json, text);
    }
}
