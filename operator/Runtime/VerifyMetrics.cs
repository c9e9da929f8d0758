using Prometheus;
using Redoubt.Control.Resources;

namespace Redoubt.Operator.Runtime;

/// <summary>Publishes the metrics of test restores. A cluster without <c>spec.objectStore.verify</c> has no series.</summary>
public sealed class VerifyMetrics(IMetricFactory factory)
{
    public Gauge Failed { get; } = Create(factory, "failed", "1 when the last test restore failed, or the schedule cannot be used.");
    public Gauge Deadline { get; } = Create(factory, "deadline_timestamp_seconds", "When the next result of a test restore is overdue.");
    public Gauge LastSuccess { get; } = Create(factory, "last_success_timestamp_seconds", "When a test restore last succeeded.");
    public Gauge Duration { get; } = Create(factory, "duration_seconds", "How long the last test restore took.");

    public IEnumerable<Gauge> Gauges => [Failed, Deadline, LastSuccess, Duration];

    /// <param name="status">Null removes the cluster's series.</param>
    public void Set(ObjectKey cluster, VerifyStatus? status, TimeSpan timeout)
    {
        Put(Failed, status is null ? null : status is { Phase: VerifyPhases.Invalid } or { Last.Result: VerifyResult.Failed } ? 1 : 0);
        Put(Deadline, UnixSeconds((status?.StartTime ?? status?.NextTime) + timeout));
        Put(LastSuccess, UnixSeconds(status?.LastSuccessTime));
        Put(Duration, status?.Last?.DurationSeconds);

        void Put(Gauge gauge, double? value)
        {
            if (value is null)
            {
                gauge.RemoveLabelled(cluster.Namespace, cluster.Name);
            }
            else
            {
                gauge.WithLabels(cluster.Namespace, cluster.Name).Set(value.Value);
            }
        }
    }

    private static double? UnixSeconds(DateTime? time) => (time - DateTime.UnixEpoch)?.TotalSeconds;

    private static Gauge Create(IMetricFactory factory, string name, string help) =>
        factory.CreateGauge("redoubt_cluster_verify_" + name, help, ["namespace", "name"]);
}
