using Npgsql;
using Redoubt.History.Rows;
using Redoubt.History.Schemas;
using Redoubt.History.Scripts;
using Redoubt.Postgres.Queries;

namespace Redoubt.History.Diff;

/// <summary>
/// Writes the checks with which a script proves that it starts from the expected state, and ends in the promised one. Each expected value
/// is read from the rehearsal copy, at the same step.
/// </summary>
internal sealed class ScriptChecks(DatabaseDiff diff, CancellationToken cancellation)
{
    /// <summary>The SQL condition that all checks have passed. It guards statements that a rollback does not undo.</summary>
    public const string AllPassed = $"NOT EXISTS (TABLE {Pending})";

    private const string Pending = "pg_temp.redoubt_pending";

    private const string Ancestors = """
        WITH RECURSIVE up (t) AS (SELECT unnest($1::text::oid[]) UNION SELECT inhparent FROM pg_inherits JOIN up ON inhrelid = t)
        SELECT t::regclass::text FROM up ORDER BY 1
        """;

    private readonly NpgsqlConnection _copy = diff.Reader.Before;
    private ScriptInputs _inputs = new([], [], []);
    private List<string> _objects = [];

    /// <summary>Sentences that tell the user what must not change before the script is run.</summary>
    public List<string> Notes { get; } = [];

    /// <summary>PL/pgSQL that marks one of the checks of <see cref="Begin"/> as passed.</summary>
    public static string Passed(string check) => $"DELETE FROM {Pending} WHERE failed_check = '{check}'";

    /// <summary>Makes COMMIT fail until all these checks have passed, even in a client that continues after an error.</summary>
    public static string Begin(params string[] checks) => $"""
        SET LOCAL session_replication_role = origin;
        CREATE TEMPORARY TABLE {Pending} (failed_check text CONSTRAINT all_checks_must_pass UNIQUE INITIALLY DEFERRED) ON COMMIT DROP;
        INSERT INTO {Pending} SELECT unnest('{"{" + string.Join(',', checks) + "}"}'::text[]) FROM generate_series(1, 2);
        SET LOCAL session_replication_role = replica;

        """;

    /// <summary>PL/pgSQL that fails unless a query gives the value that it gives in a session now.</summary>
    public static async Task<string> SameAsync(NpgsqlConnection session, string query, string problem, CancellationToken cancellation) =>
        $"IF ({query}) IS DISTINCT FROM {SqlText.Literal(await session.ScalarAsync<string>(query, cancellation, 0))} THEN\n"
        + $"    RAISE USING MESSAGE = {SqlText.Literal($"Nothing was changed, because {problem}.")};\n  END IF";

    /// <summary>Chooses what to check, while the copy is still the earlier state.</summary>
    public async Task PlanAsync()
    {
        bool onlyAdds = true;
        if (diff.Schema.Count > 0 && diff.Dumps is var (earlier, wanted))
        {
            var (before, after) = await diff.Reader.BothAsync(state => Fingerprints.ReadAsync(state, cancellation));
            _objects = before.Touched(after, SchemaScript.Rebuilt(earlier, wanted));
            onlyAdds = before.AreKeptIn(after);
        }

        _inputs = await ScriptInputs.ReadAsync(diff, onlyAdds, cancellation);
        if (_inputs.Sources.Count > 0)
        {
            Notes.Add("The script has values that may have been computed from any table, so it fails if a row of any table differs.");
        }
        else if (_inputs.Altered.Count > 0)
        {
            Notes.Add("The change of these tables may depend on their rows, so the script fails if any of those differs: "
                + $"{string.Join(", ", _inputs.Altered.Select(table => table.Display))}.");
        }

        if (_inputs.Sequences.Count > 0)
        {
            Notes.Add("The script drops or sets these sequences, so it fails if they have moved: "
                + $"{string.Join(", ", _inputs.Sequences.Select(sequence => sequence.Display))}.");
        }
    }

    /// <summary>The block <c>start</c>, for the copy as it is now.</summary>
    public async Task<string> StartAsync()
    {
        List<string> statements = [];
        statements.AddRange((await _copy.TextsAsync(Ancestors, cancellation, Oids(_inputs.Altered)))
            .Select(table => $"LOCK TABLE ONLY {table} IN ACCESS EXCLUSIVE MODE"));

        // LOCK does not take a materialized view.
        statements.AddRange(
            _inputs.Sources.Where(table => table.Kind != 'm').Select(table => $"LOCK TABLE ONLY {table.Sql} IN SHARE MODE"));
        List<Table> frozen = [.. _inputs.Altered, .. _inputs.Sources];
        foreach (var table in frozen)
        {
            statements.Add(await SameAsync(
                _copy, $"SELECT {SqlText.Checksum("ROW(t.*)")}::text FROM ONLY {table.Sql} t",
                $"the rows of table {table.Display} have changed, and the script knows the new values only of the earlier ones; "
                + "run the original statements instead",
                cancellation));
        }

        // A partition or child that was added since would be converted with its parent, so the set of children is checked too.
        foreach (string parent in await _copy.TextsAsync(Ancestors, cancellation, Oids(frozen)))
        {
            statements.Add(await SameAsync(
                _copy, $"SELECT {SqlText.Checksum("inhrelid::regclass")}::text FROM pg_inherits "
                    + $"WHERE inhparent = {SqlText.Literal(parent)}::regclass",
                $"table {parent} has other partitions or children than in the earlier state", cancellation));
        }

        foreach (var sequence in _inputs.Sequences)
        {
            statements.AddRange(await PositionAsync(sequence));
        }

        return await BlockAsync("start", statements, _copy, "is not as it was in the earlier state");
    }

    /// <summary>Returns the block of checks that ends the script. Call it once the copy has the later schema.</summary>
    public Task<string> EndAsync() => BlockAsync("end", [], diff.Reader.After, "has not become as it is in the later state");

    private static string Oids(List<Table> tables) => TableCatalog.Oids(tables.ConvertAll(table => table.Oid));

    /// <summary>A past state has the position in the WAL, which is ahead of a running server's by the reserved values.</summary>
    private async Task<string[]> PositionAsync(Table sequence)
    {
        string options = $"pg_sequence WHERE seqrelid = {SqlText.Literal(sequence.Display)}::regclass";
        string? last = await _copy.ScalarAsync<string>($"SELECT last_value::text FROM {sequence.Sql}", cancellation, 0);
        string reserved = $"(seqcache + {SequenceChange.LoggedAhead} - 1) * is_called::int4";
        return
        [
            // This changes nothing, and blocks nextval() until the commit.
            $"EXECUTE (SELECT format('ALTER SEQUENCE %s INCREMENT BY %s', seqrelid::regclass, seqincrement) FROM {options})",
            await SameAsync(
                _copy,
                $"SELECT concat(is_called, ({last} - last_value::numeric) / seqincrement BETWEEN 0 AND {reserved}) "
                    + $"FROM {sequence.Sql} s, {options}",
                $"sequence {sequence.Display} has moved, and would lose its position; run the original statements instead", cancellation),
        ];
    }

    private async Task<string> BlockAsync(string check, List<string> statements, NpgsqlConnection largeObjects, string problem)
    {
        if (_objects.Count > 0)
        {
            statements.Add($"""
                DECLARE other text := ({(await Fingerprints.ReadAsync(_copy, cancellation)).FirstOther(_objects)});
                  BEGIN
                    IF other IS NOT NULL THEN RAISE 'Nothing was changed, because % {problem}.', other; END IF;
                  END
                """);
        }

        foreach (uint oid in diff.LargeObjects.Select(one => one.Oid))
        {
            statements.Add(await SameAsync(
                largeObjects,
                $"SELECT {SqlText.Checksum("ROW(pageno, data)")}::text FROM pg_largeobject WHERE loid = '{oid}' AND data <> ''",
                $"large object {oid} {problem}", cancellation));
        }

        return $"\n-- The checks at the {check}.\n{ChangeScript.Do([.. statements, Passed(check)])};\n";
    }
}
