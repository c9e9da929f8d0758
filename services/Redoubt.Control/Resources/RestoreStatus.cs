using System.Text.Json.Serialization;

namespace Redoubt.Control.Resources;

/// <summary>What the cluster was made from. It is found out once: all copies must begin with the same moment.</summary>
public sealed class RestoreStatus
{
    /// <summary>Volume that it was.</summary>
    [JsonPropertyName("volumeId")] public string VolumeId { get; set; } = "";

    /// <summary>The moment.</summary>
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

    /// <summary>Of a cluster that is being promoted: all up to this LSN has to be there first.</summary>
    [JsonPropertyName("until")] public string? Until { get; set; }

    /// <summary>Of a cluster that was put back: the <c>id</c> in <c>spec.restoreTo</c>; null: it was made so.</summary>
    [JsonPropertyName("id")] public string? Id { get; set; }

    /// <summary>Of a cluster that was put back: the DatabaseSnapshot that keeps what it was until then.</summary>
    [JsonPropertyName("before")] public string? Before { get; set; }

    /// <summary>Which of the volumes of <see cref="Cluster"/> the snapshot is of; null: the first.</summary>
    [JsonPropertyName("storageGeneration")] public int? StorageGeneration { get; set; }

    /// <summary>Of a cluster that was put back: the archive that has the moment; null: it is a snapshot.</summary>
    [JsonPropertyName("objectStore")] public ObjectStoreSpec? ObjectStore { get; set; }

    /// <summary>
    /// Of a cluster whose <c>spec.storage.groups</c> has changed: how many there are from then on. What it was until then is kept only
    /// until all pages are copied.
    /// </summary>
    [JsonPropertyName("groups")] public int? Groups { get; set; }

    /// <summary>Of a cluster that gets another major version with this volume: that version.</summary>
    [JsonPropertyName("postgresVersion")] public int? PostgresVersion { get; set; }

    /// <summary>Of a major upgrade, whose source is a branch: the volume that holds the branch, and where the branch left it.</summary>
    [JsonPropertyName("rootVolumeId")] public string? RootVolumeId { get; set; }
    [JsonPropertyName("rootLsn")] public string? RootLsn { get; set; }

    /// <summary>Whether all pages are copied, so that the source is needed no more.</summary>
    [JsonPropertyName("copied")] public bool Copied { get; set; }

    /// <summary>The same with a change.</summary>
    public RestoreStatus With(Action<RestoreStatus> change)
    {
        var changed = (RestoreStatus)MemberwiseClone();
        change(changed);
        return changed;
    }
}
