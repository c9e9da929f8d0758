using System.Text.Json.Serialization;
using Redoubt.Control.Resources.Monitoring;

namespace Redoubt.Control.Resources;

/// <summary>Monitoring of a cluster: its PodMonitor, its load history and its custom queries.</summary>
public sealed class MonitoringSpec
{
    /// <summary>Whether a PodMonitor of the Prometheus operator is made.</summary>
    [JsonPropertyName("podMonitor")] public bool PodMonitor { get; set; }

    /// <summary>Labels by which Prometheus finds the PodMonitor.</summary>
    [JsonPropertyName("labels")] public IDictionary<string, string>? Labels { get; set; }

    /// <summary>How long the load history is kept, from 1h to 7d, or <c>off</c>; null: 7d.</summary>
    [JsonPropertyName("loadHistory")] public string? LoadHistory { get; set; }

    /// <summary>Files of custom queries, in CloudNativePG's format.</summary>
    [JsonPropertyName("customQueriesConfigMap")] public IList<QueryFileSpec>? CustomQueriesConfigMap { get; set; }

    /// <inheritdoc cref="CustomQueriesConfigMap"/>
    [JsonPropertyName("customQueriesSecret")] public IList<QueryFileSpec>? CustomQueriesSecret { get; set; }

    internal List<QuerySource> QuerySources() => QuerySource.Of(CustomQueriesConfigMap, CustomQueriesSecret);
}
