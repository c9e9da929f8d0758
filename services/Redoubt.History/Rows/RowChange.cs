namespace Redoubt.History.Rows;

/// <summary>A row that differs. With both sides it is an update of a row with a key, and the key's texts are the same.</summary>
/// <param name="Before">Null: it was inserted.</param>
/// <param name="After">Null: it was deleted.</param>
internal sealed record RowChange(Row? Before, Row? After);
