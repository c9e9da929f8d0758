using System.Text.Json.Serialization;

namespace Redoubt.Control.Resources;

/// <summary>A declared extension of a database. A manifest has its name alone, or an object.</summary>
[JsonConverter(typeof(DatabaseExtensionConverter))]
public sealed record DatabaseExtensionSpec
{
    [JsonPropertyName("name")] public string Name { get; init; } = "";

    /// <summary>Null: a new extension gets its default version, and an existing one keeps its own.</summary>
    [JsonPropertyName("version")] public string? Version { get; init; }

    /// <summary>The schema of the extension's objects.</summary>
    [JsonPropertyName("schema")] public string? Schema { get; init; }

    /// <summary><c>present</c>, or <c>absent</c> to drop the extension; null: present.</summary>
    [JsonPropertyName("ensure")] public string? Ensure { get; init; }

    /// <summary>Why the entry is refused, with the remedy; null: it is valid. No part of a refused entry is applied.</summary>
    internal string? Problem { get; init; }

    /// <summary>The JSON of a refused entry, which is passed on unchanged.</summary>
    internal string? Written { get; init; }

    public static implicit operator DatabaseExtensionSpec(string name) => new() { Name = name };
}
