using Prometheus;

namespace Redoubt.Operator.Runtime;

/// <summary>A gauge whose series of one cluster are replaced together, so that none outlives what it describes.</summary>
public sealed class ClusterGauge(IMetricFactory factory, string name, string help, params string[] labels)
{
    private readonly Dictionary<ObjectKey, List<string[]>> _published = [];
    private readonly Lock _gate = new();

    public Gauge Gauge { get; } = factory.CreateGauge(name, help, ["namespace", "name", .. labels]);

    /// <summary>Publishes 1 or 0 for each of these label values, and removes the cluster's other series.</summary>
    public void Replace(ObjectKey cluster, IEnumerable<(string[] Labels, bool Value)> series) =>
        Set(cluster, series.Select(each => (each.Labels, each.Value ? 1.0 : 0)));

    /// <summary>Publishes a number for each of these label values, and removes the cluster's other series.</summary>
    public void Set(ObjectKey cluster, IEnumerable<(string[] Labels, double Value)> series)
    {
        lock (_gate)
        {
            List<string[]> current = [];
            foreach (var (own, value) in series)
            {
                current.Add([cluster.Namespace, cluster.Name, .. own]);
                Gauge.WithLabels(current[^1]).Set(value);
            }

            _published.Remove(cluster, out var earlier);
            foreach (string[] gone in (earlier ?? []).ExceptBy(current.Select(Joined), Joined))
            {
                Gauge.RemoveLabelled(gone);
            }

            if (current.Count > 0)
            {
                _published[cluster] = current;
            }
        }
    }

    private static string Joined(string[] values) => string.Join('\0', values);
}
