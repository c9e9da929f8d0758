using Redoubt.Archive;
using Redoubt.Storage.Branches.Members;
using Redoubt.Storage.Disks;
using Redoubt.Storage.Pacing;
using Redoubt.Storage.Pages;
using Redoubt.Storage.Peers;
using Redoubt.Storage.Restore;
using Redoubt.Storage.Rocks;
using Redoubt.Storage.Segments;
using Redoubt.Storage.Snapshots;

namespace Redoubt.Storage.Volumes;

/// <summary>What the segments of one volume share.</summary>
internal sealed record VolumeParts
{
    public required VolumeOptions Options { get; init; }

    /// <summary>The block cache of all page stores of the process.</summary>
    public required RocksCache Cache { get; init; }

    /// <summary>The process's.</summary>
    public required HotPages Hot { get; init; }

    /// <summary>What the volume's page stores gather in memory, all groups together.</summary>
    public required long WriteBufferBytes { get; init; }

    /// <summary>Only the root's are exported.</summary>
    public required StorageMetrics Metrics { get; init; }

    /// <summary>The other copies.</summary>
    public required PeerSet Peers { get; init; }

    /// <summary>Makes the volume's pins.</summary>
    public required SnapshotMaker Snapshots { get; init; }

    /// <summary>The space that the volume may use.</summary>
    public required DiskSpace Space { get; init; }

    /// <summary>Its log files and segment files are written through it.</summary>
    public required RealDisk Disk { get; init; }

    public required Scheduler Scheduler { get; init; }

    public required DrillState Drills { get; init; }

    public required DiskTrust Trust { get; init; }

    public required WorkBudget Budget { get; init; }

    /// <summary>A branch's names the branch.</summary>
    public required ILogger Logger { get; init; }

    /// <summary>What the volume is restored from, while that is needed.</summary>
    public RestoreSource? Source { get; init; }

    /// <summary>Null without the setting, and for a temporary branch.</summary>
    public Window.HistoryWindow? Window { get; init; }

    /// <summary>Null: none is written.</summary>
    public VolumeArchive? Archive { get; init; }

    /// <summary>Of a branch: true while its WAL must stay until it is archived.</summary>
    public Func<bool>? IsBackedUp { get; init; }

    /// <summary>The archive from which a lost shard is restored; null: there is none, as for a branch without a backup.</summary>
    public Func<VolumeArchive?>? FindBackup { get; init; }

    /// <summary>Of a branch, by group: its membership.</summary>
    public IReadOnlyList<BranchSeat>? Seats { get; init; }

    /// <summary>Of a branch, by group: what it reads through to.</summary>
    public IReadOnlyList<ParentSegment>? Parents { get; init; }
}
