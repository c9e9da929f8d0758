namespace Redoubt.Local.Clusters;

/// <summary>Major upgrades in a cluster's status.</summary>
public sealed record UpgradeStatus
{
    /// <summary>The major version of the upgrade that is under way; null: none is.</summary>
    public int? To { get; init; }

    /// <summary>Its phase: Rehearsing, Rehearsed, Preparing, Pausing, Starting or Abandoning.</summary>
    public string? Phase { get; init; }

    /// <summary>The stage of its agent.</summary>
    public string? Stage { get; init; }

    /// <summary>Null: there is nothing to roll back to.</summary>
    public RollbackPoint? Rollback { get; init; }

    /// <summary>The snapshots that keep earlier volumes on disk.</summary>
    public IReadOnlyList<string> KeptSnapshots { get; init; } = [];

    /// <summary>The upgrade's agent, and the storage processes of earlier volumes while they run.</summary>
    public IReadOnlyList<ClusterStatus.Member> Processes { get; init; } = [];

    /// <summary>The status according to <c>cluster.json</c>; null: the cluster has no earlier volume.</summary>
    public static UpgradeStatus? Of(ClusterSpec spec) => spec.Kept is null ? null
        : new() { Rollback = spec.Rollback, KeptSnapshots = [.. spec.KeptSnapshots.Select(snapshot => snapshot.Name)] };
}
