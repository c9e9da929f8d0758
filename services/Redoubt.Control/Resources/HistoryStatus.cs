using System.Text.Json.Serialization;

namespace Redoubt.Control.Resources;

/// <summary>How far back a cluster reaches, with or without a history window.</summary>
public sealed class HistoryStatus
{
    /// <summary>The length that is asked for, such as <c>1d</c>, or <see cref="HistorySpec.Off"/>.</summary>
    [JsonPropertyName("window")] public string? Window { get; set; }

    /// <summary>Earliest time at which a branch can begin (RFC 3339); null before the first commit, and without a write quorum.</summary>
    [JsonPropertyName("fromTime")] public string? FromTime { get; set; }

    /// <summary>Earliest LSN at which a branch can begin; null without a write quorum.</summary>
    [JsonPropertyName("fromLsn")] public string? FromLsn { get; set; }

    /// <summary>Bytes of WAL and old page versions, on the copy that has the most. The versions are estimated.</summary>
    [JsonPropertyName("bytes")] public long? Bytes { get; set; }

    /// <summary>The size limit in force, on the copy that has the lowest.</summary>
    [JsonPropertyName("maxBytes")] public long? MaxBytes { get; set; }

    /// <summary>Why it is shorter than asked, one of <see cref="Status.HistoryLimits"/>; null: nothing has shortened it.</summary>
    [JsonPropertyName("limitedBy")] public string? LimitedBy { get; set; }

    /// <summary>That reason, and what to do; null while there is nothing to do.</summary>
    [JsonPropertyName("message")] public string? Message { get; set; }
}
