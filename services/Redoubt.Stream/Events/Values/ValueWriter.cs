namespace Redoubt.Streaming.Events.Values;

/// <summary>
/// Converts PostgreSQL's text of a value to JSON. Each conversion is exact or declines. A declined value takes the text form, <c>{"text":
/// "…"}</c>, so no input is an error and none gives a wrong value. Only a decimal that is asked for as a double is rounded.
/// </summary>
internal static class ValueWriter
{
    public static ValueForm Write(ByteBuffer json, ColumnType type, ReadOnlySpan<byte> text)
    {
        int start = json.Length;
        byte extraDimensions = 0;
        if (type.Kind == ValueKind.Array ? ArrayValues.TryWrite(json, type, text, out extraDimensions) : TryWrite(json, type, text))
        {
            return new ValueForm { ExtraDimensions = extraDimensions };
        }

        json.Length = start;
        return WriteTextForm(json, text);
    }

    /// <summary>
    /// Writes the text form. It is an object, because a consumer would decode a string such as "Infinity" as the base64 of a decimal.
    /// </summary>
    public static ValueForm WriteTextForm(ByteBuffer json, ReadOnlySpan<byte> text)
    {
        json.Write("{\"text\":"u8);
        json.WriteString(text);
        json.Write((byte)'}');
        return new ValueForm { IsText = true };
    }

    /// <summary>Writes a value as its type's schema says. After false, the caller takes back what was written.</summary>
    public static bool TryWrite(ByteBuffer json, ColumnType type, ReadOnlySpan<byte> text) => type.Kind switch
    {
        ValueKind.String or ValueKind.Json or ValueKind.Xml or ValueKind.Uuid or ValueKind.Ltree or ValueKind.Enum =>
            WriteString(json, text),
        ValueKind.Int16 or ValueKind.Int32 or ValueKind.Int64 => NumberValues.TryWriteInteger(json, text),
        ValueKind.Float32 or ValueKind.Float64 => NumberValues.TryWriteFloat(json, text),
        ValueKind.Boolean => TryWriteBoolean(json, text, "ft"u8),
        ValueKind.Bit => TryWriteBoolean(json, text, "01"u8),
        ValueKind.Decimal => NumberValues.TryWriteDecimal(json, text, type.Scale),
        ValueKind.VariableDecimal => NumberValues.TryWriteVariableDecimal(json, text),
        ValueKind.Money => NumberValues.TryWriteMoney(json, text),
        ValueKind.DecimalString or ValueKind.DecimalDouble =>
            NumberValues.TryWritePlainDecimal(json, text, asDouble: type.Kind == ValueKind.DecimalDouble),
        ValueKind.MoneyString or ValueKind.MoneyDouble =>
            NumberValues.TryWritePlainMoney(json, text, asDouble: type.Kind == ValueKind.MoneyDouble),
        ValueKind.Date => TimeValues.TryWriteDate(json, text),
        ValueKind.Time => TimeValues.TryWriteTime(json, text, type.IsInMillis),
        ValueKind.Timestamp => TimeValues.TryWriteTimestamp(json, text, type.IsInMillis),
        ValueKind.ZonedTime => TimeValues.TryWriteZonedTime(json, text, type.IsKey),
        ValueKind.ZonedTimestamp => TimeValues.TryWriteZonedTimestamp(json, text, type.Precision),
        ValueKind.Interval => TimeValues.TryWriteInterval(json, text, type.IsKey),
        ValueKind.Bytes => BinaryValues.TryWriteBytes(json, text),
        ValueKind.Bits => text.Length == type.Precision && BinaryValues.TryWriteBits(json, text),
        ValueKind.Point => BinaryValues.TryWritePoint(json, text),
        ValueKind.Hstore => HstoreValues.TryWrite(json, text),
        ValueKind.Array => ArrayValues.TryWrite(json, type, text, out byte extraDimensions) && extraDimensions == 0,
        _ => false,
    };

    private static bool WriteString(ByteBuffer json, ReadOnlySpan<byte> text)
    {
        json.WriteString(text);
        return true;
    }

    private static bool TryWriteBoolean(ByteBuffer json, ReadOnlySpan<byte> text, ReadOnlySpan<byte> falseAndTrue)
    {
        int value = text.Length == 1 ? falseAndTrue.IndexOf(text[0]) : -1;
        json.Write(value == 1 ? "true"u8 : "false"u8);
        return value >= 0;
    }
}
