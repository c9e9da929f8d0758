using Npgsql;
using Redoubt.History.Rows;
using Redoubt.History.Schemas;
using Redoubt.History.Scripts;
using Redoubt.Migration.Servers;

namespace Redoubt.History.Diff;

/// <summary>
/// The blocks with which a script proves that it starts from the state that it was made for, and ends in the one that it promises.
/// Each expected value is read from the copy in which the script is rehearsed, at the same step.
/// </summary>
internal sealed class ScriptChecks(DatabaseDiff diff, CancellationToken cancellation)
{
    private const string Pending = "pg_temp.redoubt_pending";

    private const string Ancestors = """
        WITH RECURSIVE up (t) AS (SELECT unnest($1::text::oid[]) UNION SELECT inhparent FROM pg_inherits JOIN up ON inhrelid = t)
        SELECT t::regclass::text FROM up ORDER BY 1
        """;

    private readonly NpgsqlConnection _copy = diff.Reader.Before;
    private readonly List<uint> _frozen = [];
    private List<string> _objects = [];

    /// <summary>Sentences about what must not have changed.</summary>
    public List<string> Notes { get; } = [];

    /// <summary>PL/pgSQL that ends a block of <see cref="Begin"/>.</summary>
    public static string Passed(string check) => $"DELETE FROM {Pending} WHERE failed_check = '{check}'";

    /// <summary>Makes COMMIT fail until some blocks have run to their ends, also in a client that goes on after an error.</summary>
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
        if (diff.Schema.Count > 0)
        {
            _objects = (await Fingerprints.ReadAsync(_copy, cancellation))
                .Differences(await Fingerprints.ReadAsync(diff.Reader.After, cancellation));
        }

        List<string> names = [];
        foreach (var pair in diff.Pairs.Where(pair => pair.Before is { Kind: 'r' or 'p' }))
        {
            if (await DependsOnRowsAsync(pair))
            {
                _frozen.Add(pair.Table.Oid);
                names.Add(pair.Before!.Display);
            }
        }

        if (names.Count > 0)
        {
            Notes.Add("The script converts, fills or drops values of these tables, so it fails if any of their rows differs: "
                + $"{string.Join(", ", names)}.");
        }
    }

    /// <summary>The block <c>start</c>, for the copy as it is now.</summary>
    public async Task<string> StartAsync()
    {
        List<string> statements = [];
        foreach (var table in (await TableCatalog.ReadAsync(_copy, _frozen, cancellation)).Values)
        {
            statements.Add($"LOCK TABLE ONLY {table.Sql} IN ACCESS EXCLUSIVE MODE");
            statements.Add(await SameAsync(
                _copy, $"SELECT {SqlText.Checksum("ROW(t.*)")}::text FROM ONLY {table.Sql} t",
                $"the rows of table {table.Display} have changed, and the script knows the new values only of the earlier ones; "
                + "run the original statements instead",
                cancellation));
        }

        // A new partition or child would get its parent's conversion.
        foreach (string parent in await _copy.TextsAsync(Ancestors, cancellation, CatalogRows.Oids(_frozen)))
        {
            statements.Add($"LOCK TABLE ONLY {parent} IN ACCESS EXCLUSIVE MODE");
            statements.Add(await SameAsync(
                _copy, $"SELECT {SqlText.Checksum("inhrelid::regclass")}::text FROM pg_inherits "
                    + $"WHERE inhparent = {SqlText.Literal(parent)}::regclass",
                $"table {parent} has other partitions or children than in the earlier state", cancellation));
        }

        return await BlockAsync("start", statements, _copy, "is not as it was in the earlier state");
    }

    /// <summary>The block <c>end</c>, once the copy has the later schema.</summary>
    public Task<string> EndAsync() => BlockAsync("end", [], diff.Reader.After, "has not become as it is in the later state");

    /// <summary>
    /// The states show what became of the rows that they have, and not the statement that did it. So nothing can be known of another row
    /// when values were converted, filled into a new column, or dropped, perhaps after a copy.
    /// </summary>
    private async Task<bool> DependsOnRowsAsync(TablePair pair)
    {
        if (pair.After is null || diff.Converted.Contains(pair.Table.Oid)
            || pair.Before!.Columns.Any(column => pair.Table.Column(column.Number)?.HoldsAlike(column) != true))
        {
            return true;
        }

        int[] added =
            [.. pair.Columns.Index().Where(c => pair.EarlierColumns[c.Index] is null && c.Item.Generated == 0).Select(c => c.Index)];
        return added.Length > 0 && (pair.Before.IsUnlogged || await diff.RowsAsync(pair, cancellation).AnyAsync(
            row => row.After is { } now && (row.Before is not null || pair.Key.Count == 0)
                && added.Any(i => now.Values[i] != pair.Columns[i].Missing),
            cancellation));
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
