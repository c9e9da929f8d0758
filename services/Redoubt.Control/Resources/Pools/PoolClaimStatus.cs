using System.Text.Json.Serialization;

namespace Redoubt.Control.Resources;

/// <summary>The state of a claim's copy, as the pool reports it.</summary>
internal sealed record PoolClaimStatus
{
    [JsonPropertyName("claimUid")] public string? ClaimUid { get; init; }
    [JsonPropertyName("phase")] public string? Phase { get; init; }
    [JsonPropertyName("message")] public string? Message { get; init; }
    [JsonPropertyName("run")] public long? Run { get; init; }
    [JsonPropertyName("quotaBytes")] public long? QuotaBytes { get; init; }
    [JsonPropertyName("podAddress")] public string? PodAddress { get; init; }
    [JsonPropertyName("serviceAddress")] public string? ServiceAddress { get; init; }
    [JsonPropertyName("machine")] public string? Machine { get; init; }
    [JsonPropertyName("moveTo")] public string? MoveTo { get; init; }
    [JsonPropertyName("moveReason")] public string? MoveReason { get; init; }
    [JsonPropertyName("laterVolume")] public string? LaterVolume { get; init; }
}
