namespace Redoubt.Cluster.Tests.Campaign;

/// <summary>What an episode may draw, and what <see cref="Crossings"/> counts. <c>REDOUBT_CAMPAIGN</c> takes these names.</summary>
internal enum Feature
{
    /// <summary>Several protection groups.</summary>
    Groups,

    /// <summary>Three copies of each page, in one shard or two.</summary>
    Shards,
    LayoutChange,
    History,

    /// <summary>The gateway pools its backends, and sends reads to the replica.</summary>
    Pool,
    Stream,
    Branch,

    /// <summary>A branch that takes longer to rebuild than its root.</summary>
    LargeBranch,
    Snapshot,

    /// <summary>A branch or a replica at an earlier LSN.</summary>
    PastPoint,
    Restore,
    Rewrite,

    /// <summary>A major upgrade, and the volume that it keeps.</summary>
    Upgrade,

    /// <summary>A rollback, and the volume that it keeps.</summary>
    Rollback,

    /// <summary>The snapshots of a kept volume are deleted.</summary>
    FreedVolume,

    /// <summary>Copies are killed, stopped, cut off, slow or full.</summary>
    Outage,
    Corruption,
    LostDisk,
    ReplacedDisk,
    OlderDisk,
    ArchiveAway,

    /// <summary>A compute or the gateway is killed or wiped, changes its role, or sleeps.</summary>
    Failover,

    /// <summary>The copies are tenants of a pool, beside those of a neighbour. No seed draws it.</summary>
    StoragePool,
}
