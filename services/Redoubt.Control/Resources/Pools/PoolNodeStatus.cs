using System.Text.Json.Serialization;

namespace Redoubt.Control.Resources;

/// <summary>One node of a pool.</summary>
internal sealed record PoolNodeStatus
{
    [JsonPropertyName("name")] public string Name { get; init; } = "";
    [JsonPropertyName("zone")] public string? Zone { get; init; }
    [JsonPropertyName("state")] public string State { get; init; } = "";
    [JsonPropertyName("copies")] public int Copies { get; init; }
}
