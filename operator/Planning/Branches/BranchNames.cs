using System.Globalization;
using Redoubt.Control.Resources;

namespace Redoubt.Operator.Planning.Branches;

/// <summary>
/// Names and labels of what the operator makes for a branch. None of it has <see cref="Names.ClusterLabel"/>, so the cluster's
/// Services, budgets, PodMonitor and plan never see it.
/// </summary>
public static class BranchNames
{
    public const string BranchLabel = "redoubt.dev/branch";

    /// <summary>The cluster whose storage holds the branch.</summary>
    public const string ClusterLabel = "redoubt.dev/branch-of";
    public const string Finalizer = "redoubt.dev/branch";

    /// <summary>Begins the owner, in storage, of each branch that an operator has made.</summary>
    public const string OwnerPrefix = "k8s-";

    public static string Owner(DatabaseBranch branch) => OwnerPrefix + branch.Metadata.Uid;

    /// <summary>The ServiceAccount and the NetworkPolicy of a cluster's branches. No cluster has a dot in its name.</summary>
    public static string Shared(string cluster) => cluster + ".branches";

    public static string VolumeSecret(string branch, string volume) => $"{branch}-branch-{volume[..8]}";

    public static string Pod(string branch, long generation) =>
        string.Create(CultureInfo.InvariantCulture, $"{branch}-branch-{generation}");
}
