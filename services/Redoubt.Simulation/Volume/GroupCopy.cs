using Microsoft.Extensions.Logging;
using Redoubt.Archive;
using Redoubt.Protocol;
using Redoubt.Protocol.V1;
using Redoubt.Simulation.Machine;
using Redoubt.Storage;
using Redoubt.Storage.Archiving;
using Redoubt.Storage.Branches.Members;
using Redoubt.Storage.Chain;
using Redoubt.Storage.Disks;
using Redoubt.Storage.LogFiles;
using Redoubt.Storage.Pacing;
using Redoubt.Storage.Pages;
using Redoubt.Storage.Pages.Bases;
using Redoubt.Storage.Peers;
using Redoubt.Storage.Segments;
using Redoubt.Storage.Snapshots;
using Redoubt.Storage.Volumes;
using Redoubt.Wal;

namespace Redoubt.Simulation.Volume;

/// <summary>One copy of one group in one life of its process: the production's ledger, joining, gossip, log for peers and pages, over a
/// simulated disk.</summary>
internal sealed class GroupCopy
{
    private static readonly StorageMetrics Metrics = new();
    private readonly SegmentParts _parts;
    private readonly LogRetention _retention;
    private readonly LogArchiver? _archive;
    private readonly BaseArchiver? _bases;
    private readonly LogBacklog? _backlog;
    private readonly SimulatedTime _time;
    private readonly ILogger _logger;
    private LogPlace _scrubAt;

    public GroupCopy(VolumeOptions options, int group, SimulatedDisk disk, SimulatedTime time, NodeClock clock, Random random, IEnumerable<Peer> peers, Peer self,
        Func<Peer, int, CancellationToken, Task<byte[]>> copyOf, VolumeArchive? archive, ArchiveOptions? archiving, ILogger logger,
        bool isTight, BranchSeat? seat = null, ParentSegment? parent = null, IPageSource? restoredFrom = null)
    {
        string folder = $"{options.DataDir}/group-{group}";
        disk.CreateFolder(folder);
        var context = new SegmentContext(
            options, group, folder, new GroupRouter(options.Shape.Groups), new PageHeat(512), Metrics.Of(group), new DiskSpace(options, () => null),
            new DrillState(), logger)
        {
            Disk = disk,
            Time = clock,
            Random = random,
            Wait = time.Wait,
            IsArchived = () => archive is not null,
            Seat = seat,
            Parent = parent,
        };
        var set = new PeerSet(options.Volume, peers);
        Context = context;
        _time = time;
        _logger = logger;
        Group = group;
        Pages = new SimulatedPages(context, set, disk, copyOf, restoredFrom);
        _parts = Pages.Parts;

        // Only the retention is short of space: a third holder is then given up at once, and otherwise never.
        var room = isTight ? new DiskSpace(options, () => (1 << 30, 0)) : context.Space;
        _retention = LogRetention.Of(context with { Options = options with { LogRetentionBytes = 0 } }, room, Ledger, set, archives: false);
        if (archive is not null)
        {
            _archive = new LogArchiver(context, Ledger, set, archive, archiving!);
            var snapshots = new SnapshotMaker(options.Volume, options.Shape, [.. set.All.Append(self).OrderBy(p => p.Index)], clock);
            var source = new ModelPinnedPages(Ledger, Pages, () => ArchiveFaults?.SpoilsPage() == true).Source;
            Holder = new LocalHolder(source);
            _bases = new BaseArchiver(context, Ledger, source, snapshots, _archive, archive, archiving!, set);
            _backlog = new LogBacklog(context, () => _archive.State with { Base = _bases.Newest }, archive, archiving!);
        }
    }

    public int Group { get; }

    /// <summary>Null without an archive.</summary>
    public LocalHolder? Holder { get; }

    public ArchiveFaults? ArchiveFaults { get; set; }

    public SegmentLedger Ledger => _parts.Ledger;

    public SimulatedPages Pages { get; }

    public SegmentContext Context { get; }

    public WorkBudget Budget => Context.Budget;

    /// <summary>Gossips until the process ends.</summary>
    public Task RunGossipAsync(CancellationToken cancellation) =>
        Task.WhenAll(
            _parts.DiskCheck.RunAsync(cancellation), _parts.PeerSync.RunAsync(cancellation), _parts.PartitionSync.RunAsync(cancellation));

    /// <summary>Archives, or leaves it to another copy, until the process ends.</summary>
    public Task RunArchiveAsync(IEnumerable<GroupCopy> groups, CancellationToken cancellation)
    {
        _archive?.Ownership.Groups = [.. groups.Select(group => (group.Context, group.Ledger))];
        return _archive is null ? Task.CompletedTask : Task.WhenAll(_archive.RunAsync(cancellation), _backlog!.RunAsync(cancellation));
    }

    /// <summary>Writes bases until the process ends.</summary>
    public void RunBases(CancellationToken cancellation) => _time.After(_pause, () =>
    {
        if (_bases is not null && !cancellation.IsCancellationRequested)
        {
            _pause = TimeSpan.FromSeconds(_bases.TurnSafely(cancellation) ? 1 : 5);
            RunBases(cancellation);
        }
    });

    private TimeSpan _pause = TimeSpan.FromSeconds(1);

    /// <summary>As <c>Segment.State</c>.</summary>
    public SegmentState State()
    {
        var state = Ledger.State();
        state.Archives = _archive?.Works == true && ArchiveFaults?.HidesWriters != true;
        state.Hydrating = !Pages.Slot.IsWhole;
        return state;
    }

    /// <summary>Tells and learns of pins until the process ends.</summary>
    public Task RunPinSyncAsync(CancellationToken cancellation) => _parts.PinSync.RunAsync(cancellation);

    /// <summary>A page as of a snapshot, with all checks that such a read must pass.</summary>
    public long ReadPinned(string id, int page)
    {
        var pin = Ledger.Horizon.BeginPinnedRead(id);
        try
        {
            return Pages.Applied >= pin.GroupEnd
                ? Pages.Value(page, pin.At)
                : throw new SegmentNotReadyException(NotReadyReason.NotApplied, "not applied");
        }
        finally
        {
            Ledger.Horizon.EndPinnedRead(pin.At);
        }
    }

    /// <summary>As <c>Segment.OpenEpochAsync</c>.</summary>
    public async Task<SegmentState> OpenEpochAsync(OpenEpochRequest request, CancellationToken cancellation)
    {
        await _parts.Joining.RequireAsync(cancellation).ConfigureAwait(false);
        return Ledger.Epochs.Grant(request.Epoch, request.Writer, request.Generation);
    }

    /// <summary>As <c>Segment.Configure</c>.</summary>
    public void Configure(VolumeConfiguration configuration) => _parts.Joining.Configure(configuration);

    /// <summary>As <c>Segment.CompareDisks</c>.</summary>
    public SegmentState CompareDisks(CompareDisksRequest request)
    {
        _parts.DiskCheck.Answer(request);
        return State();
    }

    /// <summary>As <c>Segment.Truncate</c>.</summary>
    public SegmentState Truncate(TruncateRequest request) => Ledger.Epochs.Truncate(
        new TruncationPoint(request.Epoch, request.Above, request.GroupEnd),
        request.History.Select(t => new TruncationPoint(t.Epoch, t.Above, t.GroupEnd)),
        request.Generation);

    public Task<SegmentState> CatchUpAsync(CatchUpRequest request, CancellationToken cancellation) => _parts.PeerSync.CatchUpAsync(request, cancellation);

    public IReadOnlyList<LogChunk> FetchLog(FetchLogRequest request) =>
        _time.Lend(() => _parts.LogForPeers.ReadAsync(request, CancellationToken.None).ToBlockingEnumerable().ToList());

    /// <summary>A page as of a read point, with all checks that a read must pass.</summary>
    public long ReadPage(ulong epoch, int page, ulong readPoint, ulong completeAt)
    {
        Ledger.Horizon.BeginRead(epoch, readPoint, completeAt);
        try
        {
            return Pages.Applied >= completeAt
                ? Pages.Value(page, readPoint)
                : throw new SegmentNotReadyException(NotReadyReason.NotApplied, "not applied");
        }
        finally
        {
            Ledger.Horizon.EndRead(readPoint);
        }
    }

    /// <summary>What <c>Housekeeper</c> does once a second: horizon, mark, flush, and removing log.</summary>
    public void Upkeep(bool flush, bool trim, bool mark, bool waitsForArchive = true, bool parks = false)
    {
        if (Ledger.Status.HasBackgroundWork)
        {
            Budget.Wake();
        }
        else
        {
            Budget.BeginIdleIfDue(Ledger.Appends.HasWriter);
        }

        Ledger.Horizon.PersistHorizon();
        Ledger.Rollbacks.KeepDiskMemory(atOnce: false);
        Pages.Collect();
        if (mark)
        {
            Ledger.MarkLog(TimeSpan.Zero);
        }

        if (flush)
        {
            Pages.Flush();
        }

        var limit = _retention.Limits(parked: parks ? (Ledger.Positions().Horizon, 0) : null);
        if (trim && Ledger.Trimming.BeginLogBehind(
            Ledger.Log.Finished(), Pages.Flushed, end => _archive is null || !waitsForArchive || end <= Ledger.Archive.Archived ? limit(end) : long.MaxValue) is var (last, begins))
        {
            Ledger.Log.RemoveUpTo(last, spares: 2);
            _logger.LogTrimmed(Group, new Lsn(begins), (long)Pages.Flushed);
        }
    }

    /// <summary>As <c>Housekeeper.Park</c>. The rows have no files to close.</summary>
    public void Park()
    {
        Upkeep(flush: true, trim: true, mark: true, parks: true);
        Ledger.Log.Park();
    }

    /// <summary>Reads some log back, as <c>Scrubber</c> does.</summary>
    public void Scrub(long budget) => _scrubAt = Ledger.Damage.Scrub(_scrubAt, budget).Next;

    /// <summary>Reads all log back.</summary>
    /// <returns>False when something was bad.</returns>
    public bool ScrubAll()
    {
        bool isGood = true;
        _scrubAt = default;
        do
        {
            (_scrubAt, _, bool isGoodHere) = Ledger.Damage.Scrub(_scrubAt, long.MaxValue);
            isGood &= isGoodHere;
        }
        while (_scrubAt != default);
        return isGood;
    }

    /// <summary>Records of the chain that end after a position, as the disk holds them.</summary>
    public IEnumerable<(ulong Start, ulong Mask, Row Row)> Records(ulong after)
    {
        var records = new List<(ulong, ulong, Row)>();
        foreach (var run in Ledger.Chain.RunsBetween(after, ulong.MaxValue))
        {
            if (Ledger.Log.Read(run.At) is not { } bytes)
            {
                break;
            }

            foreach (var entry in LogFrame.Parse(bytes).Entries)
            {
                if (entry.Kind.EndsRecord() && entry.End.Value > after && entry.PrevEnd.Value >= run.From && entry.End.Value <= run.To)
                {
                    records.Add((entry.Start.Value, entry.GroupMask, Cells.RowOf(entry)));
                }
            }
        }

        return records;
    }
}
