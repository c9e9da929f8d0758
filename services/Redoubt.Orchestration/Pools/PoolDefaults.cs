using Redoubt.Control.Resources;

namespace Redoubt.Orchestration.Pools;

/// <summary>What a new cluster gets in a pool when it does not say (docs/decisions/0295).</summary>
internal static class PoolDefaults
{
    /// <summary>The fewest copies that survive the loss of one. A pool that cannot hold them refuses the cluster.</summary>
    private const int FewestCopies = 3;

    /// <summary>Six copies if the pool has a node for each or the page layout needs them, and otherwise three.</summary>
    public static int Copies(int nodes, int? pageCopies, int? pageShards)
    {
        bool needsAll = pageCopies > FewestCopies || pageShards > 1;
        return needsAll || nodes >= StorageSpec.UsualCopies ? StorageSpec.UsualCopies : FewestCopies;
    }
}
