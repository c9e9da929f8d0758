using System.Text.Json.Serialization;

namespace Redoubt.Control.Resources;

/// <summary>How a test restore ended.</summary>
public sealed record VerifyResult
{
    public const string Succeeded = "Succeeded";
    public const string Failed = "Failed";

    /// <summary><see cref="Succeeded"/> or <see cref="Failed"/>.</summary>
    [JsonPropertyName("result")] public string? Result { get; init; }
    [JsonPropertyName("message")] public string? Message { get; init; }
    [JsonPropertyName("completionTime")] public DateTime? CompletionTime { get; init; }
    [JsonPropertyName("durationSeconds")] public long? DurationSeconds { get; init; }

    /// <summary>The recovery target; null: none was found.</summary>
    [JsonPropertyName("lsn")] public string? Lsn { get; init; }

    /// <summary>Commit time of the newest transaction up to <see cref="Lsn"/> (RFC 3339).</summary>
    [JsonPropertyName("time")] public string? Time { get; init; }
}
