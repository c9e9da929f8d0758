using System.Text.Json.Serialization;

namespace Redoubt.Control.Resources;

/// <summary>When snapshots are made, and how many stay.</summary>
public sealed class SnapshotScheduleSpec
{
    /// <summary>Name of the DatabaseCluster, in the same namespace.</summary>
    [JsonPropertyName("cluster")] public string Cluster { get; set; } = "";

    /// <summary>Five fields as cron has them, or <c>@daily</c> and its like; UTC.</summary>
    [JsonPropertyName("schedule")] public string Schedule { get; set; } = "";

    /// <summary>How many of the newest snapshots are kept.</summary>
    [JsonPropertyName("keep")] public int Keep { get; set; } = 7;

    /// <summary>Whether none is made for now.</summary>
    [JsonPropertyName("paused")] public bool Paused { get; set; }
}
