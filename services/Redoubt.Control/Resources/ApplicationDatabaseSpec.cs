using System.Text.Json.Serialization;

namespace Redoubt.Control.Resources;

/// <summary>The database and role that are made for the application when the cluster is new.</summary>
public sealed class ApplicationDatabaseSpec
{
    [JsonPropertyName("name")] public string Name { get; set; } = "app";
    [JsonPropertyName("owner")] public string Owner { get; set; } = "app";

    /// <summary>The source of the owner's password; null: Redoubt generates one.</summary>
    [JsonPropertyName("passwordSecret")] public PasswordSecretSpec? PasswordSecret { get; set; }

    [JsonPropertyName("extensions")] public IList<DatabaseExtensionSpec>? Extensions { get; set; }
    [JsonPropertyName("schemas")] public IList<DatabaseSchemaSpec>? Schemas { get; set; }

    /// <summary>Statements that run once in the database of a new cluster.</summary>
    [JsonPropertyName("postInitSQL")] public IList<string>? PostInitSql { get; set; }
}
