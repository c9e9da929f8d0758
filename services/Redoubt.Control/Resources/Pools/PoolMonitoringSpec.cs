using System.Text.Json.Serialization;

namespace Redoubt.Control.Resources;

/// <summary>How Prometheus reaches a pool's nodes.</summary>
internal sealed record PoolMonitoringSpec
{
    [JsonPropertyName("podMonitor")] public bool PodMonitor { get; init; }
    [JsonPropertyName("labels")] public IDictionary<string, string>? Labels { get; init; }
}
