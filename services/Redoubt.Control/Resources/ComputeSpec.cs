using System.Text.Json.Serialization;

namespace Redoubt.Control.Resources;

/// <summary>The compute pod.</summary>
public sealed class ComputeSpec
{
    [JsonPropertyName("resources")] public ContainerResources? Resources { get; set; }

    /// <summary>Limit of the emptyDir that holds PostgreSQL's data directory, a Kubernetes quantity of bytes.</summary>
    [JsonPropertyName("cacheSize")] public string CacheSize { get; set; } = "10Gi";

    /// <summary>Memory of the agent for prefetched pages, a Kubernetes quantity of bytes.</summary>
    [JsonPropertyName("prefetchMemory")] public string PrefetchMemory { get; set; } = "64Mi";

    /// <summary>Each field that is set replaces the same field of <see cref="DatabaseClusterSpec.Scheduling"/>.</summary>
    [JsonPropertyName("scheduling")] public SchedulingSpec? Scheduling { get; set; }

    [JsonPropertyName("podTemplate")] public PodTemplateSpec? PodTemplate { get; set; }
}
