using Prometheus;
using Redoubt.Control.Values;

namespace Redoubt.Operator.Runtime;

/// <summary>What the operator tells about itself on <c>/metrics</c>.</summary>
public sealed class OperatorMetrics
{
    public OperatorMetrics(CollectorRegistry registry)
    {
        var factory = Metrics.WithCustomRegistry(registry);
        factory.CreateGauge("redoubt_operator_build_info", "Always 1; the label is Redoubt's version.", "version")
            .WithLabels(ProductVersion.Current).Set(1);
        ApiRequests = factory.CreateCounter("redoubt_operator_api_requests_total", "Requests to the Kubernetes API by verb.", "verb");
        Reconciles = factory.CreateCounter("redoubt_operator_reconciles_total", "Reconciliations by result.", "result");
        ReconcileSeconds = factory.CreateHistogram("redoubt_operator_reconcile_seconds", "Duration of a reconciliation in seconds.",
            new HistogramConfiguration { Buckets = Histogram.ExponentialBuckets(0.001, 2, 14) });
        QueueLength = factory.CreateGauge("redoubt_operator_queue_length", "Clusters waiting to be reconciled.");
        Relists = factory.CreateCounter("redoubt_operator_relists_total", "Full list requests by informers, by kind.", "kind");
        Clusters = factory.CreateGauge("redoubt_operator_clusters", "DatabaseClusters that the operator manages.");
        ClusterReady = factory.CreateGauge("redoubt_cluster_ready", "1 when the condition Ready is True.", "namespace", "name");
        VolumesCanGrow = factory.CreateGauge(
            "redoubt_cluster_volumes_can_grow", "1 when the condition VolumesCanGrow is True. Only with spec.storage.autoGrow.", "namespace", "name");
        DataLost = factory.CreateGauge("redoubt_cluster_data_lost", "Branches and snapshots of a cluster that no storage copy has in full.", "namespace", "name");
        DataAtRisk = factory.CreateGauge(
            "redoubt_cluster_data_at_risk", "1 while a running copy lacks a branch, a snapshot or unarchived WAL that has fewer than two holders.", "namespace", "name");
        ClusterSegments = factory.CreateGauge("redoubt_cluster_segments", "Segments of a cluster by state.", "namespace", "name", "state");
        ClusterBranches = factory.CreateGauge("redoubt_cluster_branches", "DatabaseBranches of a cluster by phase.", "namespace", "name", "phase");
        StreamReady = factory.CreateGauge(
            "redoubt_cluster_stream_ready", "1 while a ChangeStream of a cluster publishes a snapshot or changes.", "namespace", "name", "stream");
        KeptVolumes = factory.CreateGauge(
            "redoubt_cluster_kept_volume_incomplete", "1 while a kept volume lacks a copy, or cannot archive its WAL.",
                "namespace", "name");
        Conditions = new ClusterGauge(
            factory, "redoubt_cluster_condition", "1 when the condition is True, 0 when it is False. Otherwise there is no series.", "type");
        ReadOnly = new ClusterGauge(
            factory, "redoubt_cluster_read_only", "1 for a standby cluster, before the cutover of an import, and after that of an export.");
        Pods = new ClusterGauge(
            factory, "redoubt_cluster_pod_info",
            "Always 1, also for a missing storage pod. The role is primary, former-primary, replica, point-in-time, gateway, storage, "
            + "successor or leaving for a copy that moves, or kept for the storage of a kept volume.",
            "pod", "role");
        Leader = factory.CreateGauge("redoubt_operator_leader", "1 while this process is the leader.");
        Pools = new PoolMetrics(factory);
        Verify = new VerifyMetrics(factory);
        Gateways = new ClusterGatewayMetrics(factory);
    }

    public Counter ApiRequests { get; }
    public Counter Reconciles { get; }
    public Histogram ReconcileSeconds { get; }
    public Gauge QueueLength { get; }
    public Counter Relists { get; }
    public Gauge Clusters { get; }
    public Gauge ClusterReady { get; }
    public Gauge VolumesCanGrow { get; }
    public Gauge ClusterSegments { get; }

    public Gauge DataLost { get; }

    public Gauge DataAtRisk { get; }
    public Gauge ClusterBranches { get; }
    public Gauge StreamReady { get; }
    public Gauge KeptVolumes { get; }
    public ClusterGauge Conditions { get; }
    public ClusterGauge ReadOnly { get; }
    public ClusterGauge Pods { get; }
    public Gauge Leader { get; }
    public PoolMetrics Pools { get; }
    public VerifyMetrics Verify { get; }
    public ClusterGatewayMetrics Gateways { get; }

    /// <summary>Tells nothing of clusters any more: another process leads, and what this one saw last would stand beside the truth for ever.</summary>
    public void ForgetClusters()
    {
        foreach (var gauge in (Gauge[])[ClusterReady, VolumesCanGrow, ClusterSegments, DataLost, DataAtRisk, ClusterBranches, StreamReady, KeptVolumes,
            Conditions.Gauge, ReadOnly.Gauge, Pods.Gauge, .. Verify.Gauges, .. Gateways.Gauges])
        {
            foreach (var labels in gauge.GetAllLabelValues().ToList())
            {
                gauge.RemoveLabelled(labels);
            }
        }

        Clusters.Set(0);
        QueueLength.Set(0);
    }
}
