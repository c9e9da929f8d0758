using System.Text.Json.Serialization;

namespace Redoubt.Control.Resources;

/// <summary>What a snapshot is of.</summary>
public sealed class DatabaseSnapshotSpec
{
    /// <summary>Name of the DatabaseCluster, in the same namespace.</summary>
    [JsonPropertyName("cluster")] public string Cluster { get; set; } = "";
}
