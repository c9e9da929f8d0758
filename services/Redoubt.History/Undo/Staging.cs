using System.Runtime.CompilerServices;
using Npgsql;
using Redoubt.History.Rows;
using Redoubt.History.Scripts;
using Redoubt.Migration.Servers;

namespace Redoubt.History.Undo;

/// <summary>Streams the inverse of a transaction's rows into temporary tables of the target. It locks no table there.</summary>
/// <param name="order">The transaction.</param>
/// <param name="reader">Of its two states.</param>
/// <param name="target">The session that keeps the temporary tables.</param>
/// <param name="versions">Null unless conflicts are skipped.</param>
internal sealed class Staging(UndoOrder order, RowReader reader, NpgsqlConnection target, RowVersions? versions)
{
    /// <summary>Sentences about values that the undo does not restore.</summary>
    public List<string> Notes { get; } = [];

    /// <summary>Stages the rows of tables that may differ, and returns the tables that have any.</summary>
    /// <exception cref="Servers.HistoryException">Rows cannot be carried over to the present schema.</exception>
    public async Task<List<TableChanges>> RunAsync(IReadOnlyList<TablePair> pairs, CancellationToken cancellation)
    {
        var tables = await TargetTable.ReadAsync(target, [.. pairs.Select(pair => pair.Table.Oid)], cancellation);
        List<(TablePair Pair, TableChanges Changes)> staged = [];
        foreach (var (index, pair) in pairs.Index())
        {
            if (pair.Table.Kind == 'm' || !tables.TryGetValue(pair.Table.Oid, out var now))
            {
                if (await reader.ReadAsync(pair, order.Changed, cancellation).AnyAsync(cancellation))
                {
                    throw pair.Table.Kind == 'm'
                        ? order.Refusal($"it refreshed materialized view {pair.Table.Display}", null)
                        : order.Refusal($"table {pair.Table.Display} has been dropped since", pair.Table.Display);
                }

                continue;
            }

            bool isKeyed = pair.Key.Count > 0 && pair.Table.Key.Order().SequenceEqual(now.Table.Key.Order());
            var changes = new TableChanges(now, index + 1, isKeyed);
            await StageAsync(pair, changes, cancellation);
            staged.AddRange(changes.Count > 0 ? [(pair, changes)] : []);
        }

        await (versions?.LinkAsync(staged, cancellation) ?? Task.CompletedTask);
        return [.. staged.Select(table => table.Changes)];
    }

    /// <summary>Finds the rows that would name a large object which existed then and has been deleted since.</summary>
    public async Task FindLostLargeObjectsAsync(IEnumerable<TableChanges> tables, Conflicts conflicts, CancellationToken cancellation)
    {
        foreach (var table in tables)
        {
            foreach (var (i, column) in table.Target.Written.Index().Where(column => column.Item.BaseType == "oid"))
            {
                string value = $"s.wanted[{i + 1}]", isRestored = $"{value} IS DISTINCT FROM s.present[{i + 1}]";
                string[] absent = await target.ScalarAsync<string[]>(
                    $"SELECT array_agg(DISTINCT {value}) FROM {table.Stage} s WHERE {value} IS NOT NULL AND {isRestored} "
                    + $"AND NOT EXISTS (SELECT FROM pg_largeobject_metadata WHERE oid = {value}::oid)",
                    cancellation) ?? [];
                var lost = await reader.Before.TextsAsync(
                    "SELECT oid::text FROM pg_largeobject_metadata WHERE oid = ANY ($1::text[]::oid[])", cancellation, [absent]);
                string reason = $"the large object in its column {column.Column.Name} has been deleted since";
                await conflicts.AddAsync(new Check(table, $"{value} = ANY ($1) AND {isRestored}", reason), cancellation, [lost.ToArray()]);
            }
        }
    }

    private async Task StageAsync(TablePair pair, TableChanges changes, CancellationToken cancellation)
    {
        var map = await ColumnMap.ReadAsync(reader.After, pair, target, changes.Target, cancellation);
        await (versions?.ReadChainsAsync(pair, changes.Number, order, cancellation) ?? Task.CompletedTask);
        string create = $"{changes.Create(dropOnCommit: false)};\n";
        await foreach (string sql in changes.FillAsync(InverseAsync(pair, map, changes, cancellation), cancellation))
        {
            await target.ExecuteAsync(create + sql, cancellation);
            await (versions?.FlushAsync(changes, cancellation) ?? Task.CompletedTask);
            create = "";
        }

        if (changes.Count > 0)
        {
            await target.ExecuteAsync(changes.Analyze, cancellation);
        }
    }

    private async IAsyncEnumerable<StagedRow> InverseAsync(
        TablePair pair, ColumnMap map, TableChanges changes, [EnumeratorCancellation] CancellationToken cancellation)
    {
        var dropped = pair.Columns.Index().Where(column => changes.Target.Table.Column(column.Item.Number) is null).ToList();
        await foreach (var change in reader.ReadAsync(pair, order.Changed, cancellation))
        {
            if (map.Obstacle is not null)
            {
                throw order.Refusal(map.Obstacle, pair.Table.Display);
            }

            for (int i = dropped.Count - 1; i >= 0 && change.Before is not null; i--)
            {
                if (change.Before.Values[dropped[i].Index] != change.After?.Values[dropped[i].Index])
                {
                    Notes.Add($"Column {dropped[i].Item.Name} of {pair.Table.Display} has been dropped since, and is not restored.");
                    dropped.RemoveAt(i);
                }
            }

            if (changes.Add(map.Of(change.After), map.Of(change.Before), change.After?.Tid) is { } row)
            {
                if (change.Before is not null)
                {
                    versions?.Add(row.Number, change.Before.Tid);
                }

                yield return row;
            }
        }
    }
}
