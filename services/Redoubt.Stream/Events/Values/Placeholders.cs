namespace Redoubt.Streaming.Events.Values;

/// <summary>Writes the placeholder for an unchanged TOAST value: Debezium's if it has one for the type, else the text form.</summary>
internal static class Placeholders
{
    private static ReadOnlySpan<byte> Text => "__debezium_unavailable_value"u8;

    /// <summary>The name-based UUID, version 3, of <see cref="Text"/> without a namespace.</summary>
    private static ReadOnlySpan<byte> Uuid => "b68a35a7-17ad-35b3-af2a-ae46edb4545a"u8;

    public static ValueForm Write(ByteBuffer json, ColumnType type)
    {
        int start = json.Length;
        if (TryWrite(json, type))
        {
            return default;
        }

        json.Length = start;
        return ValueWriter.WriteTextForm(json, Text);
    }

    private static bool TryWrite(ByteBuffer json, ColumnType type)
    {
        switch (type.Kind)
        {
            case ValueKind.String or ValueKind.Json or ValueKind.Xml or ValueKind.Ltree or ValueKind.Enum
                or ValueKind.DecimalString or ValueKind.MoneyString:
                json.WriteString(Text);
                return true;
            case ValueKind.Uuid:
                json.WriteString(Uuid);
                return true;
            case ValueKind.Bytes:
                json.WriteBase64(Text);
                return true;
            case ValueKind.Hstore:
                return HstoreValues.TryWrite(json, [(byte)'"', .. Text, .. "\"=>\""u8, .. Text, (byte)'"']);
            case ValueKind.Array when type.Element!.Kind is ValueKind.Int32 or ValueKind.Int64 or ValueKind.Date:
                for (int i = 0; i < Text.Length; i++)
                {
                    json.Write(i == 0 ? (byte)'[' : (byte)',');
                    json.WriteNumber(Text[i]);
                }

                json.Write((byte)']');
                return true;
            case ValueKind.Array:
                json.Write((byte)'[');
                bool isWritten = TryWrite(json, type.Element!);
                json.Write((byte)']');
                return isWritten;
            default:
                return false;
        }
    }
}
