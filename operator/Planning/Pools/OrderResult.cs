namespace Redoubt.Operator.Planning.Pools;

/// <summary>How the last order for a claim has ended.</summary>
/// <param name="Run">The run that the node has accepted; null: it has not.</param>
/// <param name="Error">Why not.</param>
/// <param name="IsDeleted">The node has a tombstone for the copy.</param>
internal sealed record OrderResult(long? Run, string? Error = null, bool IsDeleted = false);
