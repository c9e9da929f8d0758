using System.Text.Json.Serialization;

namespace Redoubt.Control.Resources;

/// <summary>The snapshot that a new cluster begins with.</summary>
public sealed class SnapshotSourceSpec
{
    /// <summary>Name of the DatabaseSnapshot, in the same namespace.</summary>
    [JsonPropertyName("name")] public string Name { get; set; } = "";
}
