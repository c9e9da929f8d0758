using Npgsql;
using Redoubt.History.Rows;
using Redoubt.History.Schemas;
using Redoubt.History.Servers;
using Redoubt.Migration.Servers;

namespace Redoubt.History.Recovery;

/// <summary>
/// Creates a past table in the live database. The past state is changed until its dump fits the live database, so no definition is ever
/// edited as text. Then come the tables, the rows, the indexes, and last what locks other tables.
/// </summary>
internal sealed class TableCreation(Sessions sessions, RecoveryReport report, CancellationToken cancellation)
{
    private const string Invalidate = """
        UPDATE pg_constraint SET convalidated = false
        WHERE conrelid = ANY ($1::oid[]) AND conname = $2::name AND contype = 'c' AND convalidated RETURNING conname::text
        """;

    private readonly NpgsqlConnection _live = sessions.Live;
    private readonly HashSet<int> _leftOut = [];

    /// <summary>Leaves the live transaction open.</summary>
    /// <param name="family">In the past state.</param>
    /// <param name="schema">Of the new table.</param>
    /// <param name="name">A free one.</param>
    /// <param name="isCopy">It must not affect other tables.</param>
    public async Task RunAsync(Family family, string schema, string name, bool isCopy)
    {
        string oldSchema = family.Root.Schema;
        if (!isCopy)
        {
            await Ties.CutSurvivingSequencesAsync(sessions, family, cancellation);
        }

        await NewNames.GiveAsync(sessions, family, schema, name, report, cancellation);
        string? attach = await Ties.CutParentsAsync(sessions, family, isCopy, report, cancellation);
        if (isCopy)
        {
            await Ties.CutSharedSequencesAsync(sessions, family, report, cancellation);
        }

        while (true)
        {
            var definition = await Definition.ReadAsync(sessions, family, isCopy, report, cancellation);
            var rewind = report.Mark();
            try
            {
                await AttemptAsync(family, definition, oldSchema, attach);
                return;
            }
            catch (PostgresException e)
                when (e is { SqlState: PostgresErrorCodes.CheckViolation, TableName: not null, ConstraintName: { } check })
            {
                // It depends on the time, on other tables, or on a function that has changed. A dump adds a NOT VALID one after the rows.
                if (await sessions.Past.TextsAsync(Invalidate, cancellation, family.Oids, check) is [])
                {
                    throw;
                }

                await _live.ExecuteAsync("ROLLBACK", cancellation);
                rewind();
                _leftOut.Clear();
                report.Notes.Add(
                    $"Check constraint {SqlText.Name(check)} is NOT VALID, because recovered rows no longer pass it; fix them, and run "
                    + "ALTER TABLE ... VALIDATE CONSTRAINT.");
            }
        }
    }

    private async Task AttemptAsync(Family family, Definition definition, string oldSchema, string? attach)
    {
        family = await Family.ReadAsync(sessions.Past, family.Root.Oid, cancellation);
        report.Table = family.Root.Display;
        foreach (var entry in definition.Omitted)
        {
            await LeaveOutAsync(
                entry, entry.Kind == "FK CONSTRAINT" ? "it would block changes of that table" : "it could change other tables");
        }

        await _live.ExecuteAsync("BEGIN", cancellation);
        await CreateSchemasAsync(definition.Schemas);

        // An index is built with a fixed search path, in which a user's function may fail that works when a row is inserted.
        var early = definition.Entries.FindAll(entry =>
            entry.Section == DumpEntry.BeforeRows || (entry.Kind == "INDEX" && definition.Needs(entry, "FUNCTION").Any()));
        await CreateAsync(early);
        await ResetPrivilegesAsync(early);
        var publications = await LoadAsync(family, oldSchema);

        var late = definition.Entries.Except(early).ToLookup(entry =>
            entry.Section == DumpEntry.NoSection ? "" : entry.Kind is "POLICY" or "RULE" or "FK CONSTRAINT" ? entry.Kind : "REQUIRED");
        await CreateAsync(late["REQUIRED"]);
        await ResetPrivilegesAsync(late["REQUIRED"]);
        await _live.TryAsync([$"ANALYZE {string.Join(", ", family.Members.Where(t => t.Kind != 'f').Select(t => t.Sql))}"], cancellation);
        await CreateOptionalAsync(late);
        await CreateAsync(late[""].Where(entry => !entry.AddsTo(_leftOut)));
        await FinishRecreatedAsync(definition.Recreated);
        if (attach is not null && await _live.TryAsync([attach], cancellation) is { } refusal)
        {
            throw new HistoryException(
                $"Partition {report.Table} cannot be attached again ({refusal.MessageText}); recover a copy with --as NAME.", refusal);
        }

        if (attach is not null)
        {
            await Publications.NoteParentsAsync(_live, family.Root, publications, report, cancellation);
        }
    }

    private async Task CreateSchemasAsync(List<CatalogObject> schemas)
    {
        foreach (var schema in schemas)
        {
            await _live.ApplyAsync(
                await sessions.Past.TextsAsync(
                    "SELECT format('CREATE SCHEMA %I AUTHORIZATION %s', nspname, nspowner::regrole) FROM pg_namespace WHERE oid = $1::oid",
                    cancellation, (long)schema.Oid),
                cancellation);
            await Privileges.CopyAsync(sessions, schema, (await schema.FindByNameAsync(sessions, cancellation))!.Value, cancellation);
            report.Recreated.Add((await schema.DescribeAsync(sessions.Past, cancellation))!);
        }
    }

    private async Task CreateAsync(IEnumerable<DumpEntry> entries)
    {
        foreach (var entry in entries)
        {
            try
            {
                await PlaceAsync(entry);
                await _live.ApplyAsync(entry.Creation(), cancellation);
                if (entry.AccessMethod.Length > 0 && entry.Kind == "TABLE")
                {
                    // A partitioned table does not take the session's default.
                    await _live.ApplyResultsAsync(
                        "SELECT format('ALTER TABLE %s SET ACCESS METHOD %I', oid::regclass, $2) FROM pg_class "
                        + "WHERE oid = to_regclass($1) AND relkind = 'p'",
                        cancellation, entry.Drop.TrimEnd('\n', ';')["DROP TABLE ".Length..], entry.AccessMethod);
                }
            }
            catch (PostgresException e) when (!e.IsTransient)
            {
                throw new HistoryException(
                    $"Table {report.Source} cannot be recovered, because {entry.Kind} {entry.Tag} cannot be created ({e.MessageText}); "
                    + "recover or create what it needs first, or read the rows in a branch at that point.",
                    e);
            }
        }
    }

    private async Task PlaceAsync(DumpEntry entry)
    {
        if (entry.Kind is not ("TABLE" or "INDEX" or "CONSTRAINT"))
        {
            return;
        }

        string? tablespace = await _live.ScalarAsync<string>(
            """
            SELECT set_config('default_tablespace', coalesce((SELECT spcname FROM pg_tablespace WHERE spcname = $1), ''), true),
              set_config('default_table_access_method', coalesce(nullif($2, ''), 'heap'), true)
            """,
            cancellation, entry.Tablespace, entry.AccessMethod);
        if (tablespace != entry.Tablespace)
        {
            report.Notes.Add($"Tablespace {SqlText.Name(entry.Tablespace)} no longer exists, so {entry.Tag} is in the default one.");
        }
    }

    private async Task ResetPrivilegesAsync(IEnumerable<DumpEntry> entries)
    {
        if (await _live.ScalarAsync<bool>("SELECT EXISTS (SELECT FROM pg_default_acl)", cancellation))
        {
            foreach (var item in entries.Select(entry => entry.Item())
                .Where(item => item.Catalog is CatalogObject.Relations or CatalogObject.Functions or CatalogObject.Types))
            {
                uint oid = (await item.FindByNameAsync(sessions, cancellation))!.Value;
                await Privileges.ResetAsync(_live, item with { Oid = oid }, cancellation);
            }
        }
    }

    /// <returns>The publications that have the rows.</returns>
    private async Task<List<string>> LoadAsync(Family family, string oldSchema)
    {
        var root = await Relation.FindAsync(_live, family.Root.Schema, family.Root.Name, cancellation);
        var created = await Family.ReadAsync(_live, root!.Oid, cancellation);
        var targets = created.Members.ToDictionary(table => table.Sql);
        var publications = await Publications.BeginLoadAsync(_live, created, report, cancellation);
        var checks = await UnvalidatedChecks.DropAsync(_live, created, cancellation);
        await RowLoad.UseOwnersPathAsync(sessions, created.Root, oldSchema, cancellation);
        foreach (var table in family.Members)
        {
            var load = await RowLoad.PlanAsync(sessions, table, targets[table.Sql], cancellation);
            if (table.HasRows)
            {
                report.Rows += await load.RunAsync(sessions, table, freeze: true, cancellation);
            }

            await Sequences.AdvanceAsync(sessions, load, report, cancellation);
        }

        await _live.ExecuteAsync("RESET search_path", cancellation);
        await _live.ApplyAsync(checks, cancellation);
        return publications;
    }

    /// <summary>These may name other tables that are gone, which must not keep the rows from coming back.</summary>
    private async Task CreateOptionalAsync(ILookup<string, DumpEntry> late)
    {
        // All or none: without one restrictive policy the others would show more rows than they did.
        if (await _live.TryAsync(late["POLICY"].SelectMany(entry => entry.Creation()), cancellation) is { } failure)
        {
            foreach (var entry in late["POLICY"])
            {
                await LeaveOutAsync(entry, $"one of the policies fails ({failure.MessageText}), so row security hides every row");
            }
        }

        foreach (var entry in late["RULE"].Concat(late["FK CONSTRAINT"]))
        {
            if (await _live.TryAsync(entry.Creation(), cancellation) is not { } refusal)
            {
                continue;
            }

            if (refusal.SqlState == PostgresErrorCodes.ForeignKeyViolation
                && await _live.TryAsync([entry.Creation()[0] + " NOT VALID"], cancellation) is null)
            {
                report.Notes.Add(
                    $"Foreign key {SqlText.Name(refusal.ConstraintName ?? entry.Tag)} is NOT VALID, because recovered rows violate it "
                    + $"({refusal.Detail?.TrimEnd('.')}); fix them, and run ALTER TABLE ... VALIDATE CONSTRAINT.");
            }
            else
            {
                await LeaveOutAsync(entry, refusal.MessageText);
            }
        }
    }

    private async Task FinishRecreatedAsync(List<DumpEntry> recreated)
    {
        foreach (var entry in recreated)
        {
            report.Recreated.Add((await entry.Item().DescribeAsync(sessions.Past, cancellation))!);
            if (entry.Kind == "EXTENSION")
            {
                await Privileges.CopyMembersAsync(sessions, entry.Tag, report, cancellation);
            }
            else if (entry.Kind == "SEQUENCE")
            {
                uint oid = (await entry.Item().FindByNameAsync(sessions, cancellation))!.Value;
                await Sequences.AdvanceAsync(sessions, entry.Id.Oid, oid, report, cancellation);
            }
        }
    }

    private async Task LeaveOutAsync(DumpEntry entry, string reason)
    {
        _leftOut.Add(entry.Number);
        report.LeftOut.Add(new Leftover((await entry.Item().DescribeAsync(sessions.Past, cancellation))!, entry.Script(), reason));
    }
}
