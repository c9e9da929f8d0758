using System.Text.Json.Serialization;

namespace Redoubt.Control.Resources;

/// <summary>One point-in-time replica.</summary>
public sealed record PointInTimeReplicaStatus
{
    /// <summary>Reason of <c>Degraded</c> while a point cannot be shown and nothing else is wrong.</summary>
    public const string FailedReason = "PointInTimeFailed";

    /// <summary>Name of its entry in the spec.</summary>
    [JsonPropertyName("name")] public string Name { get; init; } = "";

    /// <summary><c>starting</c>, <c>ready</c>, <c>unreachable</c>, <c>failed</c> or <c>stopping</c>.</summary>
    [JsonPropertyName("state")] public string State { get; init; } = "";
    [JsonPropertyName("message")] public string? Message { get; init; }

    /// <summary>Name of its Service and of its pod.</summary>
    [JsonPropertyName("service")] public string? Service { get; init; }

    /// <summary>See <see cref="PointInTimeReplicaSpec.Point"/>.</summary>
    [JsonPropertyName("point")] public string? Point { get; init; }
    [JsonPropertyName("lsn")] public string? Lsn { get; init; }

    /// <summary>The volume that the cluster had when the point was first seen.</summary>
    [JsonPropertyName("volumeId")] public string? VolumeId { get; init; }

    /// <summary>The snapshot's LSN when it was first seen. Another snapshot of the same name is not shown.</summary>
    [JsonPropertyName("snapshotLsn")] public string? SnapshotLsn { get; init; }
}
