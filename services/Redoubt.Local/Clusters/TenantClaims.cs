using Redoubt.Local.Children;
using static Redoubt.Local.Clusters.PoolOwners;

namespace Redoubt.Local.Clusters;

/// <summary>
/// Reads and writes claim files. A claim names a copy's tenant in a storage pool, and lies where a dedicated copy would have its data. It
/// is written before the node learns of the tenant, and released wherever a dedicated copy's data would be deleted.
/// </summary>
internal static class TenantClaims
{
    private const string FileName = "claim.json";

    public static PoolPaths Pool(this TenantClaim claim) => new(claim.Placement.Pool);

    public static string DataDir(this TenantClaim claim) => claim.Pool().TenantsOf(claim.Placement.Node).DataOf(claim.Id);

    /// <summary>The claim for a volume on one disk; null: that disk is in no pool.</summary>
    public static TenantClaim? Of(ClusterSpec spec, ClusterPaths paths, string disk) =>
        spec.Placements?.GetValueOrDefault(disk) is { } placement ? new(placement, spec.Volume, paths.Folder, IdOf(paths), 0) : null;

    public static bool IsIn(string folder) => File.Exists(Path.Combine(folder, FileName));

    /// <summary>All claims of a cluster, each with its folder. No disk's contents are listed, because a disk may have failed.</summary>
    public static List<(string Folder, TenantClaim Claim)> All(ClusterPaths paths) => !Directory.Exists(paths.Folder) ? [] :
    [
        .. Directory.GetDirectories(paths.Folder, "storage-*").Where(disk => ClusterFolder.IsOfProcess(Path.GetFileName(disk)))
            .SelectMany(disk => VolumeFolders.All(paths).Select(volume => Path.Combine(disk, volume.VolumeFolder ?? "")).Union([disk]))
            .SelectMany(folder => Read(folder) is { } claim ? [(folder, claim)] : Array.Empty<(string, TenantClaim)>()),
    ];

    /// <summary>Orders the deletion of the tenant that a folder claims, if any. A copy of a cluster's folder deletes nothing.</summary>
    public static void Release(ClusterPaths paths, string folder)
    {
        if (Read(folder) is { } claim && claim.IsOf(paths))
        {
            new PendingOrders(claim.Pool()).Delete(claim);
        }
    }

    public static void ReleaseAll(ClusterPaths paths) => All(paths).ForEach(each => Release(paths, each.Folder));

    /// <summary>Stops the tenants that a killed supervisor has left running. The caller knows that no supervisor runs now.</summary>
    public static void StopAll(ClusterPaths paths)
    {
        foreach (var (folder, claim) in All(paths).Where(each => each.Claim.Run != 0 && each.Claim.IsOf(paths)))
        {
            new PendingOrders(claim.Pool()).Stop(claim);
            (claim with { Run = 0 }).Write(folder);
        }
    }

    public static void Write(this TenantClaim claim, string folder) =>
        PoolJson.Write(Path.Combine(folder, FileName), claim, PoolJson.Default.TenantClaim);

    /// <summary>The claim that the pool has recorded for the volume's owner, or this claim if none is recorded.</summary>
    public static TenantClaim Registered(this TenantClaim claim) => new PoolOwners(claim.Pool()).Of(claim.Volume) ?? claim;

    private static TenantClaim? Read(string folder) => PoolJson.Read(Path.Combine(folder, FileName), PoolJson.Default.TenantClaim);

    private static bool IsOf(this TenantClaim claim, ClusterPaths paths) => claim.Registered().OwnerId == IdOf(paths);
}
