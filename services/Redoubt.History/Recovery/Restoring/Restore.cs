using Npgsql;
using Redoubt.History.Changes;
using Redoubt.History.Rows;
using Redoubt.Postgres.Queries;

namespace Redoubt.History.Recovery.Restoring;

/// <summary>
/// Carries out a plan in one transaction. The past state is changed until its dump fits the live database, so no definition is ever
/// edited as text. Then come the tables, the rows, the indexes, and last what locks other tables.
/// </summary>
internal sealed class Restore(Sessions sessions, RecoveryPlan plan, RecoveryReport report, CancellationToken cancellation)
{
    /// <summary>Marks the check $2 of the tables $1 as NOT VALID, if the table $3.$4 is one of them.</summary>
    private const string Invalidate = """
        UPDATE pg_constraint SET convalidated = false
        WHERE conrelid = ANY ($1::oid[]) AND conname = $2::name AND contype = 'c' AND convalidated
          AND to_regclass(format('%I.%I', $3, $4)) = ANY ($1::oid[])
        RETURNING conname::text
        """;

    /// <summary>A dump attaches only the indexes of the partitions that it knows.</summary>
    private const string IncompleteIndexes = """
        SELECT format('Index %s is invalid until every partition has one that is attached to it.', oid::regclass)
        FROM pg_index JOIN pg_class c ON oid = indexrelid WHERE relkind = 'I' AND NOT indisvalid AND age(c.xmin) <= 0
        """;

    private readonly NpgsqlConnection _live = sessions.Live;

    /// <summary>Runs the recovery, and leaves the live transaction open for the caller to commit.</summary>
    /// <param name="named">The XID that <c>--before</c> names, if any.</param>
    public async Task RunAsync(IRecoveryHost host, ulong? named)
    {
        await CopyRights.CloseTablesAsync(sessions, plan, report, cancellation);
        if (!plan.IsCopy && !plan.IsDatabase)
        {
            await LaterDdl.RefuseConvertedNeighboursAsync(sessions, plan, cancellation);
            await LaterDdl.RefuseHandoversAsync(sessions, plan, host, cancellation);
            await LaterDdl.RefuseNewerTriggersOfParentsAsync(sessions, plan, cancellation);
            await ColumnReaders.RefuseNewAsync(sessions, plan, cancellation);
        }

        await Extensions.CheckAsync(sessions, plan, report, cancellation);
        await Renames.FollowLabelsAsync(sessions, cancellation);
        await Sequences.CatchUpAsync(sessions, plan, host, report, cancellation);
        var unlinked = await LargeObjects.FindAsync(sessions, plan, cancellation);
        var links = plan.IsDatabase ? [] : await PreparePastAsync();
        while (!await AttemptAsync(await Definition.ReadAsync(sessions, plan, report, cancellation), links, named))
        {
            await _live.ExecuteAsync("ROLLBACK", cancellation);
        }

        await LargeObjects.CopyAsync(sessions, unlinked, report, cancellation);
        if (plan.Replaced.Count > plan.Unchanged.Count)
        {
            await _live.ExecuteAsync($"SELECT {Mark.Call([Mark.From(host.SourceLsn)])}", cancellation);

            // Under the lock, and after a flush for asynchronous commits, the saved state has every row that is being deleted.
            await _live.ExecuteAsync("SELECT pg_logical_emit_message(false, 'redoubt.recover', '', true)", cancellation);
            report.WayBack = await host.KeepPresentAsync(cancellation)
                + (plan.Columns.Count == 0 ? "" : " First drop the columns that were added again.");
        }
    }

    /// <returns>The partitions that are to be attached.</returns>
    private async Task<List<(string, string)>> PreparePastAsync()
    {
        var created = plan.AllCreated;
        if (!plan.IsCopy)
        {
            await Ties.CutSurvivingSequencesAsync(sessions, created, cancellation);
        }

        foreach (var (family, schema, name) in plan.Created)
        {
            await NewNames.GiveAsync(sessions, family, schema, name, report, cancellation);
        }

        var links = await Ties.CutParentsAsync(sessions, created, plan.IsCopy, report, cancellation);
        if (plan.IsCopy)
        {
            await Ties.CutSharedSequencesAsync(sessions, plan, report, cancellation);
        }

        return links;
    }

    /// <returns>False if the plan or the past state has been changed for another attempt.</returns>
    private async Task<bool> AttemptAsync(Definition definition, List<(string, string)> links, ulong? named)
    {
        var rewind = report.Mark();
        try
        {
            await WriteAsync(definition, links, named);
            return true;
        }
        catch (PlanChangedException)
        {
            rewind();
            return false;
        }
        catch (PostgresException e) when (
            e is { SqlState: PostgresErrorCodes.CheckViolation, SchemaName: { } schema, TableName: { } table, ConstraintName: { } check })
        {
            // The check depends on the time, on other tables or on a changed function. A dump adds a NOT VALID check after the rows.
            foreach (var (family, _, _) in plan.Created)
            {
                if (await sessions.Past.TextsAsync(Invalidate, cancellation, family.Oids, check, schema, table) is not [])
                {
                    rewind();
                    report.Notes.Add(
                        $"Check constraint {SqlText.Name(check)} of {family.Root.Display} is NOT VALID, because recovered rows no longer "
                        + "pass it; fix them, and run ALTER TABLE ... VALIDATE CONSTRAINT.");
                    return false;
                }
            }

            throw;
        }
    }

    private async Task WriteAsync(Definition definition, List<(string, string)> links, ulong? named)
    {
        var entries = new EntryCreation(sessions, plan, definition, report, cancellation);
        var creation = new TableCreation(sessions, plan, report, cancellation);
        var replacement = new TableReplacement(sessions, plan, report, cancellation);
        await _live.ExecuteAsync("BEGIN", cancellation);

        // Replaced tables are emptied first, because a dropped NOT NULL column can be added again only to an empty table.
        await replacement.EmptyAsync(named);
        await SchemaCreation.RunAsync(sessions, plan, definition, report, cancellation);
        await entries.BeforeRowsAsync();
        foreach (var extension in entries.Kept.Where(entry => entry.Kind == "EXTENSION"))
        {
            await Extensions.FillAsync(sessions, plan, extension, report, cancellation);
        }

        await replacement.RefillAsync();
        await creation.LoadAsync();
        await entries.AfterRowsAsync();

        // The checks of foreign keys need statistics of the new rows to get good plans.
        List<RowLoad> loads = [.. replacement.Loads, .. creation.Loads];
        await _live.TryAsync(loads.Where(load => load.Target.Kind != 'f').Select(load => $"ANALYZE {load.Target.Sql}"), cancellation);
        await entries.LinkAsync();
        await creation.AttachAsync(links);
        await replacement.CheckAsync();
        await entries.FinishAsync();
        foreach (var load in loads)
        {
            await Sequences.AdvanceAsync(sessions, load, report, cancellation);
        }

        await Sequences.AdvanceNamesakesAsync(sessions, [.. plan.Sequences, .. OidsOf("SEQUENCE")], report, cancellation);

        // This comes after the grants, because a refresh runs as the view's owner, who needs them.
        await MaterializedViews.RefreshAsync(sessions, OidsOf("MATERIALIZED VIEW"), report, cancellation);
        report.Notes.AddRange(await _live.TextsAsync(IncompleteIndexes, cancellation));

        List<uint> OidsOf(string kind) => [.. entries.Kept.Where(entry => entry.Kind == kind).Select(entry => entry.Id.Oid)];
    }
}
