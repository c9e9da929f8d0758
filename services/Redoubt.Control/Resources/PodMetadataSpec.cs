using System.Text.Json.Serialization;

namespace Redoubt.Control.Resources;

/// <summary>Extra labels and annotations for objects of the cluster.</summary>
public sealed class PodMetadataSpec
{
    [JsonPropertyName("labels")] public IDictionary<string, string>? Labels { get; set; }
    [JsonPropertyName("annotations")] public IDictionary<string, string>? Annotations { get; set; }
}
