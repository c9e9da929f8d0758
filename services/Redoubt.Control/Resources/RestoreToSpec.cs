using System.Text.Json.Serialization;

namespace Redoubt.Control.Resources;

/// <summary>The target of an in-place restore: one of the cluster's snapshots, an LSN or a time.</summary>
public sealed class RestoreToSpec
{
    /// <summary>Identifies the request. Each id is carried out once.</summary>
    [JsonPropertyName("id")] public string Id { get; set; } = "";

    /// <summary>Name of a DatabaseSnapshot of this cluster.</summary>
    [JsonPropertyName("snapshot")] public string? Snapshot { get; set; }

    /// <summary>In PostgreSQL's notation.</summary>
    [JsonPropertyName("lsn")] public string? Lsn { get; set; }

    /// <summary>RFC 3339.</summary>
    [JsonPropertyName("time")] public string? Time { get; set; }

    /// <summary>Id of the volume to restore; null: the cluster's current volume.</summary>
    [JsonPropertyName("volumeId")] public string? VolumeId { get; set; }

    /// <summary>The same target as a restore from the cluster's archive.</summary>
    public RestoreSpec In(ObjectStoreSpec store, string currentVolume) =>
        new() { ObjectStore = store, VolumeId = VolumeId ?? currentVolume, Lsn = Lsn, Time = Time };
}
