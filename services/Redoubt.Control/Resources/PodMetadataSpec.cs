using System.Text.Json.Serialization;

namespace Redoubt.Control.Resources;

/// <summary>What all pods of the cluster carry beside Redoubt's own.</summary>
public sealed class PodMetadataSpec
{
    [JsonPropertyName("labels")] public IDictionary<string, string>? Labels { get; set; }
    [JsonPropertyName("annotations")] public IDictionary<string, string>? Annotations { get; set; }
}
