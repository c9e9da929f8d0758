using System.Text.Json.Serialization;

namespace Redoubt.Control.Resources;

/// <summary>A declared schema of a database.</summary>
public sealed record DatabaseSchemaSpec
{
    [JsonPropertyName("name")] public string Name { get; init; } = "";

    /// <summary>Null: a new schema gets the database's owner, and an existing one keeps its own.</summary>
    [JsonPropertyName("owner")] public string? Owner { get; init; }

    /// <summary><c>present</c>, or <c>absent</c> to drop the schema; null: present.</summary>
    [JsonPropertyName("ensure")] public string? Ensure { get; init; }
}
