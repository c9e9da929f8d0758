using Npgsql;
using Redoubt.History.Rows;
using Redoubt.History.Scripts;
using Redoubt.History.Servers;
using Redoubt.Migration.Servers;
using Redoubt.Processes;

namespace Redoubt.History.Recovery;

/// <summary>
/// Gives a live table its past rows. They are deleted and inserted, never truncated: older snapshots keep their rows, and logical
/// decoding sees every change. The definition stays as it is now.
/// </summary>
internal sealed class TableReplacement(Sessions sessions, RecoveryReport report, CancellationToken cancellation)
{
    private readonly NpgsqlConnection _live = sessions.Live;

    /// <summary>Leaves the live transaction open, in which readers go on and writers wait.</summary>
    public async Task RunAsync(Family family, Relation present)
    {
        report.Table = present.Display;
        await _live.ApplyAsync(["BEGIN", $"LOCK TABLE {present.Sql} IN EXCLUSIVE MODE"], cancellation);
        if (await Relation.FindAsync(_live, present.Schema, present.Name, cancellation) != present)
        {
            throw new HistoryException($"Table {present.Display} has just been exchanged for another one; run the command again.");
        }

        var now = await Family.ReadAsync(_live, present.Oid, cancellation);
        var loads = await PlanAsync(family, now);
        var written = now.Root.Kind == 'p' ? now : now with { Members = [.. loads.Select(each => each.Load.Target).Distinct()] };
        if (written.Members.Concat(family.Members).FirstOrDefault(table => table.Kind == 'f') is { } foreign)
        {
            throw new HistoryException(
                $"The rows of foreign table {foreign.Display} are on another server; recover each other partition by itself.");
        }

        if (written.Members.FirstOrDefault(table => table is { IsUnlogged: true, Kind: 'r' }) is { } unlogged)
        {
            throw new HistoryException(
                $"Table {unlogged.Display} is now unlogged, so no snapshot could keep its present rows; run ALTER TABLE ... SET LOGGED, "
                + "or recover a copy with --as NAME.");
        }

        uint[] oids = [.. written.Members.Select(table => table.Oid)];
        var suspension = await Suspension.ReadAsync(_live, oids, oids, cancellation);
        var keys = await ForeignKey.ReadAsync(_live, oids, cancellation);
        List<long> orphans = [];
        foreach (var key in keys)
        {
            orphans.Add(key.IsValidated ? 0 : await CountAsync(key.CountOrphans));
        }

        await _live.ApplyAsync(["SET LOCAL session_replication_role = replica", .. suspension.Begin], cancellation);
        var checks = await UnvalidatedChecks.DropAsync(_live, written, cancellation);
        await RowLoad.UseOwnersPathAsync(sessions, now.Root, family.Root.Schema, cancellation);
        await RefillAsync(written, loads);
        await _live.ApplyAsync(["RESET search_path", .. suspension.End, .. checks], cancellation);

        // The checks need plans for the new rows.
        await _live.TryAsync([$"ANALYZE {string.Join(", ", loads.Select(each => each.Load.Target.Sql).Distinct())}"], cancellation);
        foreach (var (key, before) in keys.Zip(orphans))
        {
            await CheckAsync(key, before);
        }

        await CheckDeferrableAsync(oids);
        foreach (var (load, _) in loads)
        {
            await Sequences.AdvanceAsync(sessions, load, report, cancellation);
        }
    }

    /// <summary>A partitioned table takes all rows itself, whatever partitions it has now. Inheritance children are paired.</summary>
    private async Task<List<(RowLoad Load, IReadOnlyList<Table> From)>> PlanAsync(Family then, Family now)
    {
        List<(RowLoad Load, IReadOnlyList<Table> From)> loads = [];
        if (then.Root.Kind == 'p' || now.Root.Kind == 'p')
        {
            if (then.Root.Kind != 'p' && then.Members.Count > 1)
            {
                throw new HistoryException(
                    $"Table {now.Root.Display} had inheritance children and is now partitioned; recover a copy with --as NAME.");
            }

            loads.Add((await RowLoad.PlanAsync(sessions, then.Root, now.Root, cancellation), then.Members));
        }
        else
        {
            foreach (var table in then.Members)
            {
                var target = table == then.Root ? now.Root
                    : now.Members.Skip(1).OrderBy(other => other.Oid != table.Oid)
                        .FirstOrDefault(other => other.Oid == table.Oid || other.Sql == table.Sql)
                    ?? throw new HistoryException(
                        $"Table {table.Display} is no longer a child of {now.Root.Display}; recover it first, or a copy with --as NAME.");
                loads.Add((await RowLoad.PlanAsync(sessions, table, target, cancellation), [table]));
            }
        }

        foreach (var child in now.Members.Where(table => now.Root.Kind != 'p' && !loads.Exists(each => each.Load.Target == table)))
        {
            report.Notes.Add($"Table {child.Display} was not a child then, and keeps its rows.");
        }

        foreach (var (load, _) in loads)
        {
            report.Notes.AddRange(load.Target.Columns.Where(column => column.Generated == 0 && load.Columns.All(pair => pair.Now != column))
                .Select(column => $"Column {column.Sql} of {load.Target.Display} is newer, and now has its default in every row."));
        }

        return loads;
    }

    private async Task RefillAsync(Family written, List<(RowLoad Load, IReadOnlyList<Table> From)> loads)
    {
        report.ReplacedRows = 0;
        foreach (var table in written.Members.Where(table => table.Kind == 'r'))
        {
            await using var delete = _live.Command($"DELETE FROM ONLY {table.Sql}", 0);
            await using var result = await delete.ExecuteReaderAsync(cancellation);
            await result.CloseAsync();
            report.ReplacedRows += (long)result.Rows;
        }

        foreach (var (load, from) in loads)
        {
            foreach (var table in from.Where(table => table.HasRows))
            {
                report.Rows += await load.RunAsync(sessions, table, freeze: false, cancellation);
            }
        }
    }

    /// <summary>A foreign key that is NOT VALID may have had violations, and the past rows may have their own.</summary>
    private async Task CheckAsync(ForeignKey key, long before)
    {
        long orphans = await CountAsync(key.CountOrphans);
        string problem = $"{Plural.Of(orphans, "row")} of {key.Child.Table.Display}";
        if (orphans > before && !key.IsValidated && key.Children.Count > 0)
        {
            report.Notes.Add($"Foreign key {key.Name}, which is NOT VALID, is violated by {problem}.");
        }
        else if (orphans > before)
        {
            string advice = key.Children.Count > 0 ? $"recover {key.Parent.Table.Display} first" : "delete those rows first";
            throw new HistoryException(
                $"Nothing was replaced, because {problem} would violate foreign key {key.Name}; {advice}, or use --as NAME.");
        }
    }

    private async Task CheckDeferrableAsync(uint[] tables)
    {
        foreach (var (name, query) in (await TargetTable.ReadAsync(_live, tables, cancellation)).Values.SelectMany(ConstraintChecks.Whole))
        {
            if (await CountAsync(query) is > 0 and var rows)
            {
                throw new HistoryException(
                    $"Nothing was replaced, because {Plural.Of(rows, "row")} would violate constraint {name}; use --as NAME.");
            }
        }
    }

    private Task<long> CountAsync(string query) => _live.ScalarAsync<long>(query, cancellation, 0);
}
