using Redoubt.Protocol;
using Redoubt.Storage.Disks;
using Redoubt.Storage.Pacing;
using Redoubt.Storage.Pages;
using Redoubt.Storage.Segments.Ledger;

namespace Redoubt.Storage.Segments;

/// <summary>What all parts of a segment are told.</summary>
/// <param name="Options">The volume's.</param>
/// <param name="Group">Which group's copy.</param>
/// <param name="Folder">The segment's own.</param>
/// <param name="Router">Which pages are the group's.</param>
/// <param name="Heat">Pages with long chains.</param>
/// <param name="Metrics">Of the segment.</param>
/// <param name="Space">Room on the disk.</param>
/// <param name="Drills">Faults.</param>
/// <param name="Logger">Log.</param>
internal sealed record SegmentContext(
    VolumeOptions Options, int Group, string Folder, GroupRouter Router, PageHeat Heat, StorageMetrics.SegmentCounters Metrics, DiskSpace Space,
    DrillState Drills, ILogger Logger)
{
    private readonly Repeated _failures = new();
    private volatile bool _isHeldBack;

    /// <summary>Of a branch: its place in the root's membership; null: the segment is a root's.</summary>
    public IBranchSeat? Seat { get; init; }

    /// <summary>True while this is a branch that is backed up; null: it is a root.</summary>
    public Func<bool>? IsBackedUp { get; init; }

    /// <summary>Where log and segment file are.</summary>
    public IDisk Disk { get; init; } = RealDisk.Instance;

    /// <summary>Whether the disk can be trusted.</summary>
    public DiskTrust Trust { get; init; } = new(Options, TimeProvider.System);

    /// <summary>What all waiting goes by.</summary>
    public TimeProvider Time { get; init; } = TimeProvider.System;

    /// <summary>Blocks a thread that may until something is done; a simulation lets its time pass meanwhile.</summary>
    public Action<Task> Wait { get; init; } = static task => task.GetAwaiter().GetResult();

    /// <summary>Runs a part of the apply on another core; null: there is none.</summary>
    public Func<Action, Task>? RunInBackground { get; init; }

    /// <summary>What a branch reads through to; null: this is no branch's segment.</summary>
    public ParentSegment? Parent { get; init; }

    /// <summary>Whose shards a branch follows: its parent's, also if it comes from the archive and reads no page there.</summary>
    public ParentSegment? ShardLeader { get => field ?? Parent; init; }

    /// <summary>The process's; null: no page is kept in memory.</summary>
    public HotPages? Hot { get; init; }

    /// <summary>The process's.</summary>
    public DiskWaits DiskWaits { get; init; } = new();

    /// <summary>The root's history window; null: there is none, or this is a branch's segment.</summary>
    public Window.HistoryWindow? Window { get; init; }

    /// <summary>Whether the volume's WAL goes to an archive now.</summary>
    public Func<bool> IsArchived { get; init; } = static () => false;

    /// <summary>How much background work the volume may do.</summary>
    public WorkBudget Budget
    {
        get => field ??= new WorkBudget(Options, Time, Space);
        init;
    }

    /// <summary>True while the writer's stream is not read because the apply is behind. What this copy lacks then waits in its socket:
    /// from a peer it would come twice, and pass the bound on what is not applied.</summary>
    public bool IsHeldBack { get => _isHeldBack; set => _isHeldBack = value; }

    /// <summary>Chance, where peers are chosen and waits are spread.</summary>
    public Random Random { get; init; } = Random.Shared;

    /// <summary>Makes space for a page store that opens: RocksDB writes a new manifest, and may merge at once.</summary>
    public void ExpectStore()
    {
        Disk.ExpectFile(bytes: 0);
        Space.ReleaseForStore();
    }

    /// <summary>Counts damage.</summary>
    public void FoundCorruption()
    {
        Metrics.Corrupt();
        Trust.Lied();
        Budget.Wake();
    }

    /// <summary>Says that background work failed and goes on later; the same words once a minute, with how often it was.</summary>
    public void BackgroundFailed(string error)
    {
        if (_failures.IsDue(error, out int times))
        {
            Logger.BackgroundFailed(Group, times > 1 ? $"{error} ({times} times since the last report)" : error);
        }
    }

    /// <summary>The process's name and the group, for messages.</summary>
    public string Name => $"{Options.Name} group {Group}";
}
