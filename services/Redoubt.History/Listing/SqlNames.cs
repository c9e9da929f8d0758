using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;
using Redoubt.History.Servers;
using Redoubt.Wal;

namespace Redoubt.History.Listing;

/// <summary>Converts names between their stored form and SQL, without a server.</summary>
internal static partial class SqlNames
{
    private const int LongestName = 63;

    /// <summary>A stored name. If it cannot be decoded, bytes beyond ASCII are shown as <c>\xNN</c>, which keeps it distinct.</summary>
    public static string Decode(ReadOnlySpan<byte> name, uint encoding)
    {
        string text = ServerEncoding.Of(encoding).GetString(name);
        return name.SequenceEqual(Encode(text, encoding))
            ? text
            : string.Concat(name.ToArray().Select(b => b < 0x80 ? $"{(char)b}" : $"\\x{b:x2}"));
    }

    public static byte[] Encode(string name, uint encoding) => ServerEncoding.Of(encoding).GetBytes(name);

    /// <summary>Escapes the characters that a terminal would interpret.</summary>
    public static string Printable(string text) => string.Concat(text.Select(
        c => char.IsControl(c) || char.GetUnicodeCategory(c) == UnicodeCategory.Format ? $"\\u{(int)c:x4}" : $"{c}"));

    /// <summary>Reads <c>table</c> or <c>schema.table</c>.</summary>
    public static (string? Schema, string Name) Parse(string text) => Qualified().Match(text).Groups["part"].Captures switch
    {
        [var name] => (null, Unquote(name.Value)),
        [var schema, var name] => (Unquote(schema.Value), Unquote(name.Value)),
        _ => throw new HistoryException(
            $"'{Printable(text)}' is not a table's name", "write it as in SQL, such as orders or sales.\"Orders\"."),
    };

    private static string Unquote(string part)
    {
        string name = part[0] == '"'
            ? part[1..^1].Replace("\"\"", "\"", StringComparison.Ordinal)
            : string.Concat(part.Select(c => char.IsAsciiLetterUpper(c) ? char.ToLowerInvariant(c) : c));
        return Ascii.IsValid(name) && name.Length > LongestName ? name[..LongestName] : name;
    }

    [GeneratedRegex("""^\s*(?<part>"(?:[^"]|"")+"|[^\s".]+)\s*(?:\.\s*(?<part>"(?:[^"]|"")+"|[^\s".]+)\s*)?\z""")]
    private static partial Regex Qualified();
}
