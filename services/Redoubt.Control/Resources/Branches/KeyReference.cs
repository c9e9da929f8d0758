using System.Text.Json.Serialization;

namespace Redoubt.Control.Resources;

/// <summary>An entry of a ConfigMap or a Secret in the same namespace.</summary>
public sealed record KeyReference
{
    [JsonPropertyName("name")] public string Name { get; init; } = "";

    [JsonPropertyName("key")] public string Key { get; init; } = "";
}
