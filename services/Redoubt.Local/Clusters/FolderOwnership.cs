using Redoubt.Local.Children;

namespace Redoubt.Local.Clusters;

/// <summary>
/// Decides whether a cluster's folder owns its volumes in storage pools, and so may run them. A copy, a backup and a folder moved to
/// another file system look alike, so only the user can make one of them the owner, with <c>storage-pool adopt</c>.
/// </summary>
internal sealed class FolderOwnership(ClusterPaths paths, ClusterSpec spec)
{
    private readonly List<TenantClaim> _claims =
    [
        .. TenantClaims.All(paths).Select(each => each.Claim),
        .. spec.Disks.Select(disk => TenantClaims.Of(spec, paths, disk)).OfType<TenantClaim>(),
    ];

    private string Id => field ??= PoolOwners.IdOf(paths);

    /// <summary>Whether the spec or a claim names the volume. Claims do not count once the spec's own volume has been replaced.</summary>
    public bool Knows(Guid volume) => spec.Has(volume) || (_claims.Exists(claim => claim.Volume == volume)
        && !_claims.Exists(claim => claim.Volume == spec.Volume && claim.Registered().ReplacedBy is not null));

    /// <summary>Records in the pools that the present volume has replaced these. Call it before a primary starts on it.</summary>
    public void MarkEarlier(IEnumerable<Guid> volumes) => _claims.FindAll(claim => volumes.Contains(claim.Volume))
        .ForEach(claim => new PoolOwners(claim.Pool()).MarkReplaced(claim.Volume, spec.Volume));

    /// <summary>Refuses to start a folder that does not own its data, or that is older than a volume of its cluster.</summary>
    public void Require()
    {
        if (OtherOwners() is [var owner, ..])
        {
            throw new CliException($"{paths.Folder} is not the folder that owns its data in the storage pool, which was {owner.Owner}. "
                + $"If it replaces that one for good: ./redoubt storage-pool adopt '{paths.Folder}' {owner.Pool().Options}");
        }

        if (spec.StoragePool is { } folder && new PoolOwners(new(folder)) is var wanted && wanted.Of(spec.Volume) is { } twin
            && twin.OwnerId != Id && wanted.IsStored(spec.Volume))
        {
            throw new CliException($"{paths.Folder} has the same volume as {twin.Owner}, which is in that storage pool", "choose another.");
        }

        RequireNewest();
    }

    /// <summary>Refuses an outdated folder, which owns a volume that it does not know. That applies to deletion too.</summary>
    public void RequireNewest()
    {
        foreach (var pool in _claims.Select(claim => claim.Pool()).Distinct())
        {
            var owners = new PoolOwners(pool);
            if (owners.All().Find(o => o.OwnerId == Id && !Knows(o.Volume) && owners.IsStored(o.Volume)) is { } one)
            {
                throw new CliException(
                    $"{paths.Folder} does not know its cluster's volume {one.Volume}, which may have later commits",
                    "put the newest folder back. To delete that volume with its data: "
                    + $"./redoubt storage-pool delete-volume {one.Volume} --force {pool.Options}");
            }
        }
    }

    /// <summary>Makes this folder the owner of all the former owner's volumes in a pool, including those that it does not know.</summary>
    /// <exception cref="CliException">The cluster has no copy in the pool, or the owning folder still exists.</exception>
    public void Adopt(PoolPaths pool)
    {
        if (!_claims.Exists(claim => claim.Pool() == pool))
        {
            throw new CliException($"The cluster in {paths.Folder} has no copy in the storage pool {pool.Title}.");
        }

        // Volumes that this folder does not know are transferred first, so that an interrupted run can be repeated.
        var owners = new PoolOwners(pool);
        var former = OtherOwners().FindAll(owner => owner.Pool() == pool);
        var theirs = owners.All().Where(each => former.Exists(owner => owner.OwnerId == each.OwnerId)).OrderBy(each => Knows(each.Volume));
        foreach (var claim in theirs.Concat(former))
        {
            owners.Write(claim with { Owner = paths.Folder, OwnerId = Id });
        }
    }

    private List<TenantClaim> OtherOwners()
    {
        var others = _claims.Where(claim => File.Exists(claim.Pool().Spec)).Select(claim => claim.Registered())
            .Where(owner => owner.OwnerId != Id).ToList();
        if (others.Select(PoolOwners.Find).FirstOrDefault(found => found is not null) is { } original)
        {
            throw new CliException(
                $"{paths.Folder} is a copy of {original.Folder}, whose data is in a storage pool and was not copied",
                "to get a second cluster, use ./redoubt snapshot restore.");
        }

        return others;
    }
}
