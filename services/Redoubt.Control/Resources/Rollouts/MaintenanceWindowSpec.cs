using System.Text.Json.Serialization;

namespace Redoubt.Control.Resources;

/// <summary>A recurring maintenance window.</summary>
public sealed record MaintenanceWindowSpec
{
    /// <summary>When the window opens, as a cron expression.</summary>
    [JsonPropertyName("schedule")] public string Schedule { get; init; } = "";

    /// <summary>How long it stays open, for example <c>2h</c>.</summary>
    [JsonPropertyName("duration")] public string Duration { get; init; } = "";

    /// <summary>The IANA time zone of <see cref="Schedule"/>; null: UTC.</summary>
    [JsonPropertyName("timeZone")] public string? TimeZone { get; init; }
}
