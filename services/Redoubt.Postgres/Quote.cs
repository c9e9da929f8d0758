using System.Globalization;
using System.Text;

namespace Redoubt.Postgres;

/// <summary>Quotes identifiers and string constants for SQL (sql-syntax-lexical.html).</summary>
internal static class Quote
{
    public static string Name(string name) => $"\"{name.Replace("\"", "\"\"", StringComparison.Ordinal)}\"";

    /// <summary>A plain string constant. It is safe only in a session with <c>standard_conforming_strings</c> on.</summary>
    public static string Literal(string text) => $"'{text.Replace("'", "''", StringComparison.Ordinal)}'";

    /// <summary>An escape string constant, for any session. A leading space keeps its E apart from the word before it.</summary>
    public static string Escaped(string text) => " E" + Literal(text.Replace(@"\", @"\\", StringComparison.Ordinal));

    /// <summary>A name without an ASCII control character, so that it may also stand in a <c>--</c> comment.</summary>
    public static string PrintableName(string name) => name.Any(IsControl) ? $"U&\"{Escape(name, '"', @"\00")}\"" : Name(name);

    /// <summary>A string constant that is safe in any session, with its ASCII control characters written as <c>\xNN</c>.</summary>
    public static string PrintableLiteral(string text) =>
        text.Any(c => c == '\\' || IsControl(c)) ? $"E'{Escape(text, '\'', @"\x")}'" : Literal(text);

    private static bool IsControl(char c) => c is < ' ' or '\x7f';

    private static string Escape(string text, char quote, string hexPrefix)
    {
        var escaped = new StringBuilder(text.Length + 16);
        foreach (char c in text)
        {
            if (IsControl(c))
            {
                escaped.Append(hexPrefix).Append(((int)c).ToString("X2", CultureInfo.InvariantCulture));
            }
            else
            {
                escaped.Append(c, c == quote || c == '\\' ? 2 : 1);
            }
        }

        return escaped.ToString();
    }
}
