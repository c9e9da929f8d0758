using System.Text.Json.Serialization;

namespace Redoubt.Control.Resources;

/// <summary>The range that a cluster's archive can restore, and the lag of archiving.</summary>
public sealed class ArchiveStatus
{
    /// <summary>Earliest LSN that can be restored.</summary>
    [JsonPropertyName("fromLsn")] public string? FromLsn { get; set; }

    /// <summary>Earliest time that can be restored (RFC 3339).</summary>
    [JsonPropertyName("fromTime")] public string? FromTime { get; set; }

    /// <summary>Everything from <see cref="FromLsn"/> up to here can be restored.</summary>
    [JsonPropertyName("lsn")] public string? Lsn { get; set; }

    /// <summary>When the newest transaction in it ended (RFC 3339).</summary>
    [JsonPropertyName("time")] public string? Time { get; set; }

    /// <summary>For how long there has been a commit that is not in it.</summary>
    [JsonPropertyName("lagSeconds")] public long? LagSeconds { get; set; }

    /// <summary><see cref="LagSeconds"/> for <c>kubectl get</c>, such as <c>0s</c>; otherwise <c>none</c> or <c>failing</c>.</summary>
    [JsonPropertyName("age")] public string? Age { get; set; }

    /// <summary>Whether the newest base backup was read back and compared with a storage copy.</summary>
    [JsonPropertyName("baseConfirmed")] public bool? BaseConfirmed { get; set; }

    /// <summary>Estimated time until a restore to the end of the archive answers queries.</summary>
    [JsonPropertyName("estimatedRestoreSeconds")] public long? EstimatedRestoreSeconds { get; set; }
}
