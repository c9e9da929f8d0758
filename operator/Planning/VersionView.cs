using k8s;
using k8s.Models;
using Redoubt.Control.Postgres;
using Redoubt.Control.Resources;
using Redoubt.Operator.Planning.Builders;

namespace Redoubt.Operator.Planning;

/// <summary>
/// Gives the builders a cluster with the major version of its volume. While the spec asks for another version, they see the volume's
/// version and the images that last ran it, because the spec's images are for the spec's version.
/// </summary>
internal static class VersionView
{
    /// <summary>Returns the cluster with the version of its current volume, whose claims are given.</summary>
    public static DatabaseCluster Of(DatabaseCluster cluster, IEnumerable<V1PersistentVolumeClaim> claims, OperatorOptions options) =>

        // Without a status, no image is known for retained volumes. RetainedVolumesPlan then asks the user for their version.
        cluster.Status is { PostgresVersion: not null } or { ComputeImage: not null }
            ? At(cluster, claims.Select(ClaimBuilder.VersionOf).FirstOrDefault() ?? cluster.Status.PostgresVersion, options)
            : cluster;

    /// <summary>The cluster as if its spec had kept a version; itself for null.</summary>
    public static DatabaseCluster At(DatabaseCluster cluster, int? version, OperatorOptions options)
    {
        if (version is not { } has || has == cluster.Spec.Postgres.Version)
        {
            return cluster;
        }

        var seen = KubernetesJson.Deserialize<DatabaseCluster>(KubernetesJson.Serialize(cluster));
        var (spec, status) = (seen.Spec, seen.Status);
        spec.Postgres.Version = has;
        spec.Postgres.Extensions = null;
        if ((ComputeImages.LastGood(status) ?? ComputeImages.Newest(status)) is { } ran)
        {
            // A cluster on the default image goes on following the operator's releases.
            string own = ran.Agent ?? ran.Postgres;
            bool isDefault = options.ComputeImages.TryGetValue(has, out string? usual)
                && (own == usual || (spec.Images.Compute is null && Repository(own) == Repository(usual)));
            (spec.Postgres.Image, spec.Images.Compute) = (ran.Agent is null ? null : ran.Postgres, isDefault ? null : own);
            spec.Postgres.Extensions = ExtensionImages.Parse(ran.Extensions);
        }

        return seen;
    }

    /// <summary>The cluster with the version and the images that its spec asks for.</summary>
    public static DatabaseCluster Wanted(PlanDraft draft)
    {
        var cluster = KubernetesJson.Deserialize<DatabaseCluster>(KubernetesJson.Serialize(draft.Cluster));
        var (spec, wanted) = (cluster.Spec, draft.Snapshot.WantedSpec ?? draft.Spec);
        (spec.Postgres.Version, spec.Postgres.Image) = (wanted.Postgres.Version, wanted.Postgres.Image);
        spec.Images.Compute = wanted.Images.Compute;
        spec.Postgres.Extensions = wanted.Postgres.Extensions;
        return cluster;
    }

    /// <summary>Why the spec's image cannot be that of the spec's version; null: it may be.</summary>
    public static string? AgainstImage(PlanDraft draft)
    {
        var (wanted, runs) = (draft.Snapshot.WantedSpec!, draft.Spec);
        if (wanted.Postgres.Version < runs.Postgres.Version && ExtensionOfNewerVersion(draft, wanted) is { } extension)
        {
            return $"spec.postgres.extensions has {extension}, the image for PostgreSQL {runs.Postgres.Version}; "
                + $"set it to one for PostgreSQL {wanted.Postgres.Version}";
        }

        string? field = wanted.Postgres.Image is { } given ? given == draft.ComputeImages.Postgres ? "spec.postgres.image" : null
            : wanted.Images.Compute == draft.ComputeImages.Postgres ? "spec.images.compute" : null;

        // An image of the user's may have both versions. An upgrade tries it out, and a rollback knows it from that upgrade.
        bool mayHaveBoth = wanted.Postgres.Image is not null
            && (wanted.Postgres.Version > runs.Postgres.Version || wanted.Postgres.Image == draft.Upgrade?.Rollback?.PostgresImage);
        return field is null || mayHaveBoth ? null
            : $"{field} is the image of PostgreSQL {runs.Postgres.Version}; set it to one with PostgreSQL {wanted.Postgres.Version}";
    }

    /// <summary>No job tries a rollback out. An image that the old version ran with too is known to have both versions.</summary>
    private static string? ExtensionOfNewerVersion(PlanDraft draft, DatabaseClusterSpec wanted) =>
        (wanted.Postgres.Extensions ?? []).Select(extension => extension.Image.Reference)
            .Intersect(ExtensionImages.References(draft.ComputeImages.Extensions))
            .Except(ExtensionImages.References(draft.Upgrade?.Rollback?.Extensions)).FirstOrDefault();

    private static string Repository(string image)
    {
        string name = image.Split('@')[0];
        int colon = name.LastIndexOf(':');
        return colon > name.LastIndexOf('/') ? name[..colon] : name;
    }
}
