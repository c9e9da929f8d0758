using System.Text.Json.Serialization;

namespace Redoubt.Control.Resources;

/// <summary>The source that the cluster was restored from. It is resolved once, because all copies must begin at the same LSN.</summary>
public sealed class RestoreStatus
{
    /// <summary>Id of the source volume.</summary>
    [JsonPropertyName("volumeId")] public string VolumeId { get; set; } = "";

    [JsonPropertyName("lsn")] public string Lsn { get; set; } = "";

    /// <summary>When the newest transaction in it ended.</summary>
    [JsonPropertyName("time")] public string? Time { get; set; }

    /// <summary>LSN of the base in the archive that it begins with.</summary>
    [JsonPropertyName("base")] public string? Base { get; set; }

    /// <summary>The cluster whose snapshot it begins with; null: it is an archive.</summary>
    [JsonPropertyName("cluster")] public string? Cluster { get; set; }

    /// <summary>Id of that snapshot in storage, which keeps it as long as it is needed here.</summary>
    [JsonPropertyName("pin")] public string? Pin { get; set; }

    /// <summary>Whether the cluster follows the archive that it was made from; false: it did. Null: it never has.</summary>
    [JsonPropertyName("follows")] public bool? Follows { get; set; }

    /// <summary>During a promotion: the LSN up to which WAL must have arrived first.</summary>
    [JsonPropertyName("until")] public string? Until { get; set; }

    /// <summary>After an in-place restore: the <c>id</c> in <c>spec.restoreTo</c>; null: the cluster was created by the restore.</summary>
    [JsonPropertyName("id")] public string? Id { get; set; }

    /// <summary>After an in-place restore: the DatabaseSnapshot with the state before it.</summary>
    [JsonPropertyName("before")] public string? Before { get; set; }

    /// <summary>Which of the volumes of <see cref="Cluster"/> the snapshot is of; null: the first.</summary>
    [JsonPropertyName("storageGeneration")] public int? StorageGeneration { get; set; }

    /// <summary>Archive used by the last in-place restore; null: it used a snapshot.</summary>
    [JsonPropertyName("objectStore")] public ObjectStoreSpec? ObjectStore { get; set; }

    /// <summary>
    /// The new value after a change of <c>spec.storage.groups</c>. The earlier state is kept only until all pages are copied.
    /// </summary>
    [JsonPropertyName("groups")] public int? Groups { get; set; }

    /// <summary>The new major version, if this volume changes it.</summary>
    [JsonPropertyName("postgresVersion")] public int? PostgresVersion { get; set; }

    /// <summary>For a major upgrade, whose source is a branch: the volume that holds the branch, and where the branch left it.</summary>
    [JsonPropertyName("rootVolumeId")] public string? RootVolumeId { get; set; }
    [JsonPropertyName("rootLsn")] public string? RootLsn { get; set; }

    /// <summary>Whether all pages are copied, so that the source is needed no more.</summary>
    [JsonPropertyName("copied")] public bool Copied { get; set; }

    /// <summary>A modified shallow copy.</summary>
    public RestoreStatus With(Action<RestoreStatus> change)
    {
        var changed = (RestoreStatus)MemberwiseClone();
        change(changed);
        return changed;
    }
}
