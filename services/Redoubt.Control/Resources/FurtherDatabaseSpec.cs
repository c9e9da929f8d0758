using System.Text.Json.Serialization;

namespace Redoubt.Control.Resources;

/// <summary>A declared database in addition to the application's.</summary>
public sealed class FurtherDatabaseSpec
{
    [JsonPropertyName("name")] public string Name { get; set; } = "";
    [JsonPropertyName("owner")] public string? Owner { get; set; }
    [JsonPropertyName("extensions")] public IList<string>? Extensions { get; set; }
}
