using k8s.Models;
using Redoubt.Control.Resources;

namespace Redoubt.Operator.Planning.Builders;

/// <summary>Records on the claims, which outlast the cluster object, the <c>spec.bootstrap</c> source that they came from.</summary>
internal static class OriginRecord
{
    /// <summary>The record of claims whose cluster has declared no source.</summary>
    public const string None = "none";

    private const string Annotation = "redoubt.dev/origin-v1", DatabaseMark = "redoubt.dev/has-database";

    /// <summary>The origin that a spec declares, beginning with the field's name and without credentials. Null if there is none.</summary>
    public static string? Declared(DatabaseClusterSpec spec) => spec.Bootstrap switch
    {
        { Restore: { } from } => Words(
            "restore", from.ObjectStore.Url.TrimEnd('/'), from.ObjectStore.Endpoint?.TrimEnd('/'), from.VolumeId, from.Lsn, from.Time,
            from.Follow == true ? "follow" : null),
        { Snapshot: { } from } => Words("snapshot", from.Name),
        { Branch: { } from } => Words("branch", from.Name),
        { Import: { } from } => Words(["import", from.SecretName, from.Id, .. from.Databases ?? []]),
        _ => null,
    };

    /// <summary>The field of <c>spec.bootstrap</c> that names the source; null: none does.</summary>
    public static string? Field(DatabaseClusterSpec spec) => Declared(spec)?.Split(' ')[0];

    /// <summary>The origin on the latest volume's claims; null: none, as on claims that release 0.4.0 has retained.</summary>
    public static string? Recorded(ClusterSnapshot seen) => seen.Claims
        .OrderByDescending(claim => Names.StorageGeneration(seen.Cluster.Name(), claim.Name()))
        .Select(claim => claim.Metadata.Annotation(Annotation)).FirstOrDefault(origin => origin is not null);

    /// <summary>Whether the spec asks for a restore or a clone, and the claims record a different origin.</summary>
    public static bool Contradicts(ClusterSnapshot seen) => seen.Cluster.Spec.Bootstrap.Import is null
        && Declared(seen.Cluster.Spec) is { } declared && Recorded(seen) is { } recorded && recorded != declared;

    /// <summary>Whether the volume has had a database, so that empty disks mean lost data. If the status is new, the claims know.</summary>
    public static bool HasDatabase(DatabaseCluster cluster, string volume, IEnumerable<V1PersistentVolumeClaim> claims) =>
        PlanDraft.HadDatabase(cluster.Status)
        || claims.Any(claim => claim.GetLabel(Names.VolumeLabel) == volume && claim.GetAnnotation(DatabaseMark) is not null);

    /// <summary>Records the origin on a claim. A cluster that declares none keeps that of the claims which it has adopted.</summary>
    public static void Mark(PlanDraft draft, CopyState disk, V1PersistentVolumeClaim claim)
    {
        if (HasDatabase(draft.Cluster, draft.VolumeId, draft.Claims))
        {
            claim.Metadata.Annotations[DatabaseMark] = "yes";
        }

        // Not before the claim also says that it lacks pages, or an empty disk would pass for a finished restore.
        if (disk.Claim is not null || draft.Restore is not { Copied: false })
        {
            claim.Metadata.Annotations[Annotation] = Declared(draft.Spec) ?? Recorded(draft.Snapshot) ?? None;
        }
    }

    private static string Words(params string?[] words) => string.Join(' ', words.OfType<string>());
}
