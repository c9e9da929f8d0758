using Npgsql;
using Redoubt.Postgres.Queries;

namespace Redoubt.History.Rows;

/// <summary>
/// Works out whether a table's new file came from converting its rows. ALTER TABLE gives each row that it converts a new <c>xmin</c>, while
/// VACUUM FULL and CLUSTER keep the old one. So one row with an <c>xmin</c> from the earlier state proves that nothing was converted. That
/// row also shows the value that ADD COLUMN gave the old rows, which the catalog forgets in any rewrite.
/// </summary>
/// <param name="Table">The later table, with <see cref="Column.Missing"/> filled in where it could be found.</param>
/// <param name="Unknown">The numbers of the added or altered columns whose values in the old rows are not known.</param>
internal sealed record Rewrite(Table Table, IReadOnlySet<int> Unknown)
{
    /// <summary>It scans the table only if that has a new file and an added or altered column.</summary>
    public static async Task<Rewrite> ReadAsync(
        NpgsqlConnection earlier, Table then, NpgsqlConnection later, Table now, CancellationToken cancellation)
    {
        Task<List<(int Number, string Xmin)>> VersionsAsync(NpgsqlConnection session, Table table) => session.RowsAsync(
            $"SELECT attnum::int4, xmin::text FROM pg_attribute WHERE attrelid = '{table.Oid}'", row => (row.GetInt32(0), row.GetString(1)),
            cancellation);

        var written = then.File == now.File ? [] : (await VersionsAsync(later, now)).Except(await VersionsAsync(earlier, then));
        HashSet<int> unknown =
        [
            .. written.Select(column => column.Number)
                .Where(number => now.Column(number) is { Generated: '\0' } column
                    && (then.Column(number) is not null || column.Missing is null)),
        ];
        if (unknown.Count == 0 || !then.HasRows || !now.HasRows)
        {
            return new Rewrite(now, unknown);
        }

        var oldest = await later.TextsAsync(
            $"SELECT t.xmin::text FROM ONLY {now.Sql} t GROUP BY t.xmin ORDER BY age(t.xmin) DESC LIMIT 100", cancellation);
        if (await earlier.TextsAsync(
            $"SELECT t.xmin::text FROM ONLY {then.Sql} t WHERE t.xmin::text = ANY ($1) LIMIT 1", cancellation, [oldest.ToArray()])
            is not [var xmin])
        {
            return new Rewrite(now, unknown);
        }

        bool IsAdded(Column column) => unknown.Contains(column.Number) && then.Column(column.Number) is null;
        var texts = now.Columns.Select(column => IsAdded(column) ? SqlText.TextOf($"t.{column.Sql}{column.TextCast}") : "NULL");
        var found = await later.RowsAsync(
            $"SELECT ARRAY[{string.Join(", ", texts)}]::text[] FROM ONLY {now.Sql} t WHERE t.xmin::text = $1 LIMIT 1",
            row => row.GetFieldValue<string?[]>(0), cancellation, xmin);
        if (found is not [var values])
        {
            return new Rewrite(now, unknown);
        }

        var columns = now.Columns.Zip(values, (column, text) => IsAdded(column) ? column with { Missing = text } : column);
        return new Rewrite(now with { Columns = [.. columns] }, new HashSet<int>());
    }
}
