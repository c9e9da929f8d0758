using System.Globalization;
using System.Net;
using System.Text.Json.Nodes;
using k8s.Models;
using Redoubt.Control.Postgres;
using Redoubt.Control.Resources;
using Redoubt.Kubectl.Api;

namespace Redoubt.Kubectl.Operations;

/// <summary>
/// The fields that change together: <c>spec.postgres.version</c>, <c>.image</c>, <c>.extensions</c> and <c>spec.images.compute</c>.
/// </summary>
/// <param name="Extensions">As <see cref="ExtensionImages"/> writes them.</param>
internal sealed record VersionChoice(int Version, string? PostgresImage, string? ComputeImage, string? Extensions = null)
{
    public static VersionChoice Of(DatabaseClusterSpec spec) =>
        new(spec.Postgres.Version, spec.Postgres.Image, spec.Images.Compute, ExtensionImages.ToJson(spec.Postgres.Extensions));

    /// <summary>What the cluster runs, which is not what its spec says while an upgrade is pending.</summary>
    public static VersionChoice Running(DatabaseCluster cluster) =>
        cluster.Status is not { PostgresVersion: { } version } status || version == cluster.Spec.Postgres.Version ? Of(cluster.Spec) : new(
            version, status.LastGoodAgentImage is null ? null : status.LastGoodComputeImage,
            cluster.Spec.Images.Compute is null ? null : status.LastGoodAgentImage ?? status.LastGoodComputeImage,
            status.LastGoodExtensions);

    /// <summary>The version and images of a branch's data.</summary>
    public static VersionChoice Of(DatabaseCluster cluster, DatabaseBranch branch) =>
        branch.Status is not { PostgresVersion: { } version } status ? Running(cluster)
            : new(version, status.PostgresImage, status.PostgresImage is null ? null : Running(cluster).ComputeImage);

    /// <summary>The version and images of a snapshot's data, or with null of the current volume's.</summary>
    public static async Task<VersionChoice> OfAsync(ClusterApi api, DatabaseCluster cluster, string? snapshot)
    {
        int? version = snapshot is null ? null : await SnapshotVersionAsync(api, cluster, snapshot);
        return At(cluster, version) ?? throw new CliException(
            $"{snapshot} is of PostgreSQL {version}, and no image of {cluster.Name()} is known for that",
            "write the manifest yourself, with spec.postgres.version and the image.");
    }

    /// <summary>The choice for a version that the cluster has had; null: it uses its own images, and none is known for that.</summary>
    public static VersionChoice? At(DatabaseCluster cluster, int? version)
    {
        var (running, rollback) = (Running(cluster), cluster.Status?.Upgrade?.Rollback);
        return version switch
        {
            _ when version is null || version == running.Version => running,
            _ when version == rollback?.Version =>
                new(rollback.Version, rollback.PostgresImage, rollback.ComputeImage, rollback.Extensions),
            _ when version == cluster.Spec.Postgres.Version => Of(cluster.Spec),
            _ when running is { PostgresImage: null, ComputeImage: null, Extensions: null } => running with { Version = version.Value },
            _ => null,
        };
    }

    public void ApplyTo(DatabaseClusterSpec spec)
    {
        (spec.Postgres.Version, spec.Postgres.Image, spec.Images.Compute) = (Version, PostgresImage, ComputeImage);
        spec.Postgres.Extensions = ExtensionImages.Parse(Extensions);
    }

    /// <summary>The <c>spec</c> of a merge patch.</summary>
    public JsonObject Patch() => new()
    {
        ["postgres"] = new JsonObject
        {
            ["version"] = Version,
            ["image"] = PostgresImage,
            ["extensions"] = Extensions is null ? null : JsonNode.Parse(Extensions),
        },
        ["images"] = new JsonObject { ["compute"] = ComputeImage },
    };

    /// <summary>Null for a snapshot of the current volume. The version of an earlier volume is on its claims.</summary>
    private static async Task<int?> SnapshotVersionAsync(ClusterApi api, DatabaseCluster cluster, string snapshot)
    {
        if (cluster.Status?.Upgrade?.Rollback is { } rollback && snapshot == rollback.Snapshot)
        {
            return rollback.Version;
        }

        string? volume = (await api.FindSnapshotAsync(snapshot))?.Status?.VolumeId;
        return volume is not null && volume != cluster.Status?.VolumeId ? await VersionAsync(api, cluster, volume) : null;
    }

    /// <returns>Null when the user may not list claims. The operator then says which version to write.</returns>
    private static async Task<int?> VersionAsync(ClusterApi api, DatabaseCluster cluster, string volume)
    {
        try
        {
            var claim = (await api.ClaimsAsync(cluster.Name())).FirstOrDefault(c => c.GetLabel("redoubt.dev/volume") == volume);
            return int.TryParse(claim?.GetLabel("redoubt.dev/shape")?.Split(".pg-")[^1], CultureInfo.InvariantCulture, out int version)
                ? version
                : null;
        }
        catch (ApiException e) when (e.Status == HttpStatusCode.Forbidden)
        {
            return null;
        }
    }
}
