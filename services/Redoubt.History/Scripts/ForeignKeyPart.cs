namespace Redoubt.History.Scripts;

/// <summary>One pair of columns of a foreign key.</summary>
/// <param name="Comparison">With the parent's value on its left.</param>
/// <param name="ParentCollation">For a search of the parent; null if the columns have the same.</param>
/// <param name="ChildCollation">For a search of the child; null if the columns have the same.</param>
/// <param name="LeadsIndex">An index serves a search of the child for this column, in every partition.</param>
internal sealed record ForeignKeyPart(
    string Child, string Parent, Comparison Comparison, string? ParentCollation, string? ChildCollation, bool LeadsIndex);
