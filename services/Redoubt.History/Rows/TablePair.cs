using Redoubt.History.Changes;

namespace Redoubt.History.Rows;

/// <summary>
/// One table in two states, and how its rows are compared. They are compared in the stored columns of the later state. For a column that
/// was added in between, the earlier rows count as having the value that <c>ADD COLUMN</c> gave them, or NULL if that is not known.
/// </summary>
internal sealed class TablePair
{
    /// <param name="before">Null if the table does not exist yet.</param>
    /// <param name="after">Null if the table has been dropped.</param>
    public TablePair(Table? before, Table? after)
    {
        Before = before;
        After = after;
        Table = after ?? before ?? throw new ArgumentException("A table exists in at least one state.", nameof(after));
        Column[] columns = [.. Table.Columns.Where(column => column.Generated != 'v')];
        var earlier = (before ?? Table).Columns.ToDictionary(column => column.Number);
        Columns = columns;
        EarlierColumns = [.. columns.Select(column => earlier.GetValueOrDefault(column.Number))];
        Key = (before ?? Table).Key.Order().SequenceEqual(Table.Key.Order())
            ? [.. Table.Key.Select(number => Array.FindIndex(columns, column => column.Number == number))]
            : [];
        ReadsAlike = columns.Zip(EarlierColumns).All(pair => pair.Second?.ReadsAs(pair.First) ?? true);
    }

    public Table? Before { get; }

    public Table? After { get; }

    /// <summary>The later version if it exists, or else the earlier one.</summary>
    public Table Table { get; }

    /// <summary>The columns of <see cref="Table"/> that are not virtual. A <see cref="Row"/> has a value for each.</summary>
    public IReadOnlyList<Column> Columns { get; }

    /// <summary>For each of <see cref="Columns"/>, the same column in the earlier state; null if it was added.</summary>
    public IReadOnlyList<Column?> EarlierColumns { get; }

    /// <summary>Added columns whose first values are not known. Each row then counts as updated.</summary>
    public IReadOnlyList<Column> UnknownColumns { get; init; } = [];

    /// <summary>Indexes into <see cref="Columns"/>. Empty unless both states have the same key: rows are then a multiset.</summary>
    public IReadOnlyList<int> Key { get; }

    /// <summary>The same stored bytes give the same texts in both states.</summary>
    public bool ReadsAlike { get; }

    /// <summary>A tuple that was not written between the states shows no difference.</summary>
    public bool SharesTuples => SharesFile && ReadsAlike;

    /// <summary>Both states have its rows, and it was neither truncated nor rewritten.</summary>
    public bool SharesFile => Before is { HasRows: true } && After is { HasRows: true } && Before.File == After.File;

    /// <summary>Pairs the tables of two states by OID, in the order of their names.</summary>
    public static List<TablePair> Of(IReadOnlyDictionary<uint, Table> before, IReadOnlyDictionary<uint, Table> after) =>
    [
        .. before.Keys.Union(after.Keys).Select(oid => new TablePair(before.GetValueOrDefault(oid), after.GetValueOrDefault(oid)))
            .OrderBy(pair => pair.Table.Display, StringComparer.Ordinal).ThenBy(pair => pair.After is not null),
    ];

    /// <summary>False if it is certain, without a look at the table, that no row differs.</summary>
    public bool MayDiffer(ChangedBlocks changed) =>
        SharesTuples ? changed.Of(Table.File!.Value) is not { Count: 0 } : Before is { HasRows: true } || After is { HasRows: true };
}
