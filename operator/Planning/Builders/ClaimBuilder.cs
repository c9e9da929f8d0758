using System.Globalization;
using System.Text.Json;
using k8s;
using k8s.Models;
using Redoubt.Control.Resources;

namespace Redoubt.Operator.Planning.Builders;

/// <summary>
/// The volume of one copy. It has no owner reference: only the finalizer, which knows the deletion policy, may delete it.
/// </summary>
public static class ClaimBuilder
{
    public static V1PersistentVolumeClaim Build(DatabaseCluster cluster, int index, string? zone, string volumeId, string size)
    {
        var metadata = Owners.Kept(cluster, Names.StoragePod(cluster.Metadata.Name, index, Names.StorageGeneration(cluster)), Names.Storage);
        metadata.Labels[Names.IndexLabel] = index.ToString();
        metadata.Labels[Names.VolumeLabel] = volumeId;
        metadata.Labels[Names.ShapeLabel] = Shape(cluster.Spec);
        if (zone is not null)
        {
            metadata.Labels[Names.ZoneLabel] = zone;
        }

        if (cluster.Status?.Restore is { Copied: false } restore && restore is { RootVolumeId: not null } or { Id: null, Follows: null })
        {
            metadata.Annotations[Names.RestoreAnnotation] = KubernetesJson.Serialize(restore);
        }

        return new V1PersistentVolumeClaim
        {
            Metadata = metadata,
            Spec = new V1PersistentVolumeClaimSpec
            {
                AccessModes = ["ReadWriteOnce"],
                StorageClassName = cluster.Spec.Storage.StorageClassName,
                Resources = new V1VolumeResourceRequirements
                {
                    Requests = new Dictionary<string, ResourceQuantity> { ["storage"] = new(size) },
                },
            },
        };
    }

    /// <summary>What must be the same for a cluster that takes up retained volumes: copies, groups, PostgreSQL's version.</summary>
    public static string Shape(DatabaseClusterSpec spec) => $"copies-{spec.Storage.Copies}.groups-{spec.Storage.Groups}.pg-{spec.Postgres.Version}";

    /// <summary>Copies of the volume that a PersistentVolumeClaim or a PoolClaim is of; null: it names no possible number.</summary>
    public static int? CopiesOf(IMetadata<V1ObjectMeta> claim) => Part(claim, "copies-") is (1 or 3 or 6) and var copies ? copies : null;

    /// <summary>Protection groups of the volume that a claim is of; null: it does not say.</summary>
    public static int? GroupsOf(V1PersistentVolumeClaim claim) => Part(claim, "groups-");

    /// <summary>Its major version of PostgreSQL; null: it does not say.</summary>
    public static int? VersionOf(V1PersistentVolumeClaim claim) => Part(claim, "pg-");

    /// <summary>Where its upgraded, cloned or restored volume still copies pages from; null: it does not say.</summary>
    public static RestoreStatus? RestoreOf(V1PersistentVolumeClaim claim)
    {
        try
        {
            return claim.Metadata.Annotation(Names.RestoreAnnotation) is { } text ? KubernetesJson.Deserialize<RestoreStatus>(text) : null;
        }
        catch (JsonException)
        {
            return null;
        }
    }

    /// <summary>The snapshot of another cluster or of a branch whose pages it still lacks; null: it names none.</summary>
    public static RestoreStatus? CloneSourceOf(V1PersistentVolumeClaim? claim) =>
        claim is not null && RestoreOf(claim) is { Id: null, Pin: not null, Cluster: not null } source ? source : null;

    private static int? Part(IMetadata<V1ObjectMeta> claim, string prefix) =>
        claim.Metadata.Label(Names.ShapeLabel)?.Split('.').FirstOrDefault(p => p.StartsWith(prefix, StringComparison.Ordinal)) is { } part
        && int.TryParse(part.AsSpan(prefix.Length), NumberStyles.None, CultureInfo.InvariantCulture, out int number) ? number : null;
}
