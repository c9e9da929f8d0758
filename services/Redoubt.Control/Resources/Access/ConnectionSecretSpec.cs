using System.Text.Json.Serialization;

namespace Redoubt.Control.Resources;

/// <summary>A Secret that the operator keeps for a role, with the same keys as the application's.</summary>
public sealed record ConnectionSecretSpec
{
    [JsonPropertyName("name")] public string Name { get; init; } = "";

    /// <summary>The database in the URIs; null: the first declared one that the role owns, or else the application's.</summary>
    [JsonPropertyName("database")] public string? Database { get; init; }

    [JsonPropertyName("labels")] public IDictionary<string, string>? Labels { get; init; }

    [JsonPropertyName("annotations")] public IDictionary<string, string>? Annotations { get; init; }
}
