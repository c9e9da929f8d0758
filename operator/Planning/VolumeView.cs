using k8s;
using k8s.Models;
using Redoubt.Control.Origins;
using Redoubt.Control.Resources;
using Redoubt.Operator.Planning.Builders;

namespace Redoubt.Operator.Planning;

/// <summary>Gives the builders a cluster with the protection groups, major version and generation of one of its volumes.</summary>
internal static class VolumeView
{
    /// <summary>Adjusts a snapshot to the current volume. If the status was lost, the claims tell which volume that is.</summary>
    public static ClusterSnapshot Of(ClusterSnapshot snapshot)
    {
        var cluster = snapshot.Cluster;
        int generation = cluster.Status?.StorageGeneration
            ?? (cluster.Status?.VolumeId is not null ? 1 : snapshot.Claims.Where(c => c.Metadata.Label(Names.ReservedLabel) is null)
                .Select(c => Generation(cluster, c)).Append(1).Max());
        var claims = snapshot.Claims.Where(c => Generation(cluster, c) == generation).ToList();
        var running = VersionView.Of(cluster, claims, snapshot.Options);
        if (running != cluster)
        {
            snapshot = snapshot with { Cluster = running, WantedSpec = cluster.Spec };
            cluster = running;
        }

        var groups = claims.Select(ClaimBuilder.GroupsOf).FirstOrDefault(g => g is not null);
        if (groups is { } has && has != cluster.Spec.Storage.Groups)
        {
            snapshot = snapshot with { Cluster = With(cluster, has), WantedGroups = cluster.Spec.Storage.Groups };
        }

        if (generation == 1)
        {
            return snapshot;
        }

        var seen = Copy(snapshot.Cluster);
        seen.Status ??= new DatabaseClusterStatus();
        seen.Status.StorageGeneration = generation;
        if (seen.Status is { VolumeId: null, Restore: null })
        {
            ResumeUpgrade(seen.Status, claims, snapshot.Claims);
        }

        if (seen.Status.Restore is not { Id: not null } restore)
        {
            return snapshot with { Cluster = seen };
        }

        var source = VolumeOrigin.Of(seen) is VolumeOrigin.Snapshot
            ? Earlier(snapshot, restore.RootVolumeId ?? restore.VolumeId, restore.StorageGeneration)
            : null;
        return snapshot with { Cluster = seen, SourceCluster = source };
    }

    /// <summary>The cluster with one of its volumes, present or earlier. A volume without claims counts as the present one.</summary>
    public static DatabaseCluster WithVolume(
        DatabaseCluster cluster, string? volumeId, IReadOnlyList<V1PersistentVolumeClaim> claims, OperatorOptions options)
    {
        if (volumeId is null || ClaimOf(volumeId, claims) is not { } claim)
        {
            return VersionView.Of(cluster, [], options);
        }

        return volumeId == cluster.Status?.VolumeId
            ? With(VersionView.Of(cluster, [claim], options), ClaimBuilder.GroupsOf(claim))
            : Earlier(cluster, volumeId, Generation(cluster, claim), claim, options);
    }

    public static DatabaseCluster Earlier(ClusterSnapshot snapshot, string volumeId, int? generation) =>
        Earlier(snapshot.Cluster, volumeId, generation, ClaimOf(volumeId, snapshot.Claims), snapshot.Options);

    private static DatabaseCluster Earlier(
        DatabaseCluster cluster, string volumeId, int? generation, V1PersistentVolumeClaim? claim, OperatorOptions options)
    {
        var earlier = Copy(
            claim is null ? cluster : With(VersionView.At(cluster, ClaimBuilder.VersionOf(claim), options), ClaimBuilder.GroupsOf(claim)));
        earlier.Spec.Bootstrap = new BootstrapSpec();
        earlier.Status = new DatabaseClusterStatus { VolumeId = volumeId, StorageGeneration = generation, Epoch = 1 };
        return earlier;
    }

    /// <summary>Without its record, an upgraded volume would lose the source of the pages that it still lacks.</summary>
    private static void ResumeUpgrade(
        DatabaseClusterStatus status, IEnumerable<V1PersistentVolumeClaim> own, IEnumerable<V1PersistentVolumeClaim> all)
    {
        if (own.Select(ClaimBuilder.RestoreOf).FirstOrDefault(r => r is not null) is { RootVolumeId: { } root } restore
            && ClaimOf(root, all) is { } old)
        {
            status.Restore = restore;
            status.Upgrade = new UpgradeStatus
            {
                Phase = UpgradePhases.Switched,
                From = ClaimBuilder.VersionOf(old),
                To = restore.PostgresVersion,
                BranchVolumeId = restore.VolumeId,
            };
        }
    }

    private static DatabaseCluster With(DatabaseCluster cluster, int? groups)
    {
        if (groups is not { } has || has == cluster.Spec.Storage.Groups)
        {
            return cluster;
        }

        var seen = Copy(cluster);
        seen.Spec.Storage.Groups = has;
        return seen;
    }

    private static V1PersistentVolumeClaim? ClaimOf(string volumeId, IEnumerable<V1PersistentVolumeClaim> claims) =>
        claims.FirstOrDefault(c => c.Metadata.Label(Names.VolumeLabel) == volumeId);

    private static int Generation(DatabaseCluster cluster, V1PersistentVolumeClaim claim) =>
        Names.StorageGeneration(cluster.Metadata.Name, claim.Metadata.Name);

    private static DatabaseCluster Copy(DatabaseCluster value) =>
        KubernetesJson.Deserialize<DatabaseCluster>(KubernetesJson.Serialize(value));
}
