using Npgsql;
using Redoubt.History.Rows;
using Redoubt.History.Servers;
using Redoubt.Postgres.Queries;

namespace Redoubt.History.Recovery.Restoring;

/// <summary>
/// Checks the columns that a table or its parent has gained since the past state. A migration may have filled one with values that the past
/// does not have. So each must hold a single value in all present rows, which the old rows get too.
/// </summary>
internal sealed class NewerColumns(NpgsqlConnection live, CancellationToken cancellation)
{
    /// <summary>Both are keyed by the subquery for a column's rows, which the children of one parent share.</summary>
    private readonly Dictionary<string, List<string?>> _present = [];
    private readonly Dictionary<string, (Table Table, Column Column, string? Value)> _expected = [];

    /// <summary>Call it under the lock, before any row is deleted or loaded.</summary>
    public async Task ReadAsync(Table then, Table now)
    {
        bool isSame = then.Oid == now.Oid;
        foreach (var column in now.Columns.Where(column => column.Generated == 0))
        {
            bool hasOldName = then.Columns.Any(old => old.Name == column.Name && !(isSame && now.Column(old.Number) is not null));
            if (isSame ? then.Column(column.Number) is not null : hasOldName)
            {
                continue;
            }

            // A column with a dropped column's name gets the dropped one's values. That is right only if nobody has filled the new column.
            string rows = await Inheritance.RowsSharingAsync(live, now, column, cancellation);
            var values = _present[rows] = _present.GetValueOrDefault(rows) ?? await ValuesAsync(rows, column);
            if (values.Count > 1 || (hasOldName && values is [{ } value] && value != column.Missing))
            {
                throw Refusal(now, column);
            }

            if (!hasOldName && (values.Count > 0 || column.Missing is not null))
            {
                _expected[rows] = (now, column, values is [var only] ? only : column.Missing);
            }
        }
    }

    /// <summary>Checks that the loaded rows have got the recorded values.</summary>
    /// <exception cref="HistoryException">A column's default has given the old rows another value.</exception>
    public async Task CheckAsync()
    {
        foreach (var (rows, (table, column, expected)) in _expected)
        {
            if ((await ValuesAsync(rows, column)).Exists(value => value != expected))
            {
                throw Refusal(table, column);
            }
        }
    }

    private static HistoryException Refusal(Table table, Column column) => HistoryException.WithRemedies(
        $"Nothing was recovered, because column {column.Sql} of {table.Display} is newer than that point, and its values for the old rows "
            + "are not known",
        "drop it first if you do not need them.");

    private Task<List<string?>> ValuesAsync(string rows, Column column) => live.RowsAsync(
        $"SELECT DISTINCT {SqlText.TextOf($"t.{column.Sql}")} FROM {rows} t LIMIT 2",
        row => row.GetValue(0) as string, cancellation, 0);
}
