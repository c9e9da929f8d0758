using System.Text.Json.Serialization;

namespace Redoubt.Control.Resources;

/// <summary>A folder on a user's volume that gets a stream's events.</summary>
public sealed record StreamFolderSpec
{
    /// <summary>A PersistentVolumeClaim in the same namespace.</summary>
    [JsonPropertyName("claimName")] public string ClaimName { get; init; } = "";

    /// <summary>Relative to the volume's root; null: the stream's name.</summary>
    [JsonPropertyName("path")] public string? Path { get; init; }
}
