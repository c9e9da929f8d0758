using System.Text.Json.Serialization;

namespace Redoubt.Control.Resources;

/// <summary>The state of a branch's backup, on Kubernetes and in a local cluster.</summary>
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

    /// <summary>One of the constants above, such as <see cref="Restorable"/>.</summary>
    [JsonPropertyName("state")] public string? State { get; init; }

    /// <summary>The URL of the archive from which the branch can be restored.</summary>
    [JsonPropertyName("url")] public string? Url { get; init; }

    /// <summary>The id of the branch's volume in the archive at <see cref="Url"/>.</summary>
    [JsonPropertyName("volumeId")] public string? VolumeId { get; init; }

    /// <summary>Earliest LSN that can be restored.</summary>
    [JsonPropertyName("fromLsn")] public string? FromLsn { get; init; }

    /// <summary>Earliest time that can be restored (RFC 3339).</summary>
    [JsonPropertyName("fromTime")] public string? FromTime { get; init; }

    /// <summary>Latest LSN that can be restored. Every point from <see cref="FromLsn"/> up to it can be restored.</summary>
    [JsonPropertyName("lsn")] public string? Lsn { get; init; }

    /// <summary>When the newest archived transaction ended (RFC 3339).</summary>
    [JsonPropertyName("time")] public string? Time { get; init; }

    /// <summary>For how long the oldest commit that is not archived has been waiting.</summary>
    [JsonPropertyName("lagSeconds")] public long? LagSeconds { get; init; }

    /// <summary>What is wrong, or what the backup is waiting for.</summary>
    [JsonPropertyName("message")] public string? Message { get; init; }
}
