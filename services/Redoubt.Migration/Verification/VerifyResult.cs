namespace Redoubt.Migration.Verification;

/// <summary>What a comparison found.</summary>
/// <param name="Rows">How many rows they had on the source.</param>
/// <param name="Differences">At most <see cref="RowVerifier.Limit"/>.</param>
/// <param name="More">There are more differences, and the comparison ended early.</param>
public sealed record VerifyResult(int Tables, long Rows, IReadOnlyList<RowDifference> Differences, bool More)
{
    public bool Equal => Differences.Count == 0;

    /// <summary>The tables that were being written, so that their equality is not proved.</summary>
    internal IReadOnlyList<(string Database, string Table)> Changing { get; init; } = [];
}
