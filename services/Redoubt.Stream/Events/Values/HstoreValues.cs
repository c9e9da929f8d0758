namespace Redoubt.Streaming.Events.Values;

/// <summary>Writes <c>"a"=&gt;"1", "b"=&gt;NULL</c> as a string that holds a JSON object.</summary>
internal static class HstoreValues
{
    public static bool TryWrite(ByteBuffer json, ReadOnlySpan<byte> text)
    {
        using var unquoted = Scratch.Borrow();
        using var scratch = Scratch.Borrow();
        var inner = scratch.Buffer;
        var cursor = new TextCursor(text);
        inner.Write((byte)'{');
        while (!cursor.IsAtEnd)
        {
            if (!cursor.TryReadQuoted(unquoted.Buffer, out var key) || !cursor.Skip("=>"u8))
            {
                return false;
            }

            inner.Write(inner.Length == 1 ? default : ","u8);
            inner.WriteString(key);
            inner.Write((byte)':');
            if (cursor.Skip("NULL"u8))
            {
                inner.Write("null"u8);
            }
            else if (cursor.TryReadQuoted(unquoted.Buffer, out var value))
            {
                inner.WriteString(value);
            }
            else
            {
                return false;
            }

            _ = cursor.Skip(", "u8);
        }

        inner.Write((byte)'}');
        json.WriteString(inner.Written);
        return true;
    }
}
