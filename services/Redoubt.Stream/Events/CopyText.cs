using System.Buffers.Text;
using Redoubt.Streaming.Events.Values;

namespace Redoubt.Streaming.Events;

/// <summary>Parses what <see cref="TableShape.CopyCommand"/> returns. Malformed bytes are an <see cref="InvalidDataException"/>.</summary>
internal static class CopyText
{
    /// <summary>Takes the leading ctid off a line that has no line feed.</summary>
    /// <returns>The block in the upper bits, and the item in the lowest 16.</returns>
    public static long TakeRowId(ref ReadOnlySpan<byte> line)
    {
        if (line is [(byte)'(', .. var rest]
            && Utf8Parser.TryParse(rest, out uint block, out int used) && rest[used..] is [(byte)',', .. var tail]
            && Utf8Parser.TryParse(tail, out ushort item, out used) && tail[used..] is [(byte)')', .. var values])
        {
            line = values;
            return ((long)block << 16) | item;
        }

        throw Malformed("it does not begin with a ctid");
    }

    /// <summary>Finds the values in the rest of a line, where a tab precedes each.</summary>
    /// <returns>The bytes that <paramref name="fields"/> refer to: the line, or its unescaped copy in <paramref name="scratch"/>.</returns>
    public static ReadOnlySpan<byte> Split(ReadOnlySpan<byte> line, Span<Field> fields, ByteBuffer scratch)
    {
        bool hasEscapes = false;
        int at = 0;
        foreach (ref var field in fields)
        {
            if (at == line.Length || line[at++] != '\t')
            {
                throw Malformed($"it has fewer than {fields.Length} values");
            }

            var rest = line[at..];
            int length = rest.IndexOfAny((byte)'\t', (byte)'\\');
            bool isEscaped = length >= 0 && rest[length] == '\\';
            if (isEscaped)
            {
                length = rest.IndexOf((byte)'\t');
            }

            length = length < 0 ? rest.Length : length;
            bool isNull = isEscaped && length == 2 && rest.StartsWith(@"\N"u8);
            hasEscapes |= isEscaped && !isNull;
            field = isNull ? Field.Null : new Field(at, length);
            at += length;
        }

        if (at != line.Length)
        {
            throw Malformed($"it has more than {fields.Length} values");
        }

        return hasEscapes ? Unescape(line, fields, scratch) : line;
    }

    private static ReadOnlySpan<byte> Unescape(ReadOnlySpan<byte> line, Span<Field> fields, ByteBuffer scratch)
    {
        scratch.Clear();
        for (int i = 0; i < fields.Length; i++)
        {
            var field = fields[i];
            if (field.IsNull)
            {
                continue;
            }

            int start = scratch.Length;
            var rest = line.Slice(field.Offset, field.Length);
            for (int next; (next = rest.IndexOf((byte)'\\')) >= 0; rest = rest[(next + 2)..])
            {
                // COPY TO writes no other escapes, though COPY FROM reads more.
                int escape = next + 1 < rest.Length ? @"\ntrbfv"u8.IndexOf(rest[next + 1]) : -1;
                scratch.Write(rest[..next]);
                if (escape < 0)
                {
                    throw Malformed("it has an unknown escape");
                }

                scratch.Write("\\\n\t\r\b\f\v"u8[escape]);
            }

            scratch.Write(rest);
            fields[i] = new Field(start, scratch.Length - start);
        }

        return scratch.Written;
    }

    private static InvalidDataException Malformed(string why) => new($"A row of COPY is malformed: {why}.");
}
