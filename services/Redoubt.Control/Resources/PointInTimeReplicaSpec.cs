using System.Globalization;
using System.Text.Json.Serialization;

namespace Redoubt.Control.Resources;

/// <summary>A replica that stays at a snapshot, an LSN or a time.</summary>
public sealed record PointInTimeReplicaSpec
{
    /// <summary>Begins the name of its local process, and follows the cluster's name in that of its pod and Service.</summary>
    public const string Prefix = "at-";

    [JsonPropertyName("name")] public string Name { get; init; } = "";

    /// <summary>Name of a snapshot of this cluster.</summary>
    [JsonPropertyName("snapshot")] public string? Snapshot { get; init; }

    /// <summary>In PostgreSQL's notation.</summary>
    [JsonPropertyName("lsn")] public string? Lsn { get; init; }

    /// <summary>RFC 3339.</summary>
    [JsonPropertyName("time")] public string? Time { get; init; }

    /// <summary>The point as it is written.</summary>
    public string Point() => Snapshot ?? Lsn ?? Time ?? "";

    /// <summary>Why the time cannot be shown now; null: it can, or the point is no time. An agent would show the end of the WAL.</summary>
    public string? AgainstTime(DateTimeOffset now, bool isStandby) => Time switch
    {
        null => null,
        _ when !DateTimeOffset.TryParse(Time, CultureInfo.InvariantCulture, out _) => "that is not a valid date",
        _ when DateTimeOffset.Parse(Time, CultureInfo.InvariantCulture) > now => "that time is in the future",
        _ when isStandby => "a standby cluster may lack commits before that time, so it takes only an LSN or a snapshot",
        _ => null,
    };
}
