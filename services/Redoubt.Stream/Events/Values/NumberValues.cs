using System.Buffers.Binary;
using System.Globalization;
using System.Numerics;
using System.Text;

namespace Redoubt.Streaming.Events.Values;

/// <summary>Writes integers, floats and decimals. A decimal is its unscaled value in minimal big-endian two's complement.</summary>
internal static class NumberValues
{
    private const int DigitsOfInt64 = 18;
    private const int DigitsOfInt128 = 38;
    private const int LongestNumberBytes = 32;

    public static bool TryWriteInteger(ByteBuffer json, ReadOnlySpan<byte> text)
    {
        var cursor = new TextCursor(text);
        json.Write(text);
        return SkipInteger(ref cursor) && cursor.IsAtEnd;
    }

    public static bool TryWriteFloat(ByteBuffer json, ReadOnlySpan<byte> text)
    {
        var cursor = new TextCursor(text);
        if (!SkipInteger(ref cursor))
        {
            json.WriteString(text);
            return text.SequenceEqual("NaN"u8) || text.SequenceEqual("Infinity"u8) || text.SequenceEqual("-Infinity"u8);
        }

        json.Write(text);
        return (!cursor.Skip('.') || !cursor.TakeDigits().IsEmpty)
            && (!cursor.Skip('e') || ((cursor.Skip('+') || cursor.Skip('-')) && !cursor.TakeDigits().IsEmpty))
            && cursor.IsAtEnd;
    }

    public static bool TryWriteDecimal(ByteBuffer json, ReadOnlySpan<byte> text, int scale)
    {
        if (!TrySplit(text, out bool isNegative, out var whole, out var fraction) || fraction.Length != Math.Max(scale, 0))
        {
            return false;
        }

        if (scale < 0)
        {
            int kept = Math.Max(whole.Length + scale, 0);
            if (whole[kept..].ContainsAnyExcept((byte)'0'))
            {
                return false;
            }

            whole = whole[..kept];
        }

        WriteUnscaled(json, isNegative, whole, fraction);
        return true;
    }

    /// <summary>Trailing zeros are dropped, as Debezium does, so values that are equal in PostgreSQL are equal as keys.</summary>
    public static bool TryWriteVariableDecimal(ByteBuffer json, ReadOnlySpan<byte> text)
    {
        if (!TrySplit(text, out bool isNegative, out var whole, out var fraction))
        {
            return false;
        }

        fraction = fraction.TrimEnd((byte)'0');
        json.Write("{\"scale\":"u8);
        json.WriteNumber(fraction.Length);
        json.Write(",\"value\":"u8);
        WriteUnscaled(json, isNegative, whole, fraction);
        json.Write((byte)'}');
        return true;
    }

    /// <summary>Writes a decimal's digits as a string, or the nearest double. One beyond the range of doubles is declined.</summary>
    public static bool TryWritePlainDecimal(ByteBuffer json, ReadOnlySpan<byte> text, bool asDouble)
    {
        if (!TrySplit(text, out _, out var whole, out var fraction))
        {
            var name = DebeziumNameOf(text);
            json.WriteString(asDouble ? text : name);
            return !name.IsEmpty;
        }

        if (!asDouble)
        {
            json.WriteString(text);
            return true;
        }

        double value = double.Parse(text, NumberStyles.Float, CultureInfo.InvariantCulture);
        _ = value.TryFormat(json.Reserve(LongestNumberBytes), out int written, "R", CultureInfo.InvariantCulture);
        json.Length += written;
        return double.IsNormal(value) || !(whole.ContainsAnyExcept((byte)'0') || fraction.ContainsAnyExcept((byte)'0'));
    }

    public static bool TryWriteMoney(ByteBuffer json, ReadOnlySpan<byte> text)
    {
        bool isMoney = TryReadCents(text, out var cents);
        WriteTwosComplement(json, cents);
        return isMoney;
    }

    /// <summary>Writes money as <see cref="TryWritePlainDecimal"/> writes a decimal of scale 2.</summary>
    public static bool TryWritePlainMoney(ByteBuffer json, ReadOnlySpan<byte> text, bool asDouble)
    {
        Span<byte> digits = stackalloc byte[LongestNumberBytes];
        return TryReadCents(text, out var cents)
            && ((decimal)cents / 100).TryFormat(digits, out int length, "F2", CultureInfo.InvariantCulture)
            && TryWritePlainDecimal(json, digits[..length], asDouble);
    }

    /// <summary>Debezium's string for NaN or an infinity of a <c>numeric</c>; empty for other text.</summary>
    private static ReadOnlySpan<byte> DebeziumNameOf(ReadOnlySpan<byte> text) => text switch
    {
        _ when text.SequenceEqual("NaN"u8) => "NAN"u8,
        _ when text.SequenceEqual("Infinity"u8) => "POSITIVE_INFINITY"u8,
        _ when text.SequenceEqual("-Infinity"u8) => "NEGATIVE_INFINITY"u8,
        _ => default,
    };

    /// <summary>Reads the C locale's form, <c>-$1,234.56</c>, whose digits are the stored integer.</summary>
    private static bool TryReadCents(ReadOnlySpan<byte> text, out Int128 value)
    {
        value = 0;
        var cursor = new TextCursor(text);
        bool isNegative = cursor.Skip('-');
        if (!cursor.Skip('$') || !cursor.TryReadNumber(3, out long group))
        {
            return false;
        }

        Int128 whole = group;
        while (cursor.Skip(','))
        {
            if (whole > long.MaxValue || !cursor.TryReadNumber(3, out group))
            {
                return false;
            }

            whole = (whole * 1000) + group;
        }

        if (!cursor.Skip('.') || cursor.Rest.Length != 2 || !cursor.TryReadNumber(2, out long cents) || !cursor.IsAtEnd)
        {
            return false;
        }

        value = (isNegative ? -1 : 1) * ((whole * 100) + cents);
        return true;
    }

    /// <summary>Skips an integer of JSON's grammar, which allows no leading zero.</summary>
    private static bool SkipInteger(ref TextCursor cursor)
    {
        _ = cursor.Skip('-');
        return cursor.TakeDigits() is [_] or [not (byte)'0', ..];
    }

    private static bool TrySplit(
        ReadOnlySpan<byte> text, out bool isNegative, out ReadOnlySpan<byte> whole, out ReadOnlySpan<byte> fraction)
    {
        var cursor = new TextCursor(text);
        isNegative = cursor.Skip('-');
        whole = cursor.TakeDigits();
        fraction = cursor.Skip('.') ? cursor.TakeDigits() : default;
        return !whole.IsEmpty && cursor.IsAtEnd;
    }

    private static void WriteUnscaled(ByteBuffer json, bool isNegative, ReadOnlySpan<byte> whole, ReadOnlySpan<byte> fraction)
    {
        int digits = whole.Length + fraction.Length;
        if (digits <= DigitsOfInt128)
        {
            Int128 value = digits <= DigitsOfInt64 ? Append(Append(0L, whole), fraction) : Append(Append(Int128.Zero, whole), fraction);
            WriteTwosComplement(json, isNegative ? -value : value);
            return;
        }

        var big = BigInteger.Parse(Encoding.ASCII.GetString(whole) + Encoding.ASCII.GetString(fraction), CultureInfo.InvariantCulture);
        json.WriteBase64((isNegative ? -big : big).ToByteArray(isUnsigned: false, isBigEndian: true));
    }

    private static T Append<T>(T value, ReadOnlySpan<byte> digits)
        where T : IBinaryInteger<T>
    {
        foreach (byte digit in digits)
        {
            value = (value * T.CreateTruncating(10)) + T.CreateTruncating(digit - '0');
        }

        return value;
    }

    private static void WriteTwosComplement(ByteBuffer json, Int128 value)
    {
        Span<byte> bytes = stackalloc byte[16];
        BinaryPrimitives.WriteInt128BigEndian(bytes, value);
        int signBits = (int)Int128.LeadingZeroCount(value < 0 ? ~value : value);
        json.WriteBase64(bytes[((signBits - 1) / 8)..]);
    }
}
