using Redoubt.Local.Clusters;

namespace Redoubt.Local.Requests;

/// <summary>The supervisor's answer to a <see cref="BranchRequest"/>.</summary>
/// <param name="Branches">All of them, or the one that was named.</param>
internal sealed record BranchAnswer(IReadOnlyList<ListedBranch> Branches)
{
    /// <summary>What else the user should know, as a sentence.</summary>
    public string? Notice { get; init; }

    /// <summary>For <see cref="BranchVerb.Start"/>: the compute, with the URI that bypasses the gateway.</summary>
    public ClusterStatus.Member? Compute { get; init; }
}
