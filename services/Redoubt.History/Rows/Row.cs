namespace Redoubt.History.Rows;

/// <summary>A row in one state.</summary>
/// <param name="Tid">Its <c>ctid</c>, such as <c>(0,1)</c>, within its own table or partition.</param>
/// <param name="Xmin">With <paramref name="Tid"/> it identifies the version for as long as the table keeps its file.</param>
/// <param name="Values">The output functions' texts, in the order of <see cref="TablePair.Columns"/>; null is NULL.</param>
internal sealed record Row(string Tid, uint Xmin, string?[] Values);
