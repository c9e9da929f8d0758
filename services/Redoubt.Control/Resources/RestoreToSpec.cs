using System.Text.Json.Serialization;

namespace Redoubt.Control.Resources;

/// <summary>An earlier moment of a cluster that runs: one of its snapshots, an LSN or a time.</summary>
public sealed class RestoreToSpec
{
    /// <summary>Names the request: it is met once, and a new one has another id.</summary>
    [JsonPropertyName("id")] public string Id { get; set; } = "";

    /// <summary>Name of a DatabaseSnapshot of this cluster.</summary>
    [JsonPropertyName("snapshot")] public string? Snapshot { get; set; }

    /// <summary>In PostgreSQL's notation.</summary>
    [JsonPropertyName("lsn")] public string? Lsn { get; set; }

    /// <summary>RFC 3339.</summary>
    [JsonPropertyName("time")] public string? Time { get; set; }

    /// <summary>Id of the volume that the moment is of; null: the one that the cluster has now.</summary>
    [JsonPropertyName("volumeId")] public string? VolumeId { get; set; }

    /// <summary>How the moment is looked for in the cluster's archive.</summary>
    /// <param name="currentVolume">Id of the volume that the cluster has now.</param>
    public RestoreSpec In(ObjectStoreSpec store, string currentVolume) =>
        new() { ObjectStore = store, VolumeId = VolumeId ?? currentVolume, Lsn = Lsn, Time = Time };
}
