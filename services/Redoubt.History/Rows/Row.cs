namespace Redoubt.History.Rows;

/// <summary>A row in one state.</summary>
/// <param name="Tid">Its <c>ctid</c>, such as <c>(0,1)</c>, within its own table or partition.</param>
/// <param name="Xmin">The transaction that wrote this version. Freezing, VACUUM FULL and CLUSTER keep it.</param>
/// <param name="Values">The output functions' texts, in the order of <see cref="TablePair.Columns"/>; null is NULL.</param>
internal sealed record Row(string Tid, uint Xmin, string?[] Values)
{
    /// <summary>A checksum of the row if its texts would not give its bytes back; otherwise null.</summary>
    public string? Inexact { get; init; }
}
