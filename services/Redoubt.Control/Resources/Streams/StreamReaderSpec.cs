using System.Text.Json.Serialization;

namespace Redoubt.Control.Resources;

/// <summary>The PostgreSQL that decodes for a stream and serves its snapshots.</summary>
public sealed record StreamReaderSpec
{
    /// <summary>Null: small requests.</summary>
    [JsonPropertyName("resources")] public ContainerResources? Resources { get; init; }

    /// <summary>A Kubernetes quantity of bytes; null: as the cluster's computes.</summary>
    [JsonPropertyName("cacheSize")] public string? CacheSize { get; init; }
}
