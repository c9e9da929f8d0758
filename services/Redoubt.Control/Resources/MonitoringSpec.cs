using System.Text.Json.Serialization;

namespace Redoubt.Control.Resources;

/// <summary>Monitoring of a cluster: its PodMonitor and its load history.</summary>
public sealed class MonitoringSpec
{
    /// <summary>Whether a PodMonitor of the Prometheus operator is made.</summary>
    [JsonPropertyName("podMonitor")] public bool PodMonitor { get; set; }

    /// <summary>Labels by which Prometheus finds the PodMonitor.</summary>
    [JsonPropertyName("labels")] public IDictionary<string, string>? Labels { get; set; }

    /// <summary>How long the load history is kept, from 1h to 7d, or <c>off</c>; null: 7d.</summary>
    [JsonPropertyName("loadHistory")] public string? LoadHistory { get; set; }
}
