using Redoubt.Archive;
using Redoubt.Protocol;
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

/// <summary>The settings and services that all segments of one volume share.</summary>
internal sealed record VolumeParts
{
    public required VolumeOptions Options { get; init; }

    public required RocksCache Cache { get; init; }

    /// <summary>Shared by the whole node.</summary>
    public required HotPages Hot { get; init; }

    /// <summary>Shared by the whole node.</summary>
    public required DiskWaits DiskWaits { get; init; }

    /// <summary>The total size of the write buffers of the volume's page stores.</summary>
    public required long WriteBufferBytes { get; init; }

    /// <summary>The volume's metrics. Only the root's are exported.</summary>
    public required StorageMetrics Metrics { get; init; }

    public required PeerSet Peers { get; init; }

    public required SnapshotMaker Snapshots { get; init; }

    public required DiskSpace Space { get; init; }

    /// <summary>The disk through which log files and segment files are written.</summary>
    public required RealDisk Disk { get; init; }

    public required Scheduler Scheduler { get; init; }

    public required DrillState Drills { get; init; }

    public required DiskTrust Trust { get; init; }

    public required WorkBudget Budget { get; init; }

    /// <summary>A branch's logger adds the branch's name.</summary>
    public required ILogger Logger { get; init; }

    /// <summary>The snapshot or base backup from which the volume is restored, while that is needed.</summary>
    public RestoreSource? Source { get; init; }

    /// <summary>False for a temporary branch, which fetches only the pages that are read.</summary>
    public bool CopiesSource { get; init; } = true;

    /// <summary>The history window; null if none is configured, and for a temporary branch.</summary>
    public Window.HistoryWindow? Window { get; init; }

    /// <summary>The archive to which the root is written; null if there is none.</summary>
    public VolumeArchive? Archive { get; init; }

    /// <summary>For a branch: true while its WAL must stay until it is archived.</summary>
    public Func<bool>? IsBackedUp { get; init; }

    /// <summary>The archive from which a lost shard is restored; null: there is none, as for a branch without a backup.</summary>
    public Func<VolumeArchive?>? FindBackup { get; init; }

    /// <summary>For a branch: its membership, by group.</summary>
    public IReadOnlyList<BranchSeat>? Seats { get; init; }

    /// <summary>For a branch: the parent's segments by group, which it reads unless it has a <see cref="Source"/>.</summary>
    public IReadOnlyList<ParentSegment>? Parents { get; init; }

    /// <summary>Builds the inputs from which one group's segment is opened, and creates its folder.</summary>
    public SegmentInputs InputsOf(int group)
    {
        string folder = Path.Combine(Options.DataDir, $"group-{group}");
        Directory.CreateDirectory(folder);
        var heat = new PageHeat(Options.Node.CoalesceAfter);
        var context = new SegmentContext(
            Options, group, folder, new GroupRouter(Options.Shape.Groups), heat, Metrics.Of(group), Space, Drills, Logger)
        {
            Trust = Trust,
            Budget = Budget,
            Time = Options.Time,
            Disk = Disk,
            Hot = Hot,
            DiskWaits = DiskWaits,
            RunInBackground = Environment.ProcessorCount > 1 ? Scheduler.Background.RunAsync : null,
            Window = Window,
            IsArchived = () => Archive is not null || IsBackedUp?.Invoke() == true,
            Seat = Seats?[group],
            IsBackedUp = IsBackedUp,
            Parent = Source is null ? Parents?[group] : null,
            ShardLeader = Parents?[group],
        };
        return new SegmentInputs(context, Peers)
        {
            OpenStore = ledger => OpenStore(context, ledger),
            HasArchive = Archive is not null,
            FindBackup = FindBackup ?? (() => Archive),
        };
    }

    /// <summary>Opens the page store in RocksDB. A damaged one is replaced by an empty one, if pages can be made again.</summary>
    private StoreSlot OpenStore(SegmentContext context, SegmentLedger ledger)
    {
        long bufferBytes = Math.Max(4 << 20, WriteBufferBytes / Options.Shape.Groups);
        var slot = new StoreSlot(context.Folder, Cache, bufferBytes, () => ledger.Store.Generation)
        {
            Parent = context.Parent,
            Source = Source?.Of(context.Group),
        };
        StoreFolders.RemoveOthers(context.Folder, ledger.Store.Generation);
        context.ExpectStore();
        try
        {
            slot.Acquire().Dispose();
        }
        catch (StoreCorruptException e) when (e.IsStore && ledger.Store.CanMakePagesAnew)
        {
            context.FoundCorruption();
            Logger.CorruptionFound(context.Group, "page store", e.Message);
            ledger.Store.BeginNewStore();
            slot.Acquire().Dispose();
        }

        return slot;
    }
}
