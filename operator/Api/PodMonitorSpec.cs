using System.Text.Json.Serialization;
using k8s.Models;

namespace Redoubt.Operator.Api;

/// <summary>Which pods to scrape and how.</summary>
public sealed class PodMonitorSpec
{
    [JsonPropertyName("selector")] public V1LabelSelector Selector { get; set; } = new();
    [JsonPropertyName("namespaceSelector")] public Dictionary<string, string[]>? NamespaceSelector { get; set; }
    [JsonPropertyName("podMetricsEndpoints")] public IList<PodMetricsEndpoint> PodMetricsEndpoints { get; set; } = [];
}
