using Redoubt.Control.History;
using Redoubt.History.Changes;
using Redoubt.History.Rows;
using Redoubt.History.Scripts;
using Redoubt.History.Servers;
using Redoubt.Postgres.Queries;

namespace Redoubt.History.Undo;

/// <summary>Reads the transactions to undo, newest first, and stages the inverse of their row changes. It refuses other changes.</summary>
internal sealed class Inverse(UndoOrder order, Workspace workspace)
{
    private const int ProgressEvery = 10;

    private readonly List<(TableChanges Changes, int Position, string[] Oids)> _lostLargeObjects = [];
    private KeptDdl? _ddl;

    /// <summary>Sentences about what is not undone. They may repeat.</summary>
    public List<string> Notes { get; } = [];

    public LaggingSequences Sequences { get; } = new();

    /// <summary>The database's name at the newest commit.</summary>
    public string? Database { get; private set; }

    public async Task<List<Stage>> StageAsync(CancellationToken cancellation)
    {
        bool provesPairs = order.Request.ChangedColumns;
        var intervals = await Intervals.CoverAsync(
            order.Commits, (after, upTo) => order.Timeline.ChangedAsync(after, upTo, cancellation), oneEach: provesPairs);
        var staging = new Staging(workspace, order.Request.SkipConflicts, keepsEqual: intervals.Count > 1) { ProvesPairs = provesPairs };
        foreach (var (done, interval) in Enumerable.Reverse(intervals).Index())
        {
            if (intervals.Count > ProgressEvery && done % ProgressEvery == 0)
            {
                order.Progress.WriteLine($"Reading part {done + 1} of {intervals.Count}.");
            }

            var (before, after) = await order.Timeline.OpenAsync(interval, cancellation);
            Database ??= after.Name;
            await using var reader = await RowReader.OpenAsync(before, after, cancellation);
            if (await TablesAsync(interval, reader, cancellation) is [_, ..] pairs)
            {
                var filled = await staging.AddAsync(interval, reader, pairs, cancellation);
                if (staging.Obstacle is var (reason, table))
                {
                    throw order.TableRefusal(reason, table.Display);
                }

                var oids = filled.ConvertAll(stage => stage.Oid);
                await RefuseHandoverAsync(reader, filled, cancellation);
                if (await Conversion.OfReferencedKeysAsync(reader.Before, workspace.Session, oids, restored: [], cancellation) is { } key)
                {
                    throw Refusal(key.Reason, filled);
                }

                await Suspension.RefuseNewerAsync(reader.Before, oids, workspace.Session, oids, cancellation);
                foreach (var stage in filled)
                {
                    RefuseMovedValues(stage);
                    await Sequences.ReadAsync(reader.Before, workspace.Session, stage.Changes, cancellation);
                    await FindLostLargeObjectsAsync(reader, stage.Changes, cancellation);
                }
            }
        }

        _ddl?.Check(staging.Stages);
        Notes.AddRange(staging.Notes);
        Notes.AddRange(staging.Stages.Select(stage => (Then: stage.Pair.Before!.Display, Now: stage.Changes.Target.Table.Display))
            .Where(name => name.Then != name.Now)
            .Select(name => $"Table {name.Then} is now called {name.Now}."));
        return staging.Stages;
    }

    /// <summary>Adds to the conflicts the rows that would name a large object which existed then and has been deleted since.</summary>
    public async Task AddConflictsAsync(Conflicts conflicts, CancellationToken cancellation)
    {
        foreach (var (table, position, oids) in _lostLargeObjects)
        {
            string reason = $"the large object in its column {table.Target.Written[position].Column.Name} has been deleted since";
            string value = $"s.wanted[{position + 1}]";
            await conflicts.AddAsync(
                new Check(table, $"{value} = ANY ($1) AND {value} IS DISTINCT FROM s.present[{position + 1}]", reason),
                cancellation, [oids]);
        }
    }

    /// <summary>The tables whose rows may have to be undone.</summary>
    private async Task<List<TablePair>> TablesAsync(Interval interval, RowReader reader, CancellationToken cancellation)
    {
        List<TablePair>? tables = null;
        if (await SchemaChanges.FindAsync(order, interval, reader, cancellation) is var (change, advice, lostLargeObject))
        {
            Keep(change, advice);
            tables = await reader.TablesAsync(cancellation);
            _ddl ??= new KeptDdl(order);
            await _ddl.ReadAsync(reader, tables, cancellation);
            _ddl.Loss ??= lostLargeObject ? "deleted or overwrote a large object" : null;
        }

        // Without DDL, a table can differ only in the blocks that were written.
        tables ??= await (interval.Changed.Files is { } files
            ? reader.TablesAsync([.. files.Where(file => interval.Changed.Of(file) is not [])], cancellation)
            : reader.TablesAsync(cancellation));
        if (await UnloggedTables.NoteAsync(reader.After, cancellation) is { } note)
        {
            Notes.Add(note);
        }

        List<TablePair> written = tables.FindAll(pair => pair.MayDiffer(interval.Changed)), kept = [];
        if (written.Count > 0)
        {
            await workspace.AddAsync(written.Select(pair => pair.Table.Oid), cancellation);
        }

        foreach (var pair in written)
        {
            string name = pair.Table.Display;
            if (pair is not { Before.HasRows: true, After.HasRows: true })
            {
                Keep($"{(pair.After is { HasRows: true } ? "made" : "removed")} {name} with its rows");
            }
            else if (pair.Table.Kind == 'r' && workspace.Tables[pair.Table.Oid] is not null)
            {
                kept.Add(pair);
            }
            else if (await reader.ReadAsync(pair, interval.Changed, cancellation).AnyAsync(cancellation))
            {
                if (pair.Table.Kind != 'm')
                {
                    throw order.Refusal(
                        $"table {name} has been dropped since", order.Recovery(RecoveryScope.Table, [name]),
                        order.Copy(RecoveryScope.Table, name));
                }

                Keep($"refreshed materialized view {name}", order.RowsOnly());
            }
        }

        return kept;
    }

    /// <summary>Notes a change that stays under <c>--rows-only</c>. Without that option, it refuses the undo.</summary>
    private void Keep(string change, params Remedy[] advice) =>
        Notes.Add(order.Request.RowsOnly ? $"This stays: {order.Name} {change}." : throw order.Refusal($"it {change}", advice));

    /// <summary>An update may have saved the dropped column's values in another one. Undoing it alone would lose them.</summary>
    private void RefuseMovedValues(Stage stage)
    {
        if (stage.Pair.Before!.Columns.FirstOrDefault(column => stage.Pair.Table.Column(column.Number) is null) is { } dropped)
        {
            string table = stage.Pair.Before.Display;
            throw order.TableRefusal($"the old rows of table {table} need column {dropped.Name}, which it dropped", table);
        }
    }

    /// <summary>After a handover, the application would never see the undo, or would take the old values for converted ones.</summary>
    private async Task RefuseHandoverAsync(RowReader reader, List<Stage> stages, CancellationToken cancellation)
    {
        // The later state is checked too only if the transactions ran DDL, because otherwise both states have the same names.
        foreach (var past in _ddl is null ? [reader.Before] : new[] { reader.Before, reader.After })
        {
            if (await Handover.FindAsync(past, workspace.Session, stages.Select(stage => stage.Oid), cancellation) is [var first, ..])
            {
                throw Refusal(first.Reason, stages);
            }
        }
    }

    private HistoryException Refusal(string reason, List<Stage> stages) =>
        stages is [var only] ? order.TableRefusal(reason, only.Pair.Before!.Display) : order.Refusal(reason);

    private async Task FindLostLargeObjectsAsync(RowReader reader, TableChanges table, CancellationToken cancellation)
    {
        foreach (var (i, _) in table.Target.Written.Index().Where(column => column.Item.BaseType == "oid"))
        {
            string value = $"s.wanted[{i + 1}]";
            string[] absent = await workspace.Session.ScalarAsync<string[]>(
                $"SELECT array_agg(DISTINCT {value}) FROM {table.Stage} s WHERE {value} IS NOT NULL "
                + $"AND NOT EXISTS (SELECT FROM pg_largeobject_metadata WHERE oid = {value}::oid)",
                cancellation) ?? [];
            var lost = await reader.Before.TextsAsync(
                "SELECT oid::text FROM pg_largeobject_metadata WHERE oid = ANY ($1::text[]::oid[])", cancellation, [absent]);
            _lostLargeObjects.Add((table, i, [.. lost]));
        }
    }
}
