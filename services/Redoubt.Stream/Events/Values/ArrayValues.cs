namespace Redoubt.Streaming.Events.Values;

/// <summary>Writes the output of <c>array_out</c> as nested JSON arrays. One with explicit bounds is declined.</summary>
internal static class ArrayValues
{
    /// <summary><c>MAXDIM</c> in array.h.</summary>
    private const int MostDimensions = 6;

    public static bool TryWrite(ByteBuffer json, ColumnType type, ReadOnlySpan<byte> text, out byte extraDimensions)
    {
        int dimensions = text.IndexOfAnyExcept((byte)'{');
        extraDimensions = (byte)(dimensions - 1);
        if (dimensions is < 1 or > MostDimensions)
        {
            return false;
        }

        using var scratch = Scratch.Borrow();
        var cursor = new TextCursor(text);
        return TryWriteLevel(json, type, ref cursor, dimensions, scratch.Buffer) && cursor.IsAtEnd;
    }

    private static bool TryWriteLevel(ByteBuffer json, ColumnType type, ref TextCursor cursor, int dimensions, ByteBuffer scratch)
    {
        if (!cursor.Skip('{'))
        {
            return false;
        }

        json.Write((byte)'[');
        for (bool isFirst = true; !cursor.Skip('}'); isFirst = false)
        {
            json.Write(isFirst ? default : ","u8);
            bool isWritten = (isFirst || cursor.Skip((char)type.Delimiter)) && (dimensions > 1
                ? TryWriteLevel(json, type, ref cursor, dimensions - 1, scratch)
                : TryWriteElement(json, type, ref cursor, scratch));
            if (!isWritten)
            {
                return false;
            }
        }

        json.Write((byte)']');
        return true;
    }

    private static bool TryWriteElement(ByteBuffer json, ColumnType type, ref TextCursor cursor, ByteBuffer scratch)
    {
        if (cursor.Rest is [(byte)'"', ..])
        {
            return cursor.TryReadQuoted(scratch, out var content) && ValueWriter.TryWrite(json, type.Element!, content);
        }

        int length = cursor.Rest.IndexOfAny(type.Delimiter, (byte)'}');
        if (length <= 0)
        {
            return false;
        }

        var element = cursor.Take(length);
        if (!element.SequenceEqual("NULL"u8))
        {
            return ValueWriter.TryWrite(json, type.Element!, element);
        }

        json.Write("null"u8);
        return true;
    }
}
