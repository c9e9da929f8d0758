using Redoubt.Control.Resources;
using Redoubt.Operator.Planning;
using Redoubt.Operator.Runtime;

namespace Redoubt.Operator.Reconcile.Dependents;

/// <summary>The operator's shared services, for the controllers of branches and change streams.</summary>
/// <param name="Caches">Filled, except for branches and streams.</param>
/// <param name="Clusters">Has the reports of the clusters' pods.</param>
internal sealed record OperatorServices(
    OperatorOptions Options, KubeApi Api, ObjectCaches Caches, HttpClient Http, DataPlaneMonitor Clusters, EventRecorder Events,
    OperatorMetrics Metrics, TimeProvider Time, ILogger Log)
{
    /// <summary>UTC, in whole seconds.</summary>
    public DateTime Now => DateTime.UnixEpoch.AddSeconds(Time.GetUtcNow().ToUnixTimeSeconds());

    /// <summary>A cluster with the protection groups and the version that its volume has, whatever its spec asks for.</summary>
    public DatabaseCluster? WithVolume(DatabaseCluster? cluster) => cluster is null ? null
        : VolumeView.WithVolume(cluster, cluster.Status?.VolumeId, Caches.Claims.OwnedBy(ObjectKey.Of(cluster)), Options);

    /// <summary>Whether the namespace is excluded, or another operator has claimed the cluster.</summary>
    public bool IsForeign(ObjectKey cluster) => Options.ExcludeNamespaces.Contains(cluster.Namespace)
        || (Caches.Clusters.Get(cluster) is { } found && OperatorClaim.OfAnother(found, Options.Name, Now) is not null);
}
