using System.Text.Json.Serialization;

namespace Redoubt.Control.Resources;

/// <summary>A password in a Secret of the user's own. Redoubt only reads that Secret.</summary>
public sealed record PasswordSecretSpec
{
    [JsonPropertyName("name")] public string Name { get; init; } = "";

    [JsonPropertyName("key")] public string Key { get; init; } = "password";
}
