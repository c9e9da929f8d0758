using Redoubt.Local.Children;
using Redoubt.Processes;

namespace Redoubt.Local.Clusters;

/// <summary>
/// Records which cluster folder owns each volume of a pool. A folder can be copied or renamed along with its claim files, so only this
/// record decides who may start, stop or delete the volume's tenants.
/// </summary>
internal sealed class PoolOwners(PoolPaths pool)
{
    private static readonly Lock Writing = new();

    /// <summary>Identifies a folder. A rename keeps the ID, and a copy has another.</summary>
    public static string IdOf(ClusterPaths paths) => $"{NativeFile.Identity(paths.Folder + "/.")}";

    /// <summary>Finds the owner's folder at its recorded path, or renamed within the same parent; null if it is not found.</summary>
    public static ClusterPaths? Find(TenantClaim owner) =>
        (Path.GetDirectoryName(owner.Owner) is { } parent && Directory.Exists(parent) ? Directory.EnumerateDirectories(parent) : [])
        .Prepend(owner.Owner).Select(folder => new ClusterPaths(folder))
        .FirstOrDefault(paths => File.Exists(paths.Spec) && IdOf(paths) == owner.OwnerId);

    /// <summary>The claim of whoever has started the volume last; null: none is recorded.</summary>
    public TenantClaim? Of(Guid volume) => PoolJson.Read(FileOf(volume), PoolJson.Default.TenantClaim);

    public ClusterPaths? Find(string volume) => Of(Guid.Parse(volume)) is { } owner ? Find(owner) : null;

    /// <summary>One claim for each volume that the pool has had.</summary>
    public List<TenantClaim> All() => !Directory.Exists(pool.Owners) ? [] :
    [
        .. Directory.GetFiles(pool.Owners, "*.json").Select(file => PoolJson.Read(file, PoolJson.Default.TenantClaim))
            .OfType<TenantClaim>(),
    ];

    /// <summary>Whether some node has a copy of the volume for which there is no deletion order.</summary>
    public bool IsStored(Guid volume) =>
        pool.Load().Nodes.SelectMany(node => new PendingOrders(pool).Remaining(node.Name)).Any(id => id.Volume == $"{volume:D}");

    /// <summary>Records the owner before a copy starts. Throws if the volume belongs to another folder.</summary>
    public void Register(TenantClaim claim)
    {
        lock (Writing)
        {
            if (!File.Exists(pool.Spec))
            {
                return;
            }

            var known = Of(claim.Volume);
            if (known is not null && known.OwnerId != claim.OwnerId && IsStored(claim.Volume))
            {
                throw new CliException($"The storage pool {pool.Title} has this cluster's volume already, for {known.Owner}.");
            }

            if ((known?.Owner, known?.OwnerId) != (claim.Owner, claim.OwnerId))
            {
                Write(claim with { ReplacedBy = known?.ReplacedBy });
            }

            _ = Directory.CreateDirectory(pool.PlacedOn(claim.Placement.Node).Of(claim.Id));
        }
    }

    /// <summary>Records a volume's successor, after which no folder starts on the old one. Call it before the first new commit.</summary>
    public void MarkReplaced(Guid volume, Guid next)
    {
        lock (Writing)
        {
            if (Of(volume) is { } owner && owner.ReplacedBy != next)
            {
                Write(owner with { ReplacedBy = next });
            }
        }
    }

    /// <summary>Records the owner of a volume, whoever had it.</summary>
    public void Write(TenantClaim owner) => PoolJson.Write(FileOf(owner.Volume), owner, PoolJson.Default.TenantClaim);

    private string FileOf(Guid volume) => Path.Combine(pool.Owners, $"{volume:D}.json");
}
