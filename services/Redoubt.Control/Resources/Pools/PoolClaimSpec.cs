using System.Text.Json.Serialization;

namespace Redoubt.Control.Resources;

/// <summary>The spec of a claim. The cluster writes pool, size and run. The pool binds it here, because backups drop a status.</summary>
internal sealed record PoolClaimSpec
{
    [JsonPropertyName("pool")] public string Pool { get; init; } = "";
    [JsonPropertyName("size")] public string Size { get; init; } = "";
    [JsonPropertyName("node")] public string? Node { get; init; }
    [JsonPropertyName("placement")] public string? Placement { get; init; }
    [JsonPropertyName("run")] public TenantRun? Run { get; init; }
}
