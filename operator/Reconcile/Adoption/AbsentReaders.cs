using System.Text;
using System.Text.Json;
using k8s.Models;
using Redoubt.Control.Restores;
using Redoubt.Operator.Planning;
using Redoubt.Operator.Planning.Adoption;
using Redoubt.Operator.Planning.Builders;
using Redoubt.Operator.Runtime;

namespace Redoubt.Operator.Reconcile.Adoption;

/// <summary>
/// Finds clusters that still lack pages of a snapshot and have not got their status back. Their record names the snapshot. Before it
/// exists, their claims and their ConfigMap do, which Velero restores ahead of custom resources.
/// </summary>
internal static class AbsentReaders
{
    /// <summary>The snapshots that such clusters of a namespace need.</summary>
    public static IEnumerable<(string Volume, string Pin)> In(ObjectCaches caches, string ns)
    {
        var recorded = caches.Clusters.All.Where(c => c.Namespace() == ns && ClusterAdoption.IsPending(c))
            .Select(c => ObjectRecord.On(c).Cluster?.Restore).Where(r => r is { Copied: false, Pin: not null });
        var restored = caches.ConfigMaps.All.Where(map => map.Namespace() == ns).Select(DocumentIn).Where(d => d?.Pin is not null);
        var retained = UnfinishedClaims(caches, ns).Select(ClaimBuilder.CloneSourceOf).Where(source => source is not null);
        return recorded.Concat(retained).Select(r => (r!.VolumeId, r.Pin!)).Concat(restored.Select(d => (d!.Volume, d.Pin!)));
    }

    /// <summary>A cluster whose claims lack pages of the volume, whether its object exists or not; null: there is none.</summary>
    public static string? Of(ObjectCaches caches, string ns, string volume) => UnfinishedClaims(caches, ns)
        .Where(claim => ClaimBuilder.CloneSourceOf(claim)?.VolumeId == volume)
        .Select(claim => claim.Metadata.Label(Names.ClusterLabel)).Min(StringComparer.Ordinal);

    /// <summary>Calls back with each cluster that may hold the snapshot when such a ConfigMap or claim changes or is deleted.</summary>
    public static void OnRelease(ObjectCaches caches, Action<ObjectKey> changed)
    {
        caches.ConfigMaps.Changed += (old, _) =>
        {
            if (DocumentIn(old)?.Pin is not null)
            {
                foreach (var cluster in caches.Clusters.All.Where(c => c.Namespace() == old!.Namespace()))
                {
                    changed(ObjectKey.Of(cluster));
                }
            }
        };
        caches.Claims.Changed += (old, _) =>
        {
            if (ClaimBuilder.CloneSourceOf(old) is { Cluster: { } source })
            {
                changed(new ObjectKey(old!.Namespace(), source));
            }
        };
    }

    private static IEnumerable<V1PersistentVolumeClaim> UnfinishedClaims(ObjectCaches caches, string ns) => caches.Claims.All.Where(
        claim => claim.Namespace() == ns && claim.Metadata.Annotation(Names.RestoreAnnotation) is not null && !HasCopied(caches, claim));

    private static bool HasCopied(ObjectCaches caches, V1PersistentVolumeClaim claim) =>
        claim.Metadata.Label(Names.ClusterLabel) is { } cluster
        && caches.Clusters.Get(new ObjectKey(claim.Namespace(), cluster))?.Status?.Restore?.Copied == true;

    /// <summary>Reads the restore document of a ConfigMap without an owner. It gets an owner once its cluster has a status again.</summary>
    private static RestoreDocument? DocumentIn(V1ConfigMap? map)
    {
        try
        {
            return map is { Metadata.OwnerReferences: null or [], Data: { } data } && map.Metadata.Label(Names.ClusterLabel) is not null
                && data.TryGetValue(ObjectStoreParts.RestoreFile, out string? text)
                    ? RestoreDocument.Parse(Encoding.UTF8.GetBytes(text))
                    : null;
        }
        catch (JsonException)
        {
            return null;
        }
    }
}
