using System.Text.Json.Serialization;

namespace Redoubt.Control.Resources;

/// <summary>The state of a branch's backup, on both platforms.</summary>
public sealed record BranchBackupStatus
{
    /// <summary>The branch's scripts have not run, so nothing is archived.</summary>
    public const string Waiting = "waiting";

    /// <summary>The first base backup is being written, or storage has not looked at the archive since it started.</summary>
    public const string Starting = "starting";

    /// <summary>Commits reach the archive and can be restored.</summary>
    public const string Restorable = "restorable";

    /// <summary>Commits do not reach the archive; <see cref="Message"/> has the reason.</summary>
    public const string Failing = "failing";

    /// <summary>The backup is turned off, or the volume is gone. The archive stays.</summary>
    public const string Stopped = "stopped";

    /// <summary>One of the constants.</summary>
    [JsonPropertyName("state")] public string? State { get; init; }

    /// <summary>What to restore from.</summary>
    [JsonPropertyName("url")] public string? Url { get; init; }

    /// <summary>The volume under <see cref="Url"/>.</summary>
    [JsonPropertyName("volumeId")] public string? VolumeId { get; init; }

    /// <summary>Earliest LSN that can be restored.</summary>
    [JsonPropertyName("fromLsn")] public string? FromLsn { get; init; }

    /// <summary>Earliest time that can be restored (RFC 3339).</summary>
    [JsonPropertyName("fromTime")] public string? FromTime { get; init; }

    /// <summary>Everything from <see cref="FromLsn"/> up to here can be restored.</summary>
    [JsonPropertyName("lsn")] public string? Lsn { get; init; }

    /// <summary>When the newest archived transaction ended (RFC 3339).</summary>
    [JsonPropertyName("time")] public string? Time { get; init; }

    /// <summary>For how long there has been a commit that is not archived.</summary>
    [JsonPropertyName("lagSeconds")] public long? LagSeconds { get; init; }

    /// <summary>What is wrong, or awaited.</summary>
    [JsonPropertyName("message")] public string? Message { get; init; }
}
