using Redoubt.Local.Clusters;

namespace Redoubt.Local.Requests;

/// <summary>What the command line asks the supervisor.</summary>
/// <param name="Command">
/// status, starting (status as far as a waiting up needs it), release, down, reload, replace, replica add, replica remove, failover,
/// switchover, promote, gateway, layout, sleep, wake, branch, stream, import, upgrade, history, load, kept status, kept list,
/// kept delete, storage pool (its target is the folder, its amount the quota), move, peer, demote, or a drill.
/// </param>
/// <param name="Target">The process of replace, a drill, replica remove or a failover; the point in time of replica add;
/// the volume of kept status; the snapshot of kept delete; force, of promote.</param>
/// <param name="Gateway">Of gateway: the one that there shall be; null: none.</param>
/// <param name="Replica">Of replica declare, which adds a point-in-time replica under a given name.</param>
/// <param name="PageCopies">Of layout; null: all.</param>
internal sealed record ControlRequest(
    string Command, string? Target = null, long Amount = 0, LocalGatewaySpec? Gateway = null, BranchRequest? Branch = null,
    StreamRequest? Stream = null, ReplicaSpec? Replica = null, int? PageCopies = null, int? PageShards = null,
    ImportRequest? Import = null, UpgradeRequest? Upgrade = null)
{
    /// <summary>Of kept delete: unarchived WAL is given up. Of kept status: no quorum is waited for. Of demote: consent.</summary>
    public bool Force { get; init; }

    /// <summary>Of replace: the node of its pool that gets the copy; null: the one with the most room.</summary>
    public string? Node { get; init; }

    /// <summary>Of down: the cluster stops only once its archive has all WAL.</summary>
    public bool Drain { get; init; }

    /// <summary>Asks for a status with the storage of a volume. That of a kept one is started, and runs while it is asked for.</summary>
    public static ControlRequest StatusOf(ClusterPaths paths, Guid? volume) =>
        paths.TryLoad()?.Kept?.Any(kept => kept.Volume == volume) == true ? new("kept status", $"{volume}") : new("status");
}
