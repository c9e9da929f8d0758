using k8s.Models;
using Redoubt.Control.Resources;
using Redoubt.Operator.Planning.Resizing;
using Redoubt.Operator.Runtime;

namespace Redoubt.Operator.Planning;

/// <summary>Presents a <see cref="PoolClaim"/> to a cluster's plans as a PersistentVolumeClaim (docs/decisions/0282).</summary>
internal sealed record PooledClaim : V1PersistentVolumeClaim
{
    public PooledClaim(V1PersistentVolumeClaim claim, ObjectKey pool)
        : base(claim) => Pool = pool;

    public ObjectKey Pool { get; }

    /// <summary>The PoolClaim as read from the API server. Null for a claim that is yet to be created.</summary>
    public PoolClaim? Stored { get; private init; }

    public static PooledClaim Of(PoolClaim stored)
    {
        var claim = new V1PersistentVolumeClaim
        {
            Metadata = stored.Metadata,
            Spec = new() { VolumeName = stored.Spec.Placement, Resources = new() { Requests = Storage(stored.Spec.Size) } },
            Status = new()
            {
                Phase = stored.Status?.Phase == ClaimPhases.Lost ? "Lost" : stored.Spec.Node is null ? "Pending" : "Bound",
                Capacity = stored.Status?.QuotaBytes is { } quota ? Storage(VolumeSizes.Text(quota)) : null,
            },
        };
        return new PooledClaim(claim, stored.Pool()) { Stored = stored };
    }

    public PoolClaim ToResource() => new()
    {
        Metadata = Metadata,
        Spec = new() { Pool = Pool.ToString(), Size = VolumeSizes.Text(Math.Ceiling(this.Requested())) },
    };

    private static Dictionary<string, ResourceQuantity> Storage(string size) => new() { ["storage"] = new(size) };
}
