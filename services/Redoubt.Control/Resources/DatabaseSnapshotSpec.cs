using System.Text.Json.Serialization;

namespace Redoubt.Control.Resources;

/// <summary>Names the cluster of which a snapshot is taken.</summary>
public sealed class DatabaseSnapshotSpec
{
    /// <summary>Name of the DatabaseCluster, in the same namespace.</summary>
    [JsonPropertyName("cluster")] public string Cluster { get; set; } = "";
}
