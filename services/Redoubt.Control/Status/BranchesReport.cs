namespace Redoubt.Control.Status;

/// <summary>The branches in one storage process.</summary>
/// <param name="Count">All that it knows, hidden ones included.</param>
/// <param name="Open">Those whose segments are open.</param>
/// <param name="Incomplete">Those in whose quorums this copy does not count yet, or that it has to repair.</param>
/// <param name="Bytes">What they take on its disk.</param>
public sealed record BranchesReport(int Count, int Open, int Incomplete, long Bytes);
