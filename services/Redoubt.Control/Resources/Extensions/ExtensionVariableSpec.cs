using System.Text.Json.Serialization;

namespace Redoubt.Control.Resources;

/// <summary>An environment variable that PostgreSQL gets for an extension.</summary>
public sealed record ExtensionVariableSpec
{
    [JsonPropertyName("name")] public string Name { get; init; } = "";

    /// <summary><c>${image_root}</c> stands for the folder in which the image is mounted, and <c>$${</c> for <c>${</c>.</summary>
    [JsonPropertyName("value")] public string Value { get; init; } = "";
}
