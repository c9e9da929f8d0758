namespace Redoubt.Local.Clusters;

/// <summary>The branches in a cluster's status. They do not affect its phase.</summary>
/// <param name="Processes">The computes of those that have one now.</param>
public sealed record BranchesStatus(int Count, IReadOnlyList<ClusterStatus.Member> Processes);
