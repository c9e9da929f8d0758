using Redoubt.Local.Children;

namespace Redoubt.Local.Clusters;

/// <summary>
/// Whether a cluster's folder may run its volumes in pools. A copy, a backup and a move to another file system look alike, so only the
/// user makes one of them the owner.
/// </summary>
internal sealed class FolderOwnership(ClusterPaths paths, ClusterSpec spec)
{
    private readonly List<TenantClaim> _claims =
    [
        .. TenantClaims.All(paths).Select(each => each.Claim),
        .. spec.Disks.Select(disk => TenantClaims.Of(spec, paths, disk)).OfType<TenantClaim>(),
    ];

    private string Id => field ??= PoolOwners.IdOf(paths);

    /// <summary>Whether the folder names a volume.</summary>
    public bool Knows(Guid volume) =>
        _claims.Exists(claim => claim.Volume == volume) || spec.Volume == volume || spec.Kept?.Any(kept => kept.Volume == volume) == true;

    /// <summary>Before a start.</summary>
    /// <exception cref="CliException">It is not the owner, or it is older than a volume of its cluster.</exception>
    public void Require()
    {
        if (OtherOwners() is [var owner, ..])
        {
            throw new CliException($"{paths.Folder} is not the folder that owns its data in the storage pool, which was {owner.Owner}. "
                + $"If it replaces that one for good: ./redoubt storage-pool adopt '{paths.Folder}' {owner.Pool().Options}");
        }

        foreach (var pool in _claims.Select(claim => claim.Pool()).Distinct())
        {
            var stored = new Lazy<HashSet<string>>(() =>
                [.. pool.Load().Nodes.SelectMany(node => new PendingOrders(pool).Remaining(node.Name)).Select(id => id.Volume)]);
            if (new PoolOwners(pool).All().Find(o => o.OwnerId == Id && !Knows(o.Volume) && stored.Value.Contains(o.Id.Volume)) is { } one)
            {
                throw new CliException($"{paths.Folder} does not know its cluster's volume {one.Volume}, which may have later commits; "
                    + "put the newest folder back. To delete that volume with its data: "
                    + $"./redoubt storage-pool delete-volume {one.Volume} --force {pool.Options}");
            }
        }
    }

    /// <summary>Gives the folder all volumes that its former self has in a pool, also those that it does not know.</summary>
    /// <exception cref="CliException">It has no copy there, or the owner exists.</exception>
    public void Adopt(PoolPaths pool)
    {
        if (!_claims.Exists(claim => claim.Pool() == pool))
        {
            throw new CliException($"The cluster in {paths.Folder} has no copy in the storage pool {pool.Title}.");
        }

        // The unknown ones come first, so that an interrupted run can be repeated.
        var (owners, former) = (new PoolOwners(pool), OtherOwners().FindAll(owner => owner.Pool() == pool));
        var theirs = owners.All().Where(each => former.Exists(owner => owner.OwnerId == each.OwnerId)).OrderBy(each => Knows(each.Volume));
        foreach (var claim in theirs.Concat(former))
        {
            owners.Register(claim with { Owner = paths.Folder, OwnerId = Id });
        }
    }

    private List<TenantClaim> OtherOwners()
    {
        var others = _claims.Where(claim => File.Exists(claim.Pool().Spec)).Select(claim => claim.Registered())
            .Where(owner => owner.OwnerId != Id).ToList();
        return others.Select(PoolOwners.Find).FirstOrDefault(found => found is not null) is not { } original ? others
            : throw new CliException($"{paths.Folder} is a copy of {original.Folder}, whose data is in a storage pool and was not copied; "
                + "to get a second cluster, use ./redoubt snapshot restore.");
    }
}
