using System.Text.Json;
using k8s;
using k8s.Models;
using Redoubt.Control.Resources;
using Redoubt.Protocol;

namespace Redoubt.Operator.Planning.Adoption;

/// <summary>
/// Reads the annotations on one volume's claims: orders to delete data, and the list of a kept volume's snapshots. Claims last as long as
/// the data, so an order outlives the deleted object and can be given while storage is stopped (docs/decisions/0230).
/// </summary>
/// <param name="Generation">The volume's number among the cluster's volumes, starting at 1.</param>
/// <param name="Claims">The volume's claims. An annotation on any of them counts.</param>
public sealed record VolumeLedger(string Id, int Generation, IReadOnlyList<V1PersistentVolumeClaim> Claims)
{
    /// <summary>Prefixes of the annotation keys that order a deletion. The id of what is to be deleted follows.</summary>
    public const string SnapshotOrder = "delete.redoubt.dev/snapshot-";
    public const string BranchOrder = "delete.redoubt.dev/branch-";
    public const string VolumeOrder = "delete.redoubt.dev/volume-";

    /// <summary>
    /// Prefix, before the pin, that marks a snapshot which another cluster copies. The value is the uid of the cluster that saw the reader.
    /// If it differs, the cluster is from a backup and the reader may yet follow, so its absence releases nothing.
    /// </summary>
    public const string ReaderMark = "copied.redoubt.dev/snapshot-";

    /// <summary>The only annotation value that counts as an order.</summary>
    public const string Yes = "yes";

    /// <summary>The annotation that stores <see cref="Snapshots"/>.</summary>
    public const string SnapshotsAnnotation = "redoubt.dev/snapshots-v1";

    /// <summary>The snapshots that a kept volume's storage has listed, or null until it has been asked.</summary>
    public IReadOnlyList<StoredSnapshot>? Snapshots => field ??= Claims.Select(SnapshotsOn).FirstOrDefault(list => list is not null);

    /// <summary>Whether the volume is to be deleted, by an order for the volume or for each of its snapshots.</summary>
    public bool IsReleased => Has(VolumeOrder + Id) || (Snapshots is [_, ..] all && all.All(IsOrdered));

    /// <summary>The volumes of a cluster, oldest first.</summary>
    public static List<VolumeLedger> Of(string cluster, IEnumerable<V1PersistentVolumeClaim> claims) =>
    [
        .. claims.Where(c => c.Metadata.DeletionTimestamp is null)
            .GroupBy(c => (Id: c.Metadata.Label(Names.VolumeLabel), Generation: Names.StorageGeneration(cluster, c.Name())))
            .Where(v => v.Key is { Id: not null, Generation: > 0 }).OrderBy(v => v.Key.Generation)
            .Select(v => new VolumeLedger(v.Key.Id!, v.Key.Generation, [.. v])),
    ];

    /// <summary>Whether the volume was made for a major upgrade that has not switched to it.</summary>
    public bool IsReserved() => Claims.All(c => c.Metadata.Label(Names.ReservedLabel) is not null);

    public bool HasQuorum(DatabaseCluster cluster) => Claims.Count >= VolumeShape.ForCopies(cluster.Spec.Storage.Copies).WriteQuorum;

    /// <summary>Whether an in-place restore has replaced it before PostgreSQL ever opened it.</summary>
    public bool IsDiscardedBy(DatabaseCluster cluster) =>
        cluster.Status?.Restore is { Id: not null, Before: null } restore && Generation == Names.StorageGeneration(cluster) - 1
        && Id != (restore.RootVolumeId ?? restore.VolumeId);

    /// <summary>Whether this is a kept volume whose storage has yet to list its snapshots.</summary>
    public bool IsUnlisted(DatabaseCluster cluster) =>
        Generation < Names.StorageGeneration(cluster) && Snapshots is null && !IsReleased && !IsDiscardedBy(cluster);

    /// <summary>Whether an unlisted volume still has its objects. One that names it cannot have been adopted.</summary>
    public bool HasKeptItsObjects(IEnumerable<DatabaseSnapshot> objects) =>
        objects.Any(s => s.Status?.VolumeId == Id) || Ordered(SnapshotOrder).Count > 0;

    /// <summary>Whether the snapshot had a reader before the cluster's object was created again. See <see cref="ReaderMark"/>.</summary>
    public bool AwaitsReader(StoredSnapshot snapshot, DatabaseCluster cluster) =>
        Claims.Any(c => c.Metadata.Annotation(ReaderMark + snapshot.Pin) is { } uid && uid != cluster.Uid());

    public bool Has(string order) => Claims.Any(c => c.Metadata.Annotation(order) == Yes);

    /// <summary>An object that was deleted before it knew its pin has left an order with its name in storage.</summary>
    public bool IsOrdered(StoredSnapshot snapshot) => Has(SnapshotOrder + snapshot.Pin) || Has(SnapshotOrder + snapshot.Name);

    public List<string> Ordered(string kind) =>
    [
        .. Claims.SelectMany(c => c.Metadata.Annotations?.AsEnumerable() ?? [])
            .Where(a => a.Value == Yes && a.Key.StartsWith(kind, StringComparison.Ordinal)).Select(a => a.Key[kind.Length..]).Distinct(),
    ];

    /// <summary>The kubectl command with which a user gives an order.</summary>
    public string Command(string order) => AnnotateCommand($"{order}={Yes}");

    public string AnnotateCommand(string change) =>
        $"kubectl -n {Claims[0].Namespace()} annotate {Claims.Kinds()} -l {Names.VolumeLabel}={Id} --overwrite {change}";

    private static List<StoredSnapshot>? SnapshotsOn(V1PersistentVolumeClaim claim)
    {
        try
        {
            return claim.Metadata.Annotation(SnapshotsAnnotation) is { } text
                && KubernetesJson.Deserialize<List<StoredSnapshot>>(text) is { } all
                && all.TrueForAll(s => s is { Pin: not null, Name: not null }) ? all : null;
        }
        catch (JsonException)
        {
            return null;
        }
    }
}
