using Redoubt.Control.Resources;
using Redoubt.Orchestration.Storage;

namespace Redoubt.Operator.Planning;

/// <summary>A storage call of a major upgrade or an in-place restore. It depends only on the status as already recorded.</summary>
/// <param name="Host">The cluster with the volume that is called.</param>
public sealed record UpgradeCall(DatabaseCluster Host, StorageCall Call)
{
    /// <summary>The owner that storage records for an upgrade's temporary branch.</summary>
    public const string Owner = "k8s-upgrade";
}
