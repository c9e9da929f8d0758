using System.Text.Json.Serialization;

namespace Redoubt.Control.Resources;

/// <summary>The test restores of <c>spec.objectStore.verify</c>. All their state is here, so that any operator can continue one.</summary>
public sealed record VerifyStatus
{
    /// <summary>One of <see cref="VerifyPhases"/>.</summary>
    [JsonPropertyName("phase")] public string? Phase { get; init; }

    /// <summary>The phase as a sentence.</summary>
    [JsonPropertyName("message")] public string? Message { get; init; }

    /// <summary>The schedule that <see cref="NextTime"/> was computed from.</summary>
    [JsonPropertyName("schedule")] public string? Schedule { get; init; }

    /// <summary>When the next test restore is due; null while one runs.</summary>
    [JsonPropertyName("nextTime")] public DateTime? NextTime { get; init; }

    /// <summary>When the running test restore began; null: none runs.</summary>
    [JsonPropertyName("startTime")] public DateTime? StartTime { get; init; }

    /// <summary>The end of the archive when the running test restore began. It has to reach this LSN.</summary>
    [JsonPropertyName("expectedLsn")] public string? ExpectedLsn { get; init; }

    [JsonPropertyName("last")] public VerifyResult? Last { get; init; }

    [JsonPropertyName("lastSuccessTime")] public DateTime? LastSuccessTime { get; init; }
}
