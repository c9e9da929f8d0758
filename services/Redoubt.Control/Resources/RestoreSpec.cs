using System.Text.Json.Serialization;

namespace Redoubt.Control.Resources;

/// <summary>
/// The archive and recovery target of a new cluster; without <see cref="Lsn"/> and <see cref="Time"/>, the archive's end.
/// </summary>
public sealed class RestoreSpec
{
    [JsonPropertyName("objectStore")] public ObjectStoreSpec ObjectStore { get; set; } = new();

    /// <summary>Id of the source volume, where the store has several.</summary>
    [JsonPropertyName("volumeId")] public string? VolumeId { get; set; }

    /// <summary>In PostgreSQL's notation.</summary>
    [JsonPropertyName("lsn")] public string? Lsn { get; set; }

    /// <summary>RFC 3339.</summary>
    [JsonPropertyName("time")] public string? Time { get; set; }

    /// <summary>Whether the cluster goes on with what is archived, read-only, until <see cref="DatabaseClusterSpec.Promote"/>.</summary>
    [JsonPropertyName("follow")] public bool? Follow { get; set; }
}
