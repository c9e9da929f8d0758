using Redoubt.History.Rows;
using Redoubt.History.Scripts;
using Redoubt.Postgres.Queries;

namespace Redoubt.History.Recovery.Restoring;

/// <summary>
/// Finds the other tables that must be replaced too, so that every foreign key holds. Each one loses its later changes, so a table is added
/// only for a violation. Temporary tables with the past keys stand in for the added ones, which are neither locked nor written.
/// </summary>
/// <param name="sessions">The live transaction has loaded the rows, and will be rolled back.</param>
internal sealed class NeededTables(Sessions sessions, IReadOnlyCollection<uint> replaced, CancellationToken cancellation)
{
    private readonly HashSet<uint> _added = [];

    /// <summary>The names of the needed tables; empty if no choice of tables helps.</summary>
    /// <param name="keys">The replaced tables' foreign keys, each with its violations before the load.</param>
    public async Task<List<string>> FindAsync(IEnumerable<(ForeignKey Key, long Orphans)> keys)
    {
        List<string> names = [];
        for (Queue<(ForeignKey Key, long Orphans)> open = new(keys); open.TryDequeue(out var next);)
        {
            var key = next.Key;
            if (!key.IsValidated && IsPast(key.Child))
            {
                continue;
            }

            if (await StandInAsync(key.Child, key.Parts.Select(part => part.Child)) is not { } child
                || await StandInAsync(key.Parent, key.Parts.Select(part => part.Parent)) is not { } parent)
            {
                return [];
            }

            if (await CountAsync(key with { Child = child, Parent = parent }) <= next.Orphans)
            {
                continue;
            }

            var other = IsPast(key.Child) || (key.Children.Count > 0 && !IsPast(key.Parent)) ? key.Parent : key.Child;
            if (IsPast(other) || await SourceAsync(other.Table) is null)
            {
                return [];
            }

            names.Add(other.Table.Display);
            uint[] members = [.. (await Family.ReadAsync(sessions.Live, other.Table.Oid, cancellation)).Members.Select(table => table.Oid)];
            _added.UnionWith(members);
            foreach (var further in await ForeignKey.ReadAsync(sessions.Live, members, cancellation))
            {
                open.Enqueue((further, further.IsValidated ? 0 : await CountAsync(further)));
            }
        }

        return names;
    }

    private bool IsPast(TargetTable side) => _added.Contains(side.Table.Oid) || replaced.Contains(side.Table.Oid);

    private Task<long> CountAsync(ForeignKey key) => sessions.Live.ScalarAsync<long>(key.CountOrphans, cancellation, 0);

    private async Task<Family?> SourceAsync(Table live) =>
        (await Relation.FindAsync(sessions.Past, live.Schema, live.Name, cancellation)
            ?? await Relation.FindAsync(sessions.Past, live.Oid, cancellation)) is { IsTable: true } past
            ? await Family.ReadAsync(sessions.Past, past.Oid, cancellation) : null;

    /// <summary>One side of a key as it would be after the recovery; null if the past state lacks the table.</summary>
    private async Task<TargetTable?> StandInAsync(TargetTable side, IEnumerable<string> names)
    {
        var table = side.Table;
        if (!_added.Contains(table.Oid))
        {
            return side;
        }

        if (await SourceAsync(table) is not { Root: var source } family)
        {
            return null;
        }

        var columns = table.Columns.Where(column => names.Contains(column.Name)).ToList();
        var pairs = columns.SelectMany(
            now => source.Columns.Where(old => source.Oid == table.Oid ? old.Number == now.Number : old.Name == now.Name),
            (now, old) => (old, now));
        var keys = table with { Schema = "pg_temp", Name = Renames.Unused(), Kind = 'r' };
        var load = new RowLoad(source, keys, [.. pairs]) { From = source.Kind == 'p' ? family.Members : [source] };
        await sessions.Live.ApplyAsync(
            $"CREATE TABLE {keys.Sql} AS SELECT {string.Join(", ", columns.Select(column => column.Sql))} FROM {table.Sql} WITH NO DATA",
            cancellation);

        // A newer column would get its default, which is taken to refer to nothing.
        if (load.Columns.Count == columns.Count)
        {
            await load.CopyAsync(sessions, freeze: false, cancellation);
        }

        await sessions.Live.ApplyAsync($"ANALYZE {keys.Sql}", cancellation);
        return side with { Table = keys };
    }
}
