namespace Redoubt.Migration.Verification;

/// <summary>A row, or a whole table, that is not the same on both sides.</summary>
/// <param name="Table">With its schema, quoted where needed.</param>
/// <param name="Row">Such as <c>(id)=(42)</c>. Without a key, the start of the row's text. Empty for a whole table.</param>
public sealed record RowDifference(string Database, string Table, string Row, DifferenceKind Kind)
{
    public override string ToString() => $"Database \"{Database}\", table {Table}: " + Kind switch
    {
        DifferenceKind.Missing => $"row {Row} is missing on the target.",
        DifferenceKind.Extra => $"row {Row} is only on the target.",
        DifferenceKind.Changed => $"row {Row} has other values on the target.",
        DifferenceKind.Unsettled => $"row {Row} kept changing on the source and was never seen equal on the target.",
        DifferenceKind.RowCount => "the number of rows differs, in rows that keep changing on the source.",
        _ => "the table is missing on one side or has other columns there.",
    };
}
