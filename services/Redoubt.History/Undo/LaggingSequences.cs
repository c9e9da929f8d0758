using Npgsql;
using Redoubt.History.Scripts;
using Redoubt.Postgres.Queries;

namespace Redoubt.History.Undo;

/// <summary>An undo moves no sequence, and a mistake may have set one back. This names those that would repeat a restored value.</summary>
internal static class LaggingSequences
{
    private const string Query = """
        SELECT a.attname::text, seqrelid::regclass::text, quote_literal(seqrelid::regclass::text)
        FROM pg_attribute a, LATERAL (
            SELECT objid FROM pg_depend WHERE classid = 'pg_class'::regclass AND refclassid = classid
              AND (refobjid, refobjsubid) = (attrelid, attnum)
            UNION SELECT refobjid FROM pg_attrdef d JOIN pg_depend ON classid = 'pg_attrdef'::regclass AND objid = d.oid
              WHERE (adrelid, adnum) = (attrelid, attnum) AND refclassid = 'pg_class'::regclass) u (id)
          JOIN pg_sequence ON seqrelid = id
        WHERE attrelid = $1::text::oid AND atttypid IN ('int2'::regtype, 'int4'::regtype, 'int8'::regtype) AND seqincrement > 0
        """;

    public static async Task<List<string>> NotesAsync(NpgsqlConnection session, ChangePlan plan, CancellationToken cancellation)
    {
        List<string> notes = [];
        foreach (var table in plan.Tables.Where(table => table.Inserts > 0))
        {
            foreach (string[] row in await session.TableAsync(Query, cancellation, $"{table.Target.Table.Root}"))
            {
                int position = table.Target.Written.TakeWhile(column => column.Column.Name != row[0]).Count() + 1;
                var beyond = await session.TextsAsync(
                    $"SELECT most::text FROM (SELECT max(wanted[{position}]::int8) FROM {table.Stage}) s (most), {row[1]} q "
                    + "WHERE most > q.last_value OR (most = q.last_value AND NOT q.is_called)",
                    cancellation);
                notes.AddRange(beyond.Select(most =>
                    $"Sequence {row[1]} is behind restored rows of {table.Target.Table.Display}; run SELECT setval({row[2]}, {most})."));
            }
        }

        return notes;
    }
}
