using System.Text.Json.Serialization;

namespace Redoubt.Control.Resources.Monitoring;

/// <summary>The key of a ConfigMap or a Secret that holds a file of custom queries.</summary>
public sealed record QueryFileSpec
{
    [JsonPropertyName("name")] public string Name { get; init; } = "";

    [JsonPropertyName("key")] public string Key { get; init; } = "";
}
