using System.Buffers;
using System.Buffers.Text;
using System.Text;
using System.Text.Unicode;

namespace Redoubt.Streaming.Events.Values;

/// <summary>Writes JSON strings. They are valid UTF-8 without line breaks, whatever bytes they are given.</summary>
internal static class JsonText
{
    private static readonly SearchValues<byte> PlainAscii =
        SearchValues.Create([.. Enumerable.Range(' ', 0x80 - ' ').Where(c => c is not ('"' or '\\')).Select(c => (byte)c)]);

    private static readonly SearchValues<byte> Escaped =
        SearchValues.Create([.. Enumerable.Range(0, ' ').Select(c => (byte)c), (byte)'"', (byte)'\\']);

    public static string Quote(string text)
    {
        var json = new ByteBuffer();
        json.WriteString(Encoding.UTF8.GetBytes(text));
        return Encoding.UTF8.GetString(json.Written);
    }

    public static void WriteString(this ByteBuffer json, ReadOnlySpan<byte> text)
    {
        json.Write((byte)'"');
        if (text.ContainsAnyExcept(PlainAscii))
        {
            WriteEscaped(json, text);
        }
        else
        {
            json.Write(text);
        }

        json.Write((byte)'"');
    }

    public static void WriteBase64(this ByteBuffer json, ReadOnlySpan<byte> bytes)
    {
        json.Write((byte)'"');
        _ = Base64.EncodeToUtf8(bytes, json.Reserve(Base64.GetMaxEncodedToUtf8Length(bytes.Length)), out _, out int written);
        json.Length += written;
        json.Write((byte)'"');
    }

    private static void WriteEscaped(ByteBuffer json, ReadOnlySpan<byte> text)
    {
        bool isValid = Utf8.IsValid(text);
        for (int next; (next = isValid ? text.IndexOfAny(Escaped) : text.IndexOfAnyExcept(PlainAscii)) >= 0;)
        {
            json.Write(text[..next]);
            text = text[next..];
            if (text[0] >= 0x80)
            {
                int written = LenientUtf8.Take(ref text).EncodeToUtf8(json.Reserve(4));
                json.Length += written;
                continue;
            }

            int shortForm = "\"\\\n\t\r\b\f"u8.IndexOf(text[0]);
            json.Write((byte)'\\');
            json.Write(shortForm >= 0 ? "\"\\ntrbf"u8[shortForm] : (byte)'u');
            if (shortForm < 0)
            {
                json.WriteNumber(text[0], "X4");
            }

            text = text[1..];
        }

        json.Write(text);
    }
}
