using System.Text.Json.Serialization;

namespace Redoubt.Control.Resources;

/// <summary>The database and role that are made for the application when the cluster is new.</summary>
public sealed class ApplicationDatabaseSpec
{
    [JsonPropertyName("name")] public string Name { get; set; } = "app";
    [JsonPropertyName("owner")] public string Owner { get; set; } = "app";

    /// <summary>The source of the owner's password; null: Redoubt generates one.</summary>
    [JsonPropertyName("passwordSecret")] public PasswordSecretSpec? PasswordSecret { get; set; }

    [JsonPropertyName("extensions")] public IList<string>? Extensions { get; set; }
}
