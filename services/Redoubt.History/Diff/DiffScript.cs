using Npgsql;
using Redoubt.History.Changes;
using Redoubt.History.Rows;
using Redoubt.History.Schemas;
using Redoubt.History.Scripts;
using Redoubt.Postgres.Queries;

namespace Redoubt.History.Diff;

/// <summary>
/// Writes the script of <c>diff -o sql</c>, which turns the earlier state into the later one. If more than rows differ, each statement is
/// also run on the earlier state ("the copy"), so the rows are compared with what the schema changes really leave.
/// </summary>
/// <param name="diff">The comparison. Writing the script may modify its earlier state.</param>
/// <param name="script">Receives the script. If an exception is thrown, what was written must be discarded.</param>
internal sealed class DiffScript(DatabaseDiff diff, TextWriter script, CancellationToken cancellation)
{
    private static readonly (string Name, string Value)[] SchemaSettings =
        [("check_function_bodies", "off"), ("default_tablespace", ""), ("default_table_access_method", "heap")];

    private readonly ScriptChecks _checks = new(diff, cancellation);

    /// <summary>What the user must know before running the script.</summary>
    public List<string> Notes { get; } = [];

    private RowReader Reader => diff.Reader;

    public async Task WriteAsync()
    {
        if (diff.Schema is [var change, ..] && (!diff.IsWhole || diff.Dumps is null))
        {
            throw Rehearsal.Refusal(
                change.Subject, diff.IsWhole ? "this build of PostgreSQL lacks pg_dump" : "a script with --table has only rows");
        }

        if (diff.Pairs.Find(pair => pair is { Before.IsUnlogged: true, After: { Kind: 'r', IsUnlogged: false } }) is { } logged)
        {
            throw Rehearsal.Refusal($"table {logged.Table.Display}", "it was unlogged, so its earlier rows are not known");
        }

        await script.WriteAsync(
            SqlText.Comment($"Turns the earlier state of database {diff.States.Name} into the later one. Run it as a superuser.") + "\n");
        await _checks.PlanAsync();
        Notes.AddRange(_checks.Notes);
        await BeginAsync();
        var sequences = diff.Sequences;
        if (diff.Schema.Count > 0 || diff.Pairs.Exists(pair => pair.Before is null || pair.After is null || IsRefreshed(pair)))
        {
            sequences = await RehearseAsync();
        }
        else
        {
            Notes.AddRange(await RowScript.WriteAsync(script, diff, diff.Pairs, cancellation));
        }

        foreach (var one in diff.LargeObjects)
        {
            diff.States.RefuseIfMasked($"large object {one.Oid}");
            await one.WriteAsync(script, Reader, cancellation);
        }

        await script.WriteAsync(await _checks.EndAsync());

        // Sequences come last, because a rollback does not undo setval().
        foreach (var one in sequences.ExceptBy(diff.Returned.Select(one => one.Sequence.Sql), one => one.Sequence.Sql))
        {
            await script.WriteAsync($"{one.Statement};\n");
        }

        await script.WriteAsync("COMMIT;\n");
    }

    private async Task BeginAsync() =>
        await script.WriteAsync(ChangeScript.Begin + ScriptChecks.Begin("start", "rows", "end") + await _checks.StartAsync());

    private bool IsRefreshed(TablePair pair) => pair.Table.Kind == 'm' && (pair.MayDiffer(diff.States.Changed) || Reader.AreUnrelated);

    private async Task<List<SequenceChange>> RehearseAsync()
    {
        await using var session = await diff.States.Before!.OpenAsync(cancellation);
        foreach (var (name, value) in ChangeScript.Settings.Concat(SchemaSettings))
        {
            await session.ExecuteAsync("SELECT set_config($1, $2, false)", cancellation, name, value);
        }

        var copy = new Rehearsal(session, script);
        var schema = diff.Schema.Count > 0 && diff.Dumps is var (earlier, wanted)
            ? new SchemaScript(copy, diff.States.Before, Reader.After, earlier, wanted, cancellation)
            : null;
        if (schema is not null)
        {
            await BeginSchemaAsync(copy, schema);
        }

        try
        {
            var pairs = await PairsAsync(copy);
            await using var transaction = await session.BeginTransactionAsync(cancellation);
            await using var rehearsed = new RehearsedWriter(script, copy, cancellation);
            await session.ExecuteAsync(ScriptChecks.Begin("rows"), cancellation);
            Notes.AddRange(await RowScript.WriteAsync(rehearsed, diff, pairs, cancellation));
            await transaction.CommitAsync(cancellation);
        }
        catch (PostgresException e) when (!e.IsTransient)
        {
            throw Rehearsal.Refusal(e.TableName is null ? "the rows" : $"table {e.SchemaName}.{e.TableName}", e.MessageText);
        }

        await script.WriteAsync("\n");
        if (schema is not null)
        {
            await schema.AfterRowsAsync();
        }

        await RefreshAsync(copy);
        var last = await PairsAsync(copy);
        if (diff.Pairs.Find(pair => pair.After is { } table && !last.Exists(other => other.Table.Sql == table.Sql)) is { } missing)
        {
            throw copy.Refusal($"table {missing.Table.Display}");
        }

        return await SequenceChange.ReadAsync(Reader, last, ChangedBlocks.Any, cancellation);
    }

    private async Task BeginSchemaAsync(Rehearsal copy, SchemaScript schema)
    {
        if (await schema.AddRolesAsync() is [_, ..] roles)
        {
            Notes.Add($"The script needs roles that the earlier state lacks; create them first: {string.Join(", ", roles)}.");
        }

        var labels = await EnumLabels.PlanAsync(copy.Session, Reader.After, cancellation);
        bool commits = await LabelUse.IsPossibleAsync(diff, labels.Added, cancellation);
        await copy.RunAsync(labels.Additions, cancellation);
        if (commits)
        {
            string stay = $"These new enum labels stay even if the rest of the script fails: {string.Join(", ", labels.Added)}.";
            Notes.Add($"The script has two transactions, because a new enum label can be used only after its commit. {stay}");
            string passed = ChangeScript.Do(
                ScriptChecks.Passed("rows"), ScriptChecks.Passed("end"),
                $"IF {ScriptChecks.AllPassed} THEN RAISE WARNING USING MESSAGE = {SqlText.Literal(stay)}; END IF");
            await script.WriteAsync($"{passed};\nCOMMIT;\n\n");
            await BeginAsync();
        }

        await copy.RunAsync(labels.Renames, cancellation);
        await script.WriteAsync(
            string.Concat(SchemaSettings.Select(one => $"SET LOCAL {one.Name} = {SqlText.Literal(one.Value)};\n")) + "\n");
        await schema.BeforeRowsAsync(diff.Pairs.Select(pair => pair.After).OfType<Table>().ToDictionary(table => table.Oid));
    }

    /// <summary>No statement writes a materialized view, so one that is stale in the later state cannot be reached.</summary>
    private async Task RefreshAsync(Rehearsal copy)
    {
        async Task<bool> DiffersAsync(TablePair pair) =>
            pair.Before!.IsPopulated != pair.Table.IsPopulated || await diff.RowsAsync(pair, cancellation).AnyAsync(cancellation);

        var order = diff.Dumps?.After.ConvertAll(entry => entry.Name) ?? [];
        var views = (await PairsAsync(copy)).Where(pair => pair.Table.Kind == 'm');
        foreach (var view in views.OrderBy(pair => (order.IndexOf($"{pair.Table.Schema}.{pair.Table.Name}"), pair.Table.Oid)))
        {
            if (await DiffersAsync(view))
            {
                string subject = $"materialized view {view.Table.Display}";
                string refresh = $"REFRESH MATERIALIZED VIEW {view.Table.Sql}{(view.Table.IsPopulated ? "" : " WITH NO DATA")}";
                await copy.RunAsync([new Step(subject, refresh)], cancellation);
                var refreshed = (await TableCatalog.ReadAsync(Reader.Before, [view.Table.Oid], cancellation))[view.Table.Oid];
                if (await DiffersAsync(new TablePair(refreshed with { File = null }, view.After)))
                {
                    throw Rehearsal.Refusal(subject, "a refresh does not give the rows that it has in the later state");
                }
            }
        }
    }

    /// <summary>Pairs each table of the copy, as it is now, with the later table of the same name.</summary>
    private async Task<List<TablePair>> PairsAsync(Rehearsal copy)
    {
        var present = (await TableCatalog.ReadAsync(Reader.Before, cancellation)).Values.ToDictionary(table => table.Sql);
        List<TablePair> pairs = [];
        foreach (var original in diff.Pairs.Where(pair => pair.After is not null))
        {
            if (present.GetValueOrDefault(original.Table.Sql) is { } table)
            {
                pairs.Add(Pair(table, original) ?? throw copy.Refusal($"table {table.Display}"));
            }
            else if (original.Table.Kind == 'r')
            {
                throw copy.Refusal($"table {original.Table.Display}");
            }
        }

        return pairs;
    }

    /// <summary>
    /// Describes the later table by the copy's OID and column numbers; null if their columns differ. What the copy has created since has
    /// OIDs and files that may equal others of the later state by chance, so only the original pair can tell that tuples are shared.
    /// </summary>
    private static TablePair? Pair(Table copy, TablePair original)
    {
        var later = original.Table.Columns.ToDictionary(column => column.Name);
        if (copy.Kind != original.Table.Kind || !copy.Columns.Select(column => column.Name).ToHashSet().SetEquals(later.Keys)
            || copy.Columns.Any(column => column.Generated != later[column.Name].Generated))
        {
            return null;
        }

        bool shares = original.SharesTuples && copy.File == original.Table.File
            && copy.Columns.All(column => column.Missing == later[column.Name].Missing);
        var numbers = copy.Columns.ToDictionary(column => later[column.Name].Number, column => column.Number);
        int[] key = [.. original.Table.Key.Select(number => numbers[number])];
        return new TablePair(
            shares ? copy : copy with { File = null }, original.Table with { Oid = copy.Oid, Columns = copy.Columns, Key = key });
    }
}
