using System.Text.Json.Serialization;

namespace Redoubt.Control.Resources;

/// <summary>A copy on a node that no <see cref="PoolClaim"/> names.</summary>
internal sealed record UnclaimedCopy
{
    [JsonPropertyName("placement")] public string Placement { get; init; } = "";
    [JsonPropertyName("node")] public string Node { get; init; } = "";
    [JsonPropertyName("volume")] public string Volume { get; init; } = "";
    [JsonPropertyName("owner")] public string Owner { get; init; } = "";
    [JsonPropertyName("empty")] public bool? Empty { get; init; }
}
