using Npgsql;

namespace Redoubt.Local.Verify;

/// <summary>A column of a BRIN index, with the SQL that tells whether a summary covers a value <c>v</c>.</summary>
/// <param name="Number">The column's position in the index, from 1.</param>
/// <param name="Expression">Gives the indexed value of a row of the table.</param>
/// <param name="Predicate">Selects the rows that are indexed.</param>
/// <param name="Summarizer">The name of the operator class's first support function, which stands for the form of its summaries.</param>
/// <param name="Type">The SQL type of the values in a summary.</param>
/// <param name="Collate">A <c>COLLATE</c> clause, or empty.</param>
/// <param name="IsBuiltIn">False if evaluating any of this could run a user's function, which must not get a superuser's rights.</param>
internal sealed record BrinColumn(
    int Number, string Expression, string Predicate, string Summarizer, string Type, string Collate, bool IsBuiltIn)
{
    private const string MinMax = "brin_minmax_opcinfo";
    private const string MinMaxMulti = "brin_minmax_multi_opcinfo";
    private const string Inclusion = "brin_inclusion_opcinfo";
    private const uint FirstNormalObjectId = 16384;

    /// <summary>Extra select list items, each after a comma. They parse <c>shown</c>, which is pageinspect's text of a summary.</summary>
    public string Bounds => Summarizer switch
    {
        // "low .. high". A text that holds the separator itself cannot be split: then its first and last occurrence differ.
        MinMax => $"""
            , CASE WHEN strpos(shown, ' .. ') + strpos(reverse(shown), ' .. ') = length(shown) - 2
                THEN string_to_array(shown, ' .. ')::{Type}[] END AS ends
            """,

        // "nranges: 1  nvalues: 2  maxvalues: 32 ranges: {"1 ... 5"} values: {7,9}", in braces.
        MinMaxMulti => $"""
            , ARRAY(SELECT split_part(r, ' ... ', 1)::{Type} FROM unnest({Listed("ranges")}) r) AS lows,
            ARRAY(SELECT split_part(r, ' ... ', 2)::{Type} FROM unnest({Listed("ranges")}) r) AS highs,
            ARRAY(SELECT s::{Type} FROM unnest({Listed("values")}) s) AS singles
            """,

        // "union .. unmergeable .. contains empty".
        Inclusion => $"""
            , split_part(shown, ' .. ', 1)::{Type} AS whole, split_part(shown, ' .. ', 2) = 't' AS unmergeable,
            split_part(shown, ' .. ', 3) = 't' AS has_empty
            """,
        _ => "",
    };

    /// <summary>An SQL condition: the summary covers the non-null value <c>v</c>. It is NULL if the summary's text cannot tell.</summary>
    public string Covers => (Summarizer, Type) switch
    {
        (MinMax, _) => $"v {Collate} BETWEEN ends[1] AND ends[2]",
        (MinMaxMulti, _) => "v = ANY (singles) OR EXISTS (SELECT FROM unnest(lows, highs) r (low, high) WHERE v BETWEEN low AND high)",
        (Inclusion, "inet") => "unmergeable OR whole >>= v",

        // A box with NaN does not even contain itself.
        (Inclusion, "box") => "CASE WHEN whole @> whole AND v @> v THEN whole @> v END",
        (Inclusion, _) => "CASE WHEN isempty(v) THEN has_empty ELSE whole @> v END",
        _ => "NULL::boolean",
    };

    /// <summary>Reads the columns of an index that the session has locked.</summary>
    public static async Task<List<BrinColumn>> ReadAsync(CheckSession session, uint index, string table, CancellationToken cancellation)
    {
        // One row per key column, with this record's fields in order. PostgreSQL records no dependency on built-in functions, operators and
        // types, so any such dependency means user code.
        string sql = $"""
            SELECT k, pg_get_indexdef(i.indexrelid, k, false), coalesce(pg_get_expr(i.indpred, i.indrelid), 'true'), p.amproc::text,
                format_type(o.opcintype, -1), coalesce('COLLATE ' || nullif(i.indcollation[k - 1], 0)::regcollation::text, ''),
                o.oid < {FirstNormalObjectId} AND NOT EXISTS (
                    SELECT FROM pg_depend d WHERE d.classid = 'pg_class'::regclass AND d.objid = i.indexrelid
                    AND d.refclassid IN ('pg_proc'::regclass, 'pg_operator'::regclass, 'pg_type'::regclass))
            FROM pg_index i CROSS JOIN generate_series(1, i.indnkeyatts::int) k JOIN pg_opclass o ON o.oid = i.indclass[k - 1]
                JOIN pg_amproc p ON (p.amprocfamily, p.amproclefttype, p.amprocrighttype) = (o.opcfamily, o.opcintype, o.opcintype)
            WHERE i.indexrelid = {index} AND p.amprocnum = 1 ORDER BY k
            """;
        var columns = new List<BrinColumn>();
        foreach (var column in await session.ListAsync(sql, Read, cancellation))
        {
            bool isRange = column is { Type: "anyrange", IsBuiltIn: true };
            columns.Add(isRange ? await column.WithRangeTypeAsync(session, table, cancellation) : column);
        }

        return columns;
    }

    private static BrinColumn Read(NpgsqlDataReader row) => new(
        row.GetInt32(0), row.GetString(1), row.GetString(2), row.GetString(3), row.GetString(4), row.GetString(5), row.GetBoolean(6));

    private static string Listed(string name) => $"substring(shown FROM ' {name}: ([{{][^}}]*[}}])')::text[]";

    /// <summary>Resolves anyrange to the actual type. A user's range type is not built in: its input can run a domain's checks.</summary>
    private async Task<BrinColumn> WithRangeTypeAsync(CheckSession session, string table, CancellationToken cancellation)
    {
        // COALESCE with an untyped null reduces a domain to its base type.
        string sql = $"""
            SELECT format_type(t, -1), t::oid < {FirstNormalObjectId}
            FROM pg_typeof(coalesce((SELECT {Expression} FROM ONLY {table} LIMIT 0), NULL)) t
            """;
        var rows = await session.ListAsync(sql, row => this with { Type = row.GetString(0), IsBuiltIn = row.GetBoolean(1) }, cancellation);
        return rows.Single();
    }
}
