using Redoubt.Control.Resources;
using Redoubt.Orchestration.Storage;

namespace Redoubt.Operator.Planning;

/// <summary>A call of a major upgrade or an in-place restore. It depends only on what the status has recorded before.</summary>
/// <param name="Host">The cluster with the volume that is called.</param>
public sealed record UpgradeCall(DatabaseCluster Host, StorageCall Call)
{
    /// <summary>The owner of such a branch in storage.</summary>
    public const string Owner = "k8s-upgrade";
}
