using Npgsql;
using Redoubt.History.Changes;
using Redoubt.History.Rows;
using Redoubt.History.Scripts;
using Redoubt.History.Servers;
using Redoubt.Postgres.Queries;
using Redoubt.Processes;

namespace Redoubt.History.Recovery.Restoring;

/// <summary>
/// Replaces the rows of live tables with their past rows. Rows are deleted and inserted, never truncated, so that older snapshots keep
/// their rows and logical decoding sees every change.
/// </summary>
internal sealed class TableReplacement(Sessions sessions, RecoveryPlan plan, RecoveryReport report, CancellationToken cancellation)
{
    private readonly NpgsqlConnection _live = sessions.Live;
    private readonly List<(RecoveredTable Result, List<(Family From, uint Target)> Pairs)> _tables = [];
    private readonly List<(ForeignKey Key, long Orphans)> _keys = [];
    private readonly List<Table> _written = [];
    private readonly List<string> _resume = [];
    private readonly NewerColumns _newer = new(sessions.Live, cancellation);

    public List<RowLoad> Loads { get; } = [];

    /// <summary>Locks the tables, so that readers go on and writers wait, and deletes their rows.</summary>
    /// <param name="named">The XID that <c>--before</c> names, if any.</param>
    public async Task EmptyAsync(ulong? named)
    {
        if (plan.Replaced.Count == 0)
        {
            return;
        }

        var names = plan.Replaced.Select(table => table.Present).OrderBy(table => table.Oid).Select(table => table.Sql);
        await _live.ApplyAsync($"LOCK TABLE {string.Join(", ", names)} IN EXCLUSIVE MODE", cancellation);
        List<(RecoveredTable Result, List<(Family, uint)> Pairs, List<Table> Written)> tables = [];
        foreach (var (family, present) in plan.Replaced)
        {
            var (then, now) = await ReadAsync(family.Root.Oid, present);
            if (then.Root.Kind != 'p' && await DroppedAsync(then.Members.Skip(1)) is [var child, ..] dropped)
            {
                throw new TablesNeededException($"{child}, a child of {present.Display}, has been dropped", dropped);
            }

            await LaterDdl.RefuseMovedPartitionsAsync(sessions, then, now, cancellation);
            await LaterDdl.RefuseConvertedAsync(sessions, then, now, named, cancellation);

            // Two tables may share an inheritance child, which must be written only once.
            var pairs = Pair(then, now).FindAll(pair => !_written.Exists(table => table.Oid == pair.Target));
            var written = now.Members.Where(table => now.Root.Kind == 'p' || pairs.Exists(pair => pair.Target == table.Oid)).ToList();
            RefuseWithoutRows(written, then);
            await RefuseNewChildrenAsync(now, written);
            foreach (var (from, target) in pairs)
            {
                await _newer.ReadAsync(from.Root, now.Members.First(table => table.Oid == target));
            }

            _written.AddRange(written);
            tables.Add((new RecoveredTable(family.Root.Display, present.Display, 0), pairs, written));
        }

        await SuspendAsync([.. _written.Select(table => table.Oid)]);
        foreach (var (result, pairs, written) in tables)
        {
            _tables.Add((result with { ReplacedRows = await DeleteAsync(written) }, pairs));
        }
    }

    /// <summary>Loads the rows. Dropped columns have been added meanwhile.</summary>
    public async Task RefillAsync()
    {
        var checks = await UnvalidatedChecks.DropAsync(_live, new Family(_written), cancellation);
        var targets = await TableCatalog.ReadAsync(_live, _written.Select(table => table.Oid), cancellation);
        foreach (var (result, pairs) in _tables)
        {
            long rows = 0;
            foreach (var (from, oid) in pairs)
            {
                var load = await RowLoad.PlanAsync(sessions, from.Root, targets[oid], cancellation) with { From = from.Members };
                var newer = load.Target.Columns.Where(column => column.Generated == 0 && load.Columns.All(pair => pair.Now != column));
                report.Notes.AddRange(newer.Select(
                    column => $"Column {column.Sql} of {load.Target.Display} is newer, and now has its default in every row."));
                rows += await LoadAsync(load);
                Loads.Add(load);
            }

            report.Tables.Add(result with { Rows = rows });
        }

        await _newer.CheckAsync();
        await _live.ApplyAsync([.. _resume, .. checks], cancellation);
    }

    /// <summary>Checks the foreign keys and deferrable constraints, which the load has skipped.</summary>
    public async Task CheckAsync()
    {
        uint[] oids = [.. _written.Select(table => table.Oid)];
        foreach (var (key, before) in _keys)
        {
            // Only new violations count. Past rows may have violated a key that is NOT VALID, so that case gets only a note.
            long orphans = await CountAsync(key.CountOrphans);
            string rows = $"{Plural.Of(orphans, "row")} of {key.Child.Table.Display}";
            if (orphans > before && !key.IsValidated && key.Children.Count > 0)
            {
                report.Notes.Add($"Foreign key {key.Name}, which is NOT VALID, is violated by {rows}.");
            }
            else if (orphans > before)
            {
                string problem = $"{rows} would violate foreign key {key.Name}";
                string advice = key.Children.Count > 0 ? "drop that key" : "delete those rows";
                throw await new NeededTables(sessions, oids, cancellation).FindAsync(_keys) is [_, ..] needed
                    ? new TablesNeededException(problem, needed)
                    : HistoryException.WithRemedies($"Nothing was replaced, because {problem}", $"{advice} first.");
            }
        }

        await CheckDeferrableAsync(oids);
    }

    private static void RefuseWithoutRows(List<Table> written, Family then)
    {
        if (written.Concat(then.Members).FirstOrDefault(table => table.Kind == 'f') is { } foreign)
        {
            throw new HistoryException(
                $"The rows of foreign table {foreign.Display} are on another server", "recover each other partition by itself.");
        }

        if (written.Find(table => table is { IsUnlogged: true, Kind: 'r' }) is { } unlogged)
        {
            throw HistoryException.WithRemedies(
                $"Table {unlogged.Display} is now unlogged, so no snapshot could keep its present rows", "run ALTER TABLE ... SET LOGGED.");
        }
    }

    /// <summary>Reads both families under the lock, without the partitions and children that are being created.</summary>
    private async Task<(Family Then, Family Now)> ReadAsync(uint source, Relation present)
    {
        if (await Relation.FindAsync(_live, present.Schema, present.Name, cancellation) != present)
        {
            throw new HistoryException($"Table {present.Display} has just been exchanged for another one", "run the command again.");
        }

        var then = await Family.ReadAsync(sessions.Past, source, cancellation);
        var now = await Family.ReadAsync(_live, present.Oid, cancellation);
        await ExtensionStorage.RefuseElsewhereAsync(_live, now.Members.Select(table => table.Oid), cancellation);
        if (plan.Unchanged.Contains(source) && !await RowLoad.IsUnchangedAsync(sessions, then, now, cancellation))
        {
            throw new HistoryException($"Table {present.Display}, which lost a column, has just been changed", "run the command again.");
        }

        var created = plan.AllCreated;
        return (created.Has(source) ? then : new Family([.. then.Members.Where(table => !created.Has(table.Oid))]), now);
    }

    /// <summary>A partitioned table takes all rows itself, whatever partitions it has now. Inheritance children are paired.</summary>
    private List<(Family From, uint Target)> Pair(Family then, Family now)
    {
        if (then.Root.Kind != 'p' && now.Root.Kind == 'p' && then.Members.Count > 1)
        {
            throw HistoryException.WithRemedies($"Table {now.Root.Display} had inheritance children and is now partitioned.");
        }

        if (then.Root.Kind == 'p' || now.Root.Kind == 'p')
        {
            return [(then, now.Root.Oid)];
        }

        return [.. then.Members.Select(table => (new Family([table]), table == then.Root ? now.Root.Oid : ChildFor(table).Oid))];

        Table ChildFor(Table table) => now.Members.Skip(1).OrderBy(other => other.Oid != table.Oid)
            .FirstOrDefault(other => other.Oid == table.Oid || other.Sql == table.Sql)
            ?? throw HistoryException.WithRemedies($"Table {table.Display} is no longer a child of {now.Root.Display}", "attach it.");
    }

    /// <summary>Rows may have been moved into a newer inheritance child, and the parent would then show them twice.</summary>
    private async Task RefuseNewChildrenAsync(Family now, List<Table> written)
    {
        foreach (var child in now.Members.Except(written).Where(table => !_written.Exists(other => other.Oid == table.Oid)))
        {
            if (child.Kind == 'f' || await _live.ScalarAsync<bool>($"SELECT EXISTS (TABLE ONLY {child.Sql})", cancellation, 0))
            {
                throw HistoryException.WithRemedies(
                    $"Table {child.Display} was no child of {now.Root.Display} at that point, and may have some of its old rows",
                    "detach it first, with ALTER TABLE ... NO INHERIT.");
            }
        }
    }

    private async Task SuspendAsync(uint[] tables)
    {
        var sources = plan.AllReplaced.Members.Select(table => table.Oid);
        await Suspension.RefuseNewerAsync(sessions.Past, sources, _live, tables, cancellation);
        await _live.ExecuteAsync($"SELECT {Mark.Call(tables.Select(Mark.Replaced))}; {Receipts.OfRecovery(tables)}", cancellation);
        var suspension = await Suspension.ReadAsync(_live, tables, tables, cancellation);
        report.Notes.AddRange(suspension.Notes);
        _resume.AddRange(suspension.End);
        foreach (var key in await ForeignKey.ReadAsync(_live, tables, cancellation))
        {
            _keys.Add((key, key.IsValidated ? 0 : await CountAsync(key.CountOrphans)));
        }

        await _live.ApplyAsync(["SET LOCAL session_replication_role = replica", .. suspension.Begin], cancellation);
    }

    private async Task<long> DeleteAsync(List<Table> tables)
    {
        long rows = 0;
        foreach (var table in tables.Where(table => table.Kind == 'r'))
        {
            await using var delete = _live.Command($"DELETE FROM ONLY {table.Sql}", 0);
            await using var result = await delete.ExecuteReaderAsync(cancellation);
            await result.CloseAsync();
            rows += (long)result.Rows;
        }

        return rows;
    }

    private async Task<long> LoadAsync(RowLoad load)
    {
        var dropped = await DroppedAsync(load.From.Skip(1));
        try
        {
            return await load.RunAsync(sessions, load.Source.Schema, freeze: false, report, cancellation);
        }
        catch (PostgresException e) when (e is { SqlState: PostgresErrorCodes.CheckViolation, ConstraintName: null } && dropped.Count > 0)
        {
            throw new TablesNeededException($"partition {dropped[0]} has been dropped", dropped);
        }
    }

    private async Task<List<string>> DroppedAsync(IEnumerable<Table> tables)
    {
        List<string> dropped = [];
        foreach (var table in tables)
        {
            if (await new Relation(table.Oid, table.Schema, table.Name, "table", table.Display).SuccessorAsync(_live, cancellation) is null)
            {
                dropped.Add(table.Display);
            }
        }

        return dropped;
    }

    private async Task CheckDeferrableAsync(uint[] tables)
    {
        foreach (var (name, query) in (await TargetTable.ReadAsync(_live, tables, cancellation)).Values.SelectMany(ConstraintChecks.Whole))
        {
            long rows = await CountAsync(query);
            if (rows > 0)
            {
                throw HistoryException.WithRemedies(
                    $"Nothing was replaced, because {Plural.Of(rows, "row")} would violate constraint {name}.");
            }
        }
    }

    private Task<long> CountAsync(string query) => _live.ScalarAsync<long>(query, cancellation, 0);
}
