using System.Globalization;
using System.Text;

namespace Redoubt.History.Rows;

/// <summary>
/// Names and values for scripts. The results have no line break and no other ASCII control character, so they may also stand in a
/// <c>--</c> comment, and they mean the same whatever <c>standard_conforming_strings</c> is.
/// </summary>
internal static class SqlText
{
    /// <summary>A quoted identifier.</summary>
    public static string Name(string name) =>
        name.Any(IsControl) ? $"U&\"{Escape(name, '"', "\\00")}\"" : Migration.Servers.Sql.Identifier(name);

    /// <summary>A qualified name.</summary>
    public static string Name(string schema, string name) => $"{Name(schema)}.{Name(name)}";

    /// <summary>A constant of unknown type, or <c>NULL</c>.</summary>
    public static string Literal(string? text) =>
        text is null ? "NULL"
        : text.Any(c => c == '\\' || IsControl(c)) ? $"E'{Escape(text, '\'', "\\x")}'"
        : Migration.Servers.Sql.Literal(text);

    /// <summary>A line of a script that does nothing.</summary>
    public static string Comment(string text) => "-- " + string.Concat(text.Select(c => char.IsControl(c) ? ' ' : c));

    /// <summary>An expression for the text that a <see cref="Row"/> has for a value, or NULL. It compares bytewise.</summary>
    /// <remarks><c>IS NULL</c> would also hold for a composite of NULLs, and a cast to text is not always the type's output.</remarks>
    public static string TextOf(string expression) =>
        $"(CASE WHEN pg_catalog.num_nulls({expression}) = 0 THEN pg_catalog.format('%s', {expression}) END COLLATE pg_catalog.\"C\")";

    /// <summary>An aggregate over the texts of a value, which does not depend on the order of the rows. NULL does not count.</summary>
    public static string Checksum(string expression) => $"coalesce(sum(hashtextextended(({expression})::text COLLATE \"C\", 0)), 0)";

    private static bool IsControl(char c) => c is < ' ' or '\x7f';

    private static string Escape(string text, char quote, string prefix)
    {
        var escaped = new StringBuilder(text.Length + 16);
        foreach (char c in text)
        {
            _ = IsControl(c) ? escaped.Append(prefix).Append(((int)c).ToString("X2", CultureInfo.InvariantCulture))
                : escaped.Append(c, c == quote || c == '\\' ? 2 : 1);
        }

        return escaped.ToString();
    }
}
