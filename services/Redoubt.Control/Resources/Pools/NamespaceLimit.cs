using System.Text.Json.Serialization;

namespace Redoubt.Control.Resources;

/// <summary>The limit of one namespace in a pool, in place of the default.</summary>
internal sealed record NamespaceLimit
{
    [JsonPropertyName("name")] public string Name { get; init; } = "";
    [JsonPropertyName("limit")] public string Limit { get; init; } = "";
}
