using System.Text.Json.Serialization;

namespace Redoubt.Control.Resources;

/// <summary>The source that the cluster was restored from. It is resolved once, because all copies must begin at the same LSN.</summary>
public sealed class RestoreStatus
{
    /// <summary>Id of the source volume.</summary>
    [JsonPropertyName("volumeId")] public string VolumeId { get; set; } = "";

    [JsonPropertyName("lsn")] public string Lsn { get; set; } = "";

    /// <summary>When the newest restored transaction ended.</summary>
    [JsonPropertyName("time")] public string? Time { get; set; }

    /// <summary>LSN of the archive's base backup from which the restore begins.</summary>
    [JsonPropertyName("base")] public string? Base { get; set; }

    /// <summary>The cluster whose snapshot is the source; null: the source is an archive.</summary>
    [JsonPropertyName("cluster")] public string? Cluster { get; set; }

    /// <summary>Id of that snapshot's pin. Storage keeps the snapshot as long as this restore needs it.</summary>
    [JsonPropertyName("pin")] public string? Pin { get; set; }

    /// <summary>True: the cluster follows the archive that it was restored from. False: it did so earlier. Null: it never has.</summary>
    [JsonPropertyName("follows")] public bool? Follows { get; set; }

    /// <summary>During a promotion: the LSN up to which WAL must arrive before the cluster is promoted.</summary>
    [JsonPropertyName("until")] public string? Until { get; set; }

    /// <summary>After an in-place restore: the <c>id</c> in <c>spec.restoreTo</c>; null: the cluster was created by the restore.</summary>
    [JsonPropertyName("id")] public string? Id { get; set; }

    /// <summary>After an in-place restore: the DatabaseSnapshot that holds the state from before the restore.</summary>
    [JsonPropertyName("before")] public string? Before { get; set; }

    /// <summary>Which volume of <see cref="Cluster"/> the snapshot belongs to, counted from 1; null: the first.</summary>
    [JsonPropertyName("storageGeneration")] public int? StorageGeneration { get; set; }

    /// <summary>Archive used by the last in-place restore; null: it used a snapshot.</summary>
    [JsonPropertyName("objectStore")] public ObjectStoreSpec? ObjectStore { get; set; }

    /// <summary>
    /// The new value after a change of <c>spec.storage.groups</c>. The earlier state is kept only until all pages are copied.
    /// </summary>
    [JsonPropertyName("groups")] public int? Groups { get; set; }

    /// <summary>The major version of PostgreSQL, if this volume has another one than the volume before it.</summary>
    [JsonPropertyName("postgresVersion")] public int? PostgresVersion { get; set; }

    /// <summary>For a major upgrade, whose source is a branch: the volume that holds the branch, and where the branch left it.</summary>
    [JsonPropertyName("rootVolumeId")] public string? RootVolumeId { get; set; }
    [JsonPropertyName("rootLsn")] public string? RootLsn { get; set; }

    /// <summary>Whether all pages are copied, so that the source is no longer needed.</summary>
    [JsonPropertyName("copied")] public bool Copied { get; set; }

    /// <summary>A modified shallow copy.</summary>
    public RestoreStatus With(Action<RestoreStatus> change)
    {
        var changed = (RestoreStatus)MemberwiseClone();
        change(changed);
        return changed;
    }
}
