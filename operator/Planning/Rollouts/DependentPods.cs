using Redoubt.Control.Resources;

namespace Redoubt.Operator.Planning.Rollouts;

/// <summary>
/// Makes the pods of branches and change streams follow their cluster's rollout. They go by the images in the cluster's status, so they
/// are right even when a new operator plans them before their cluster.
/// </summary>
internal static class DependentPods
{
    /// <summary>Whether the cluster has yet to begin the rollout of its storage image. Until then, no working pod is replaced.</summary>
    public static bool AwaitCluster(DatabaseCluster cluster, OperatorOptions options) =>
        cluster.Status?.StorageImage != WantedStorageImage(cluster, options);

    public static string StorageImage(DatabaseCluster cluster, OperatorOptions options) =>
        cluster.Status?.StorageImage ?? WantedStorageImage(cluster, options);

    /// <summary>
    /// The default compute image of another major version, of the release that the cluster runs. The chart's images of one release differ
    /// only in their suffix. Where they are named otherwise, it is the operator's own.
    /// </summary>
    /// <param name="running">The images of the cluster's computes.</param>
    public static string ComputeImage(DatabaseCluster cluster, OperatorOptions options, ComputeImages running, int version)
    {
        string wanted = options.ComputeImages[version];
        string runs = running.Agent ?? running.Postgres;
        string suffix = $"-pg{cluster.Spec.Postgres.Version}";
        string otherSuffix = $"-pg{version}";
        bool isOfChart = cluster.Spec.Images.Compute is null && runs.EndsWith(suffix, StringComparison.Ordinal)
            && wanted.EndsWith(otherSuffix, StringComparison.Ordinal);
        return isOfChart ? runs[..^suffix.Length] + otherSuffix : wanted;
    }

    private static string WantedStorageImage(DatabaseCluster cluster, OperatorOptions options) =>
        cluster.Spec.Images.Storage ?? options.StorageImage;
}
