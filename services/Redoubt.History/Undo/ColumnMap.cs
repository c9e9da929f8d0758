using Npgsql;
using Redoubt.History.Rows;
using Redoubt.History.Scripts;
using Redoubt.Postgres.Queries;

namespace Redoubt.History.Undo;

/// <summary>
/// Converts a row from the columns at the time of the transaction to the table's present columns. Columns are matched by number, and enum
/// labels by OID. The undo is refused unless it is certain what the DDL since then would have made of a value.
/// </summary>
internal sealed class ColumnMap
{
    private readonly List<Func<string?[], string?>> _columns = [];

    /// <summary>Why rows cannot be carried over, as the end of a sentence; null if they can.</summary>
    public string? Obstacle { get; private set; }

    /// <summary>The columns that were added since. <see cref="Column.Missing"/> is the value that the old rows get in each.</summary>
    public List<Column> Added { get; } = [];

    /// <param name="columns">For each value of a row, its column there.</param>
    public static async Task<ColumnMap> ReadAsync(
        NpgsqlConnection past, Table then, IReadOnlyList<Column?> columns, NpgsqlConnection target, TargetTable now,
        CancellationToken cancellation)
    {
        var map = new ColumnMap();
        var rewrite = await Rewrite.ReadAsync(past, then, target, now.Table, cancellation);
        foreach (var present in now.Columns.Where(column => column.Column.Generated != 'v'))
        {
            var column = rewrite.Table.Column(present.Column.Number)!;
            bool isUnknown = rewrite.Unknown.Contains(column.Number);
            string name = $"column {column.Name} of table {now.Table.Display}";
            var (at, old) = columns.Index().FirstOrDefault(each => each.Item?.Number == column.Number);
            if (present.IsGenerated)
            {
                map._columns.Add(_ => null);
            }
            else if (old is null)
            {
                map._columns.Add(_ => column.Missing);
                map.Added.Add(column);
                map.Obstacle ??= isUnknown
                    ? $"{name} was added and the table rewritten since, so the column's value in the old rows is not known"
                    : null;
            }
            else if ((old.TypeOid, old.TypeModifier) != (column.TypeOid, column.TypeModifier) && (isUnknown || !old.HoldsAlike(column)))
            {
                map.Obstacle ??= $"{name} has changed its type from {old.Type} to {column.Type} since";
            }
            else if (isUnknown)
            {
                // ALTER TYPE … USING can keep the type and change every value.
                map.Obstacle ??= $"{name} was altered and the table rewritten since, which may have changed the column's values";
            }
            else if (old.TypeFacts.IsSubsetOf(column.TypeFacts))
            {
                map._columns.Add(values => values[at]);
            }
            else
            {
                var labels = await LabelsAsync(past, target, present.BaseType, cancellation);
                map._columns.Add(values => values[at] is { } label ? labels[label] : null);
                map.Obstacle ??= labels.Count == 0
                    ? $"the labels or attributes within type {column.Type} of {name} have changed since"
                    : null;
            }
        }

        return map;
    }

    /// <summary>Converts a row to the texts of the present columns that are not virtual. A null row stays null.</summary>
    public string?[]? Of(Row? row) => row is null ? null : [.. _columns.Select(value => value(row.Values))];

    /// <summary>The present label for each earlier one; none unless the type is an enum.</summary>
    private static async Task<Dictionary<string, string>> LabelsAsync(
        NpgsqlConnection past, NpgsqlConnection target, string type, CancellationToken cancellation)
    {
        static (uint Oid, string Text) Label(NpgsqlDataReader row) => (row.Oid(0), row.GetString(1));
        var now = await target.RowsAsync(
            "SELECT oid, enumlabel::text FROM pg_enum WHERE enumtypid = $1::text::regtype", Label, cancellation, type);
        var then = await past.RowsAsync(
            "SELECT oid, enumlabel::text FROM pg_enum WHERE oid = ANY ($1::text::oid[])", Label, cancellation,
            TableCatalog.Oids(now.Select(label => label.Oid)));
        return then.Join(now, label => label.Oid, label => label.Oid, (old, label) => (old.Text, label.Text)).ToDictionary();
    }
}
