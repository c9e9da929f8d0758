namespace Redoubt.Operator.Planning.Pools;

/// <summary>The result of the last order for a claim.</summary>
/// <param name="Run">The run that the node has accepted; null: it has not.</param>
/// <param name="IsDeleted">The node has a tombstone for the copy.</param>
internal sealed record OrderResult(long? Run, string? Error = null, bool IsDeleted = false);
