using System.Buffers;
using System.Text;

namespace Redoubt.Streaming.Events.Values;

/// <summary>
/// Reads the text of a SQL_ASCII database, which may be any bytes. A byte that is not valid UTF-8 becomes a substitute: the private-use
/// character U+EF00 plus the byte's value. The replacement character U+FFFD would lose the byte, and would make different keys equal.
/// </summary>
internal static class LenientUtf8
{
    private const int FirstSubstitute = 0xEF00;

    /// <summary>Takes the first character off a text that is not empty.</summary>
    public static Rune Take(ref ReadOnlySpan<byte> text)
    {
        if (Rune.DecodeFromUtf8(text, out var rune, out int length) != OperationStatus.Done)
        {
            (rune, length) = (new Rune(FirstSubstitute + text[0]), 1);
        }

        text = text[length..];
        return rune;
    }

    public static bool HasSubstitute(ReadOnlySpan<char> text) =>
        text.ContainsAnyInRange((char)(FirstSubstitute + 0x80), (char)(FirstSubstitute + byte.MaxValue));

    /// <summary>The bytes, as a big-endian number, of a substitute that a text holds as valid UTF-8; null: there is none.</summary>
    public static uint? FindSubstitute(ReadOnlySpan<byte> text)
    {
        for (int at; (at = text.IndexOf((byte)0xEE)) >= 0; text = text[(at + 1)..])
        {
            if (text[at..] is [_, (0xBE or 0xBF) and var second, (>= 0x80 and <= 0xBF) and var third, ..])
            {
                return 0xEE0000u | (uint)(second << 8) | third;
            }
        }

        return null;
    }

    public static string Decode(ReadOnlySpan<byte> text)
    {
        var decoded = new StringBuilder(text.Length);
        Span<char> units = stackalloc char[2];
        while (!text.IsEmpty)
        {
            decoded.Append(units[..Take(ref text).EncodeToUtf16(units)]);
        }

        return decoded.ToString();
    }
}
