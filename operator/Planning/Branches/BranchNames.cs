using System.Globalization;
using Redoubt.Control.Resources;
using Redoubt.Operator.Runtime;

namespace Redoubt.Operator.Planning.Branches;

/// <summary>
/// Names and labels of a branch's objects. None has <see cref="Names.ClusterLabel"/>, so the cluster's Services, budgets, PodMonitor and
/// plan never see them.
/// </summary>
public static class BranchNames
{
    public const string BranchLabel = "redoubt.dev/branch";

    /// <summary>The cluster whose storage holds the branch.</summary>
    public const string ClusterLabel = "redoubt.dev/branch-of";
    public const string Finalizer = "redoubt.dev/branch";

    /// <summary>Prefix of the owner that storage records for each branch made by an operator.</summary>
    public const string OwnerPrefix = "k8s-";

    public static string Owner(DatabaseBranch branch) => OwnerPrefix + branch.Metadata.Uid;

    /// <summary>The ServiceAccount and the NetworkPolicy of a cluster's branches. No cluster has a dot in its name.</summary>
    public static string Shared(string cluster) => cluster + ".branches";

    /// <summary>The NetworkPolicy of a branch in another namespace than its cluster.</summary>
    public static string Policy(string branch) => branch + ".branch";

    /// <summary>The value of <see cref="ClusterLabel"/>.</summary>
    public static string ClusterLabelOf(DatabaseBranch branch) =>
        branch.IsCrossNamespace() ? QualifiedCluster(new ObjectKey(branch.ClusterNamespace(), branch.ClusterName())) : branch.ClusterName();

    /// <summary>A cluster in the labels of another namespace, which may have a cluster of the same name.</summary>
    public static string QualifiedCluster(ObjectKey cluster) => Names.LabelValue($"{cluster.Name}.{cluster.Namespace}");

    /// <summary>A branch in its cluster's messages.</summary>
    public static string Shown(DatabaseBranch branch) => branch.IsCrossNamespace() ? $"{ObjectKey.Of(branch)}" : branch.Metadata.Name;

    public static string VolumeSecret(string branch, string volume) => $"{branch}-branch-{volume[..8]}";

    public static string Pod(string branch, long generation) =>
        string.Create(CultureInfo.InvariantCulture, $"{branch}-branch-{generation}");
}
