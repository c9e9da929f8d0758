using System.Text.Json.Serialization;

namespace Redoubt.Control.Resources;

/// <summary>A key of a Secret or a ConfigMap in the claim's namespace.</summary>
internal sealed record TenantFile
{
    [JsonPropertyName("path")] public string Path { get; init; } = "";
    [JsonPropertyName("secret")] public string? Secret { get; init; }
    [JsonPropertyName("configMap")] public string? ConfigMap { get; init; }
    [JsonPropertyName("key")] public string Key { get; init; } = "";
    [JsonPropertyName("optional")] public bool Optional { get; init; }
}
