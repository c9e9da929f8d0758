using System.Globalization;
using System.Text.RegularExpressions;
using Npgsql;
using Redoubt.History.Rows;
using Redoubt.Postgres.Queries;

namespace Redoubt.History.Recovery;

/// <summary>
/// Describes the "shape" of a column: its type, resolved down to base types. Into another shape, COPY would round a value or put it into
/// another attribute, without an error.
/// </summary>
internal static partial class ColumnShapes
{
    /// <summary>The types nested in each column of the tables $1.</summary>
    public const string Within = """
        WITH RECURSIVE within (name, position, path, type, modifier) AS (
          SELECT attname::text, ARRAY[]::int2[], '' COLLATE "C", atttypid, atttypmod FROM pg_attribute
          WHERE attrelid = ANY ($1::oid[]) AND attnum > 0 AND NOT attisdropped
          UNION ALL
          SELECT name, position || part.number, path || part.step, part.type, part.modifier
          FROM within w JOIN pg_type t ON t.oid = w.type, LATERAL (
            SELECT 0::int2, '', typbasetype, typtypmod WHERE typtype = 'd'
            UNION ALL SELECT 0::int2, 'array of ', typelem, w.modifier WHERE typtype = 'b' AND typlen = -1 AND typelem <> 0
            UNION ALL SELECT 0::int2, 'range of ', rngsubtype, -1 FROM pg_range WHERE t.oid >= 16384 AND t.oid IN (rngtypid, rngmultitypid)
            UNION ALL SELECT attnum, format('%I ', attname), atttypid, atttypmod FROM pg_attribute
              WHERE attrelid = typrelid AND attnum > 0 AND NOT attisdropped) part (number, step, type, modifier))
        """;

    private const string Shapes = $"""
        {Within}
        SELECT name, string_agg(path || CASE WHEN typtype = 'e' THEN 'enum' WHEN t.oid < 16384 THEN format_type(t.oid, modifier)
          ELSE concat(typname, ' ', nullif(modifier, -1)) END, ', ' ORDER BY position)
        FROM within JOIN pg_type t ON t.oid = type
        WHERE typtype = 'e' OR (typtype = 'b' AND NOT (typlen = -1 AND typelem <> 0)) OR (typtype IN ('r', 'm') AND t.oid < 16384)
        GROUP BY 1
        """;

    private static readonly string[] Integers = ["smallint", "integer", "bigint"];

    /// <summary>The shapes by column name. A column of an empty composite type is absent.</summary>
    public static async Task<Dictionary<string, string>> ReadAsync(
        NpgsqlConnection connection, uint table, CancellationToken cancellation) =>
        (await connection.RowsAsync(Shapes, row => (row.GetString(0), row.GetString(1)), cancellation, TableCatalog.Oids([table])))
            .ToDictionary();

    /// <summary>Whether every value of the earlier shape is the same value in the later one.</summary>
    public static bool Fits(string earlier, string later) =>
        earlier == later
        || (Integers.Contains(earlier) && Array.IndexOf(Integers, later) > Array.IndexOf(Integers, earlier))
        || Length(earlier) <= Length(later);

    private static int? Length(string shape) => Text().Match(shape) switch
    {
        { Success: false } => null,
        { Groups: [_, { Success: true } limit] } => int.Parse(limit.Value, CultureInfo.InvariantCulture),
        _ => int.MaxValue,
    };

    [GeneratedRegex(@"^(?:text|character varying(?:\(([0-9]+)\))?)$")]
    private static partial Regex Text();
}
