using Redoubt.Postgres;

namespace Redoubt.History.Rows;

/// <summary>
/// Quotes names and values for scripts. The results have no line break and no other ASCII control character, so they may also stand in a
/// <c>--</c> comment. They mean the same whatever <c>standard_conforming_strings</c> is.
/// </summary>
internal static class SqlText
{
    /// <summary>NAMEDATALEN - 1 (pg_config_manual.h).</summary>
    public const int MaxNameBytes = 63;

    public static string Name(string name) => Quote.PrintableName(name);

    public static string Name(string schema, string name) => $"{Name(schema)}.{Name(name)}";

    /// <summary>A constant of unknown type, or <c>NULL</c>.</summary>
    public static string Literal(string? text) => text is null ? "NULL" : Quote.PrintableLiteral(text);

    public static string Comment(string text) => "-- " + string.Concat(text.Select(c => char.IsControl(c) ? ' ' : c));

    /// <summary>An expression for the text that a <see cref="Row"/> has for a value, or NULL. It compares bytewise.</summary>
    /// <remarks><c>IS NULL</c> would also hold for a composite of NULLs, and a cast to text is not always the type's output.</remarks>
    public static string TextOf(string expression) =>
        $"(CASE WHEN pg_catalog.num_nulls({expression}) = 0 THEN pg_catalog.format('%s', {expression}) END COLLATE pg_catalog.\"C\")";

    /// <summary>An aggregate over the texts of a value, which does not depend on the order of the rows. NULL does not count.</summary>
    public static string Checksum(string expression) => $"coalesce(sum(hashtextextended(({expression})::text COLLATE \"C\", 0)), 0)";
}
