using System.Text.Json.Serialization;
using k8s.Models;

namespace Redoubt.Control.Resources;

/// <summary>Where the pods of the cluster may run, beside the zones of the copies.</summary>
public sealed class SchedulingSpec
{
    [JsonPropertyName("nodeSelector")] public IDictionary<string, string>? NodeSelector { get; set; }
    [JsonPropertyName("priorityClassName")] public string? PriorityClassName { get; set; }
    [JsonPropertyName("tolerations")] public IList<V1Toleration>? Tolerations { get; set; }
    [JsonPropertyName("nodeAffinity")] public V1NodeAffinity? NodeAffinity { get; set; }
    [JsonPropertyName("podAffinity")] public V1PodAffinity? PodAffinity { get; set; }
    [JsonPropertyName("podAntiAffinity")] public V1PodAntiAffinity? PodAntiAffinity { get; set; }

    /// <summary>One without a selector is about the cluster's own pods of the same kind.</summary>
    [JsonPropertyName("topologySpreadConstraints")] public IList<V1TopologySpreadConstraint>? TopologySpreadConstraints { get; set; }
}
