using Redoubt.Protocol.V1;

namespace Redoubt.Local.Children;

/// <summary>Records that a tenant of a storage pool is one of a cluster's copies.</summary>
/// <param name="OwnerId">Identifies the cluster's folder, <paramref name="Owner"/>, also after a rename.</param>
/// <param name="Run">The last run that was ordered; 0: it has been stopped.</param>
internal sealed record TenantClaim(DiskPlacement Placement, Guid Volume, string Owner, string OwnerId, ulong Run)
{
    /// <summary>In a pool's record of an owner: the volume that an upgrade or a rollback has put in this one's place.</summary>
    public Guid? ReplacedBy { get; init; }

    internal TenantId Id => new() { Volume = Volume.ToString("D"), Placement = Placement.Id.ToString("D") };
}
