using Npgsql;
using Redoubt.History.Rows;
using Redoubt.History.Servers;
using Redoubt.Postgres.Queries;

namespace Redoubt.History.Undo;

/// <summary>
/// Checks for <c>--rows-only</c> that rows can be undone while the DDL stays. The DDL must not have destroyed values of which the rows may
/// be the last copy, nor changed which rows a table shows, and no extension may have recorded it in rows.
/// </summary>
internal sealed class KeptDdl(UndoOrder order)
{
    /// <summary>How the DDL has destroyed values, as a phrase that follows "it"; null if it has not.</summary>
    public string? Loss { get; set; }

    /// <exception cref="HistoryException">Rows have entered or left a table together with a partition or a child.</exception>
    public async Task ReadAsync(RowReader reader, List<TablePair> tables, CancellationToken cancellation)
    {
        foreach (var pair in tables.Where(pair => pair.Table.Kind is 'r' or 'p' or 'm'))
        {
            if (pair.After is { } after && !after.Parents.SequenceEqual(pair.Before?.Parents ?? [])
                && await HasAsync(reader.After, after, "true", cancellation))
            {
                throw order.Refusal($"it attached or detached {after.Display}, whose rows would stay where they are");
            }

            Loss ??= pair.Before is { Kind: not 'p', IsPopulated: true } before
                ? await LossAsync(reader, before, pair.After, cancellation)
                : null;
        }
    }

    public void Check(IEnumerable<Stage> stages)
    {
        foreach (var (stage, table) in stages.Select(stage => (stage, stage.Pair.Before!)))
        {
            if (table.Extension is { } extension)
            {
                throw order.Refusal($"extension {extension} may have recorded its DDL in {table.Display}");
            }

            if (Loss is not null && stage.Changes.Count > stage.Changes.Inserts)
            {
                throw order.TableRefusal($"it {Loss}, whose values may now be only in table {table.Display}", table.Display);
            }
        }
    }

    private static async Task<string?> LossAsync(RowReader reader, Table before, Table? after, CancellationToken cancellation)
    {
        if (after is null)
        {
            return await HasAsync(reader.Before, before, "true", cancellation) ? $"dropped table {before.Display}" : null;
        }

        foreach (var column in before.Columns.Where(column => after.Column(column.Number) is null))
        {
            if (await HasAsync(reader.Before, before, $"num_nonnulls({column.Sql}) > 0", cancellation))
            {
                return $"dropped column {column.Name} of {before.Display}";
            }
        }

        bool isUndone = before.Kind == 'r' && !before.IsUnlogged && !after.IsUnlogged;
        return !isUndone && before.File != after.File ? $"rewrote {before.Display}" : null;
    }

    /// <summary>Whether a row meets the SQL condition. It is assumed for an unlogged table, whose rows a past state lacks.</summary>
    private static async Task<bool> HasAsync(NpgsqlConnection state, Table table, string condition, CancellationToken cancellation) =>
        table.IsUnlogged || await state.ScalarAsync<bool>($"SELECT EXISTS (SELECT FROM {table.Sql} WHERE {condition})", cancellation);
}
