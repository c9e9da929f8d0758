using System.Text.Json.Serialization;

namespace Redoubt.Control.Resources;

/// <summary>The source of a Kubernetes image volume.</summary>
public sealed record ImageVolumeSpec
{
    [JsonPropertyName("reference")] public string Reference { get; init; } = "";

    /// <summary>Null: Kubernetes' default.</summary>
    [JsonPropertyName("pullPolicy")] public string? PullPolicy { get; init; }
}
