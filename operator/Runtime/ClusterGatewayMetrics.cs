using Prometheus;
using Redoubt.Control.Resources;

namespace Redoubt.Operator.Runtime;

/// <summary>Publishes metrics of each cluster's gateways and sleep. A cluster without gateways has no series.</summary>
public sealed class ClusterGatewayMetrics(IMetricFactory factory)
{
    private static readonly string[] Labels = ["namespace", "name"];

    private readonly Gauge _ready = factory.CreateGauge(
        "redoubt_cluster_gateways_ready", "Gateways of a cluster that accept connections.", Labels);

    private readonly Gauge _outdated = factory.CreateGauge(
        "redoubt_cluster_gateways_outdated", "Gateways of a cluster that run with an earlier image or pod spec.", Labels);

    private readonly Gauge _sleeping = factory.CreateGauge(
        "redoubt_cluster_sleeping", "0 while the primary is awake, 1 while it sleeps, 2 while it sleeps without a pod.",
        Labels);

    public IEnumerable<Gauge> Gauges => [_ready, _outdated, _sleeping];

    /// <param name="status">Null when the cluster is gone.</param>
    public void Set(ObjectKey cluster, DatabaseClusterStatus? status)
    {
        string[] labels = [cluster.Namespace, cluster.Name];
        if (status is not { Gateway: { } gateway, Sleep: { } sleep })
        {
            foreach (var gauge in Gauges)
            {
                gauge.RemoveLabelled(labels);
            }

            return;
        }

        _ready.WithLabels(labels).Set(gateway.ReadyInstances);
        _outdated.WithLabels(labels).Set(gateway.OutdatedInstances);
        _sleeping.WithLabels(labels).Set(sleep.Since is null ? 0 : status.Primary is null ? 2 : 1);
    }
}
