using Npgsql;
using Redoubt.History.Rows;
using Redoubt.History.Scripts;
using Redoubt.History.Servers;
using Redoubt.Postgres.Queries;

namespace Redoubt.History.Undo;

/// <summary>Refuses an undo if a sequence that was set back or replaced would hand out the restored values again.</summary>
internal sealed class LaggingSequences
{
    /// <summary>Beyond every sequence's range, as <see cref="Reached"/> gives it.</summary>
    private const decimal Unknown = 1e19m;

    private const string Query = """
        SELECT a.attname::text, attnum::int4, seqrelid, seqrelid::regclass::text, quote_literal(seqrelid::regclass::text), seqincrement
        FROM pg_attribute a, LATERAL (
            SELECT objid FROM pg_depend WHERE classid = 'pg_class'::regclass AND refclassid = classid
              AND (refobjid, refobjsubid) = (attrelid, attnum)
            UNION SELECT refobjid FROM pg_attrdef d JOIN pg_depend ON classid = 'pg_attrdef'::regclass AND objid = d.oid
              WHERE (adrelid, adnum) = (attrelid, attnum) AND refclassid = 'pg_class'::regclass) u (id)
          JOIN pg_sequence ON seqrelid = id
        WHERE attrelid = $1::text::oid AND NOT seqcycle
        """;

    /// <summary>The furthest of the sequences $1 in the direction $2. Without a logged one, any value may be a sequence's.</summary>
    private const string Reached = """
        SELECT CASE count(*) WHEN 0 THEN 1e19 ELSE coalesce(max(pg_sequence_last_value(oid)::numeric * $2), -1e19) END
        FROM pg_class WHERE oid = ANY ($1::text::oid[]) AND relkind = 'S' AND relpersistence = 'p'
        """;

    /// <summary>By a present sequence's OID: how far its column was numbered in a past state. A higher value was set by hand.</summary>
    private readonly Dictionary<uint, decimal> _reached = [];

    /// <summary>Reads how far the table's sequences were before an interval.</summary>
    public async Task ReadAsync(NpgsqlConnection past, NpgsqlConnection session, TableChanges table, CancellationToken cancellation)
    {
        foreach (var use in table.Inserts == 0 ? [] : await UsesAsync(session, table, cancellation))
        {
            var earlier = (await UsesAsync(past, table, cancellation)).Where(old => old.Number == use.Number).Select(old => old.Oid);
            decimal reached = await past.ScalarAsync<decimal>(Reached, cancellation, TableCatalog.Oids(earlier.Append(use.Oid)), use.Sign);
            _reached[use.Oid] = Math.Max(reached, _reached.GetValueOrDefault(use.Oid, reached));
        }
    }

    /// <exception cref="HistoryException">A sequence is behind rows that it or its predecessor had numbered.</exception>
    public async Task CheckAsync(NpgsqlConnection session, ChangePlan plan, CancellationToken cancellation)
    {
        List<(Use Use, decimal Most)> behind = [];
        foreach (var table in plan.Tables.Where(table => table.Inserts > 0))
        {
            foreach (var use in await UsesAsync(session, table, cancellation))
            {
                var (at, column) = table.Target.Written.Index().FirstOrDefault(each => each.Item.Column.Name == use.Column);
                bool isNumber = column?.BaseType is "smallint" or "integer" or "bigint" or "numeric";
                decimal reached = _reached.GetValueOrDefault(use.Oid, Unknown);
                if (column is null || (!isNumber && reached >= Unknown))
                {
                    continue;
                }

                // A key such as 'INV-' || nextval() has the number among its digits.
                string values = isNumber
                    ? $"CAST(wanted[{at + 1}] AS numeric) v"
                    : $"regexp_matches(wanted[{at + 1}], '[0-9]{{1,19}}', 'g') digits, CAST(digits[1] AS numeric) v";
                behind.AddRange(await session.RowsAsync(
                    $"""
                    SELECT most FROM (
                        SELECT floor(max(v * $2)) FROM {table.Stage}, {values}, pg_sequence
                        WHERE seqrelid = '{use.Oid}' AND v BETWEEN seqmin AND seqmax AND v * $2 <= $1) s (most), {use.Name} q
                    WHERE most > q.last_value::numeric * $2 - CASE WHEN q.is_called THEN 0 ELSE 1 END
                    """,
                    found => (use, found.GetDecimal(0)), cancellation, reached, use.Sign));
            }
        }

        if (behind.Count > 0)
        {
            var calls = behind.GroupBy(each => each.Use.Oid, (_, same) => same.MaxBy(each => each.Most))
                .Select(each => FormattableString.Invariant($"setval({each.Use.Literal}, {each.Most * each.Use.Sign})"));
            throw new HistoryException(
                "Nothing was changed, because a sequence has been set back, and would hand out the restored values again",
                $"first run SELECT {string.Join(", ", calls)};");
        }
    }

    private static Task<List<Use>> UsesAsync(NpgsqlConnection state, TableChanges table, CancellationToken cancellation) => state.RowsAsync(
        Query,
        row => new Use(row.GetString(0), row.GetInt32(1), row.Oid(2), row.GetString(3), row.GetString(4), Math.Sign(row.GetInt64(5))),
        cancellation, $"{table.Target.Table.Root}");

    /// <summary>A sequence that numbers a column. Its values times <c>Sign</c> grow as it is used.</summary>
    private sealed record Use(string Column, int Number, uint Oid, string Name, string Literal, int Sign);
}
