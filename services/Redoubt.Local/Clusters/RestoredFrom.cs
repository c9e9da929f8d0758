using Redoubt.Control.Origins;
using Redoubt.Control.Resources;

namespace Redoubt.Local.Clusters;

/// <summary>What a cluster is being made from, as long as pages are missing.</summary>
/// <param name="Cluster">Name of the cluster, or URL of the archive.</param>
/// <param name="Folder">The cluster's folder; null: it is an archive.</param>
/// <param name="Volume">Its volume.</param>
/// <param name="Snapshot">Name of the snapshot that was asked for, or the LSN.</param>
/// <param name="Pin">Id of the pin that keeps its versions for this cluster.</param>
/// <param name="PinName">Name of that pin.</param>
/// <param name="Groups">How many protection groups that cluster has; 0: as many as this one.</param>
public sealed record RestoredFrom(string Cluster, string? Folder, Guid Volume, string Snapshot, string? Pin, string? PinName, int Groups = 0)
{
    /// <summary>Name of the branch that is being detached, whose volume <see cref="Volume"/> is; null: the source is no branch.</summary>
    public string? Branch { get; init; }

    /// <summary>Volume of the cluster that has that branch.</summary>
    public Guid? Root { get; init; }

    /// <summary>The <see cref="Folder"/> of a source that is a kept volume of the same cluster.</summary>
    public const string OwnFolder = ".";

    /// <summary>Whether the source is such a volume.</summary>
    internal bool IsOwn => Folder == OwnFolder;

    /// <summary>Volume of the cluster in <see cref="Folder"/>.</summary>
    internal Guid ClusterVolume => Root ?? Volume;

    /// <summary>Which kind of source it is.</summary>
    internal VolumeOrigin Origin => Folder is not null ? new VolumeOrigin.Snapshot(Snapshot, Folder)
        : new VolumeOrigin.Archive(new RestoreSpec { ObjectStore = new ObjectStoreSpec { Url = Cluster }, VolumeId = Volume.ToString("D"), Lsn = Snapshot });
}
