using Redoubt.Control.Status;
using Redoubt.Local.Clusters;
using Redoubt.Local.Requests;
using Redoubt.Orchestration.Pools;

namespace Redoubt.Local.Pools;

/// <summary>A running cluster with its copies, as input for moves and restarts in a pool.</summary>
/// <param name="Copies">The cluster's copies, in index order.</param>
internal sealed record PoolCluster(ClusterPaths Paths, ClusterSpec Spec, IReadOnlyList<NodeRoll.Copy> Copies)
{
    /// <summary>The clusters with a copy in the pool, running or not. A cluster whose spec cannot be read is included.</summary>
    public static List<ClusterPaths> All(PoolPaths pool) =>
    [
        .. new PoolOwners(pool).All().Select(PoolOwners.Find).OfType<ClusterPaths>().Distinct()
            .Where(paths => paths.TryLoad() is not { } spec || spec.Placements?.Values.Any(disk => disk.Pool == pool.Folder) == true),
    ];

    /// <summary>Asks the clusters for their status, and leaves out those that do not run.</summary>
    public static async Task<List<PoolCluster>> AskAsync(PoolPaths pool, IEnumerable<ClusterPaths> clusters, CancellationToken cancellation)
    {
        var answers = await Task.WhenAll(clusters.Select(async paths =>
            await ControlClient.TryStatusAsync(paths, cancellation) is { } status && paths.TryLoad() is { } spec
                ? new PoolCluster(paths, spec, [.. CopiesOf(pool, spec, status)]) : null));
        return [.. answers.OfType<PoolCluster>()];
    }

    public NodeRoll.Volume ToVolume() => new(Spec.Name, Copies, IsMoving: Spec.Replacing is not null);

    /// <param name="usedBytes">The disk space that one copy of the volume uses.</param>
    public WantedMove MoveOf(NodeRoll.Copy copy, long usedBytes) => new(
        $"{Spec.Volume}", copy.Index, copy.Node, ClusterDefinition.ZoneOf(Spec.FirstZone + copy.Index),
        Spare: Copies.Count(each => each.IsComplete) - Spec.WriteQuorum, IsSourceLost: !copy.IsComplete)
    {
        QuotaBytes = Spec.StorageSizeBytes ?? 0,
        UsedBytes = usedBytes,
        Taken = ClusterPlacement.NodesOf(Spec),
    };

    private static IEnumerable<NodeRoll.Copy> CopiesOf(PoolPaths pool, ClusterSpec spec, ClusterStatus status)
    {
        var storage = status.Processes.Where(process => process.Role == ProcessRoles.Storage).ToList();
        return spec.Disks.Select((disk, index) => new NodeRoll.Copy(
            index, spec.Placements?.GetValueOrDefault(disk) is { } at && at.Pool == pool.Folder ? at.Node : null,
            storage.ElementAtOrDefault(index) is { LacksHoldings: not true, Segments: [_, ..] segments }
                && segments.All(segment => segment.State == SegmentStates.Complete)));
    }
}
