using Redoubt.Control.Environments;
using Redoubt.Control.Pools;
using Redoubt.Control.Status;
using Redoubt.Local.Clusters;
using Redoubt.Local.Pools;
using Redoubt.Orchestration.Pools;

namespace Redoubt.Local.Up;

/// <summary>The storage pool and the quota that <c>up</c> asks for. A cluster keeps both unless an option names them.</summary>
internal static class DesiredPool
{
    private const long LeastSize = 256 << 20;

    public static ClusterSpec In(ClusterSpec spec, ClusterSpec? existing, UpRequest request)
    {
        string? pool = request.StoragePool switch
        {
            null => spec.StoragePool,
            PoolPaths.None => null,
            var title => PoolPaths.Parse(title).Folder,
        };
        long? size = pool is null || request.StorageSizeBytes == 0 ? null : request.StorageSizeBytes ?? spec.StorageSizeBytes;
        spec = spec with { StoragePool = pool, StorageSizeBytes = size };
        string? ofNodes = TuningVariables.For(ProcessRoles.Storage, spec.Settings).Select(setting => setting.Key)
            .FirstOrDefault(name => !TenantVariables.All.Contains(name));
        string? problem = spec switch
        {
            _ when request.StorageSizeBytes > 0 && pool is null => "--storage-size is a quota in a pool; add --storage-pool POOL",
            { StorageSizeBytes: < LeastSize } => $"--storage-size must be at least {LeastSize >> 20}MiB",
            { IsPooled: true, WithoutTls: true } => "A storage pool keeps its tenants apart by TLS; use --tls on",
            { Copies: 1 } when existing is not null && pool != existing.StoragePool =>
                $"The only copy of {spec.Name} cannot move, because it has no peer; make a new cluster, and import this one into it",
            _ when pool is not null && ofNodes is not null =>
                $"{ofNodes} is a setting of a pool's nodes; remove it from spec.settings, and set it for ./redoubt storage-pool up",
            _ => null,
        };
        return problem is null ? spec : throw CliException.Usage($"{problem}.");
    }

    /// <summary>Gives a new cluster the number of copies that fits its pool. An option or a manifest may override it.</summary>
    public static ClusterSpec WithDefaultCopies(ClusterSpec spec, UpRequest request)
    {
        if (request.StoragePool is null or PoolPaths.None)
        {
            return spec;
        }

        // Copies are spread evenly over the zones, so the smallest zone decides.
        var nodes = PoolPaths.Parse(request.StoragePool).Load().Nodes.Where(node => !node.IsDraining).ToLookup(node => node.Zone);
        int usable = ClusterDefinition.Zones.Length * ClusterDefinition.Zones.Min(zone => nodes[zone].Count());
        int? pageCopies = request.PageCopies ?? request.Manifest?.Number("spec.storage.pageCopies");
        int? pageShards = request.PageShards ?? request.Manifest?.Number("spec.storage.pageShards");
        return spec with { Copies = PoolDefaults.Copies(usable, pageCopies, pageShards) };
    }

    /// <summary>Throws unless an existing cluster fits where it shall be. Call it before anything is stored.</summary>
    public static async Task CheckAsync(ClusterSpec before, ClusterSpec spec, ClusterPaths paths, CancellationToken cancellation)
    {
        new FolderOwnership(paths, spec).Require();
        if (spec.StorageSizeBytes < (before.StorageSizeBytes ?? long.MaxValue)
            && before.Disks.Max(disk => PageBytes(before, paths, disk)) is var pages && spec.StorageSizeBytes < pages + (pages / 2))
        {
            throw new CliException(
                $"{spec.Name} has {pages >> 20} MiB of pages", "give it a --storage-size of half as much again, or more.");
        }

        // The trial placement is skipped for a cluster that turns back in mid-move: it may have to leave a node before it can retake it.
        if (spec.StoragePool != before.StoragePool && spec.Placements?.Values.Any(disk => disk.Pool == spec.StoragePool) != true)
        {
            _ = await ClusterPlacement.ChooseAsync(spec, ClusterPlacement.Misplaced(spec), cancellation);
        }
        else if (spec.StorageSizeBytes > (before.StorageSizeBytes ?? 0))
        {
            await ClusterPlacement.RequireRoomAsync(spec, cancellation);
        }
    }

    private static long PageBytes(ClusterSpec spec, ClusterPaths paths, string disk)
    {
        var data = new DirectoryInfo(TenantClaims.Of(spec, paths, disk)?.DataDir() ?? paths.For(spec).DataOf(disk));
        return (data.Exists ? data.GetDirectories("group-*") : []).SelectMany(group => group.GetDirectories("pages-*"))
            .SelectMany(store => store.GetFiles()).Sum(file => file.Exists ? file.Length : 0);
    }
}
