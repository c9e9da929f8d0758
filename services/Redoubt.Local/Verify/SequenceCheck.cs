using Npgsql;
using Redoubt.Postgres;

namespace Redoubt.Local.Verify;

/// <summary>Finds sequences of serial and identity columns that are about to return a value that the column has.</summary>
/// <remarks>
/// That may mean that the sequence has lost values, but <c>setval</c> or rows with explicit values cause it too. Nothing that is stored
/// tells them apart, so this is a warning.
/// </remarks>
internal static class SequenceCheck
{
    private const string What = "sequences";

    /// <summary><c>SEQ_LOG_VALS</c>, commands/sequence.c: no more values are handed out without WAL, so no more can be lost.</summary>
    private const int UnloggedValues = 32;

    /// <summary>Lists the sequences that columns own, with the fields of <see cref="Owned"/> in order.</summary>
    /// <remarks>A cycling sequence repeats values by design. A foreign partition is not read, since that needs the network.</remarks>
    private const string Sequences =
        """
        SELECT s.seqrelid::regclass::text, CASE t.relkind WHEN 'r' THEN 'ONLY ' ELSE '' END || t.oid::regclass::text,
            quote_ident(a.attname), s.seqincrement, s.seqmin, s.seqmax, 'u' IN (t.relpersistence, c.relpersistence),
            coalesce(nullif(y.typbasetype, 0), y.oid) IN ('int2'::regtype, 'int4'::regtype, 'int8'::regtype, 'numeric'::regtype)
                AND t.relkind IN ('r', 'p') AND NOT (t.relkind = 'p' AND EXISTS (
                    WITH RECURSIVE tree (id) AS (SELECT t.oid UNION SELECT inhrelid FROM pg_inherits JOIN tree ON inhparent = id)
                    SELECT FROM tree JOIN pg_class part ON part.oid = id WHERE part.relkind = 'f'))
        FROM pg_sequence s JOIN pg_class c ON c.oid = s.seqrelid
            JOIN pg_depend d ON (d.classid, d.objid, d.refclassid) = ('pg_class'::regclass, c.oid, 'pg_class'::regclass)
            JOIN pg_class t ON t.oid = d.refobjid JOIN pg_attribute a ON (a.attrelid, a.attnum) = (t.oid, d.refobjsubid)
            JOIN pg_type y ON y.oid = a.atttypid
        WHERE d.deptype IN ('a', 'i') AND NOT s.seqcycle AND c.relpersistence <> 't' ORDER BY c.oid
        """;

    public static async Task RunAsync(CheckSession session, CancellationToken cancellation)
    {
        foreach (var sequence in await session.ListAsync(Sequences, Owned.Read, cancellation))
        {
            if (!sequence.IsComparable)
            {
                session.Report.NotChecked.Add(What, "the column that owns the sequence is not a number in a local table");
            }
            else if (await session.TryAsync(What, sequence.IsUnlogged, () => CheckAsync(session, sequence, cancellation), cancellation)
                is { } error)
            {
                session.Report.NotChecked.Add(What, error.MessageText);
            }
        }
    }

    private static async Task CheckAsync(CheckSession session, Owned sequence, CancellationToken cancellation)
    {
        // One statement, so that the sequence is read after the snapshot is taken: no visible row has a value from a later nextval.
        string sql = FormattableString.Invariant($"""
            SELECT {sequence.Column}::bigint FROM {sequence.Table} WHERE {sequence.Column} = ANY (ARRAY(
                SELECT coming::bigint FROM {sequence.Name} s, generate_series(0, {UnloggedValues}) i,
                    LATERAL (SELECT s.last_value + (i + s.is_called::int)::numeric * {sequence.Increment}) n (coming)
                WHERE coming BETWEEN {sequence.Min} AND {sequence.Max}))
            """);
        var taken = await session.ListAsync(sql, row => row.GetInt64(0), cancellation);
        if (taken.Count == 0)
        {
            return;
        }

        // nextval keeps the sequence from going back if it has moved on by the time this runs.
        string name = Quote.Literal(sequence.Name);
        string farthest = sequence.Increment > 0 ? $"greatest(max({sequence.Column})" : $"least(min({sequence.Column})";
        string range = FormattableString.Invariant($"{sequence.Column} BETWEEN {sequence.Min} AND {sequence.Max}");
        string fix = $"SELECT setval({name}, {farthest}::bigint, nextval({name}))) FROM {sequence.Table} WHERE {range};";
        long first = sequence.Increment > 0 ? taken.Min() : taken.Max();
        session.Report.Warning(
            $"sequence {sequence.Name} in {session.Database} will return {first}, which its column {sequence.Column} already has",
            new VerifyReport.Fix(session.Database, fix));
    }

    /// <summary>A sequence that a column owns. The names are quoted for SQL.</summary>
    private sealed record Owned(
        string Name, string Table, string Column, long Increment, long Min, long Max, bool IsUnlogged, bool IsComparable)
    {
        public static Owned Read(NpgsqlDataReader row) => new(
            row.GetString(0), row.GetString(1), row.GetString(2), row.GetInt64(3), row.GetInt64(4), row.GetInt64(5), row.GetBoolean(6),
            row.GetBoolean(7));
    }
}
