using System.Diagnostics.CodeAnalysis;
using Redoubt.Control.Resources;

namespace Redoubt.Control.Origins;

/// <summary>What a cluster's current volume begins with. The cases are closed: no other type can derive from this one.</summary>
public abstract record VolumeOrigin
{
    private VolumeOrigin()
    {
    }

    /// <summary>The object store that the volume is restored from; null unless the origin is an archive, followed or not.</summary>
    public ObjectStoreSpec? Store => this switch
    {
        Archive archive => archive.Source.ObjectStore,
        Following following => following.Source.ObjectStore,
        _ => null,
    };

    /// <summary>The origin that a manifest asks for.</summary>
    public static VolumeOrigin Of(BootstrapSpec bootstrap) => bootstrap switch
    {
        { Restore: { Follow: true } source } => new Following(source),
        { Restore: { } source } => new Archive(source),
        { Snapshot: { } snapshot } => new Snapshot(snapshot.Name, null),
        { Branch: { } branch } => new Snapshot(branch.Name, null) { IsOfBranch = true },
        _ => new New(),
    };

    /// <summary>
    /// The origin of a resource's current volume: <c>spec.bootstrap</c>, until an in-place restore or a change of the number of
    /// protection groups gives the cluster another volume.
    /// </summary>
    public static VolumeOrigin Of(DatabaseCluster cluster) => cluster.Status switch
    {
        { StorageGeneration: > 1, Restore: { Id: not null, ObjectStore: { } store } restore } =>
            new Archive(new RestoreSpec { ObjectStore = store, VolumeId = restore.VolumeId, Lsn = restore.Lsn }),
        { StorageGeneration: > 1, Restore: { Id: { } id } restore } => new Snapshot(id, restore.Cluster, IsInPlace: true),
        _ => Of(cluster.Spec.Bootstrap) switch
        {
            Snapshot snapshot => snapshot with { Holder = cluster.Status?.Restore?.Cluster },
            var other => other,
        },
    };

    /// <summary>A new volume, which initdb fills.</summary>
    [SuppressMessage("Naming", "CA1711", Justification = "New is the whole name, not a suffix.")]
    [SuppressMessage("Naming", "CA1716", Justification = "Only C# uses this type.")]
    public sealed record New : VolumeOrigin;

    /// <summary>A snapshot, whose pages are copied from the storage processes that hold it.</summary>
    /// <param name="Name">Name of the snapshot; for an in-place restore on Kubernetes, the id of that restore.</param>
    /// <param name="Holder">The cluster that holds it: its name on Kubernetes, its folder locally; null while that is not known.</param>
    /// <param name="IsInPlace">The snapshot is of an earlier volume of the same cluster.</param>
    public sealed record Snapshot(string Name, string? Holder, bool IsInPlace = false) : VolumeOrigin
    {
        /// <summary>If true, <see cref="Name"/> names a DatabaseBranch, and the snapshot is that branch's last state.</summary>
        public bool IsOfBranch { get; init; }
    }

    /// <summary>A recovery target in an archive (PITR).</summary>
    public sealed record Archive(RestoreSpec Source) : VolumeOrigin;

    /// <summary>
    /// An archive that the cluster follows as a standby. On Kubernetes this stays the origin after promotion, so that no pod changes.
    /// </summary>
    public sealed record Following(RestoreSpec Source) : VolumeOrigin;
}
