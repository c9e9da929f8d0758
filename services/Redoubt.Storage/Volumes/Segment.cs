using System.Diagnostics;
using Redoubt.Protocol;
using Redoubt.Protocol.V1;
using Redoubt.Storage.Archiving;
using Redoubt.Storage.Chain;
using Redoubt.Storage.Disks;
using Redoubt.Storage.History;
using Redoubt.Storage.LogFiles;
using Redoubt.Storage.Pages;
using Redoubt.Storage.Restore;
using Redoubt.Storage.Segments;
using Redoubt.Storage.Segments.FullDisk;
using Redoubt.Storage.Shards;
using Redoubt.Storage.Witness;
using Redoubt.Wal;

namespace Redoubt.Storage.Volumes;

/// <summary>
/// One copy of one protection group: the parts that it is made of, put together, and their face to the ports and the background threads.
/// </summary>
/// <remarks>
/// Arrows point one way: <see cref="SegmentLedger"/> (log, epochs, promises) and <see cref="StoreSlot"/> (the page store that counts) know no other part;
/// <see cref="Applier"/> stands on both; reads (<see cref="PageReads"/>, <see cref="FreeSpaceReads"/>, <see cref="BootstrapReads"/>) on these;
/// <see cref="PeerSync"/>, <see cref="Housekeeper"/> and <see cref="Scrubber"/> are on top.
/// </remarks>
internal sealed partial class Segment : IDisposable
{
    private const int LongestWaitForRoomMs = 100;
    private const int LongLogWaitMs = 50;

    /// <summary>A merge of the page store's files may need so much room.</summary>
    private const long MergeBytes = 512 << 20;

    /// <summary>While room is tight, log would take so long to fill what is left: old versions go meanwhile.</summary>
    private const int FillMs = 60_000;
    private readonly SegmentContext _context;
    private readonly SegmentLedger _ledger;
    private readonly LogAdmission _admission;
    private readonly StoreSlot _slot;
    private readonly Applier _applier;
    private readonly PinRepair _pinRepair;
    private readonly PageReads _reads;
    private readonly PackedReads _packed;
    private readonly Action _hurry;
    private readonly FreeSpaceReads _freeSpace;
    private readonly BootstrapReads _bootstrap;
    private readonly CounterReads _counters;
    private readonly LogRetention _retention;
    private readonly LogForPeers _logForPeers;
    private readonly StoreForPeers _storeForPeers;
    private readonly Joining _joining;
    private readonly DiskCheck _diskCheck;
    private readonly PeerSync _peerSync;
    private readonly PartitionSync _partitionSync;
    private readonly StoreDiscarder _discarder;
    private readonly PinSync _pinSync;
    private readonly GatheredPages _pinned;
    private readonly Housekeeper _housekeeper;
    private readonly Scrubber _scrubber;
    private volatile SegmentArchive? _archive;

    /// <param name="volume">What it shares with the volume's other segments.</param>
    /// <param name="group">Which group's copy.</param>
    /// <param name="kick">Wakes the applying thread, which lets some log gather first.</param>
    /// <param name="hurry">The same when a read waits.</param>
    /// <exception cref="LogFormatException">The folder is another volume's, damaged, or of a newer format.</exception>
    /// <exception cref="ConfigurationException">The configured shape is not the volume's.</exception>
    public Segment(VolumeParts volume, int group, Action kick, Action hurry)
    {
        long began = Stopwatch.GetTimestamp();
        var (options, disk, peers, archive, logger) = (volume.Options, volume.Space, volume.Peers, volume.Archive, volume.Logger);
        string folder = Path.Combine(options.DataDir, $"group-{group}");
        Directory.CreateDirectory(folder);
        _context = new SegmentContext(options, group, folder, new GroupRouter(options.Shape.Groups), new PageHeat(options.Node.CoalesceAfter),
            volume.Metrics.Of(group), disk, volume.Drills, logger)
        {
            Trust = volume.Trust,
            Budget = volume.Budget,
            Time = options.Time,
            Disk = volume.Disk,
            Hot = volume.Hot,
            Window = volume.Window,
            IsArchived = () => archive is not null || volume.IsBackedUp?.Invoke() == true,
            Seat = volume.Seats?[group],
            IsBackedUp = volume.IsBackedUp,
            Parent = volume.Parents?[group],
        };
        Silence = new WriterSilence(options.Time);
        _ledger = new SegmentLedger(_context, kick);
        try
        {
            _admission = new LogAdmission(disk, () => _ledger.Epoch);
            _ledger.Log.Admits = _admission.Admits;
            _slot = new StoreSlot(folder, volume.Cache, Math.Max(4 << 20, volume.WriteBufferBytes / options.Shape.Groups), () => _ledger.StoreGeneration)
            {
                Parent = _context.Parent,
            };
            _ledger.PeekPages = _slot.Peek;
            OpenStore();
            _hurry = hurry;
            _context.Hydration.Current = Hydration.Of(_context, _ledger, _slot, volume.Source);
            _applier = new Applier(_context, _ledger, _slot, hurry);
            var repair = new PageRepair(_context, _ledger, _slot, peers);
            _pinRepair = repair.Pins;
            _reads = new PageReads(_context, _ledger, _slot, _applier, repair);
            _packed = new PackedReads(_context, _ledger, _reads);
            _freeSpace = new FreeSpaceReads(_context, _ledger, _slot, _reads);
            _counters = new CounterReads(_context, _ledger, _slot);
            _bootstrap = new BootstrapReads(_ledger, _reads, _counters);
            var retention = _retention = LogRetention.Of(_context, disk, _ledger, peers, archives: archive is not null, volume.IsBackedUp);
            Reach = new SegmentReach(_context, _ledger, _counters);
            Window = retention.Window = volume.Window is { } window ? new WindowKeeper(_context, _ledger, Reach, window) : null;
            _logForPeers = new LogForPeers(_ledger);
            _pinned = new GatheredPages(
                _context, _ledger, peers, new PinnedPages(_context, _ledger, _reads), new LocalBasePages(_context, _ledger, _reads));
            _storeForPeers = new StoreForPeers(_context, _slot, retention);
            _joining = new Joining(_context, _ledger, peers);
            var rebuild = new StoreRebuild(_context, _ledger, _slot, peers);
            _peerSync = new PeerSync(_context, _ledger, peers, _joining, rebuild);
            var lastResort = new ArchiveRepair(_context, _ledger, _slot, peers, volume.FindBackup ?? (() => archive));
            _partitionSync = new PartitionSync(
                _context, _ledger, _slot, peers, new Widening(_context, _ledger, _slot, peers, rebuild, lastResort));
            _discarder = new StoreDiscarder(_context, _ledger, _slot, peers, rebuild);
            _pinSync = new PinSync(_context, _ledger, peers);
            _housekeeper = new Housekeeper(_context, _ledger, _slot, _applier, _reads, retention);
            _scrubber = new Scrubber(_context, _ledger, _slot, _reads);
            _archive = archive is null ? null : NewArchive(volume, archive, options.Tenant.Archive!);
            _ledger.OpenLog();
            _diskCheck = new DiskCheck(_context, _ledger, peers);
        }
        catch
        {
            // The process goes on after a branch has failed, and opens the folder again. The log goes first: one that is half open must
            // not get the ledger's last mark, for which a new file could replace one that has not been read yet.
            _ledger.Log.Dispose();
            _ledger.Dispose();
            _applier?.Dispose();
            _slot?.Dispose();
            throw;
        }

        var (epoch, scl, applied, _, _) = _ledger.Positions();
        logger.SegmentOpened(group, new Lsn(scl), new Lsn(applied), epoch, (long)Stopwatch.GetElapsedTime(began).TotalMilliseconds);
    }

    public int Group => _context.Group;

    public SegmentLog Log => _ledger.Log;

    public WriterSilence Silence { get; }

    public SegmentReach Reach { get; }

    /// <summary>Null: the volume has no history window.</summary>
    public WindowKeeper? Window { get; }

    /// <summary>Counters, for tests and metrics.</summary>
    public StorageMetrics.SegmentCounters Metrics => _context.Metrics;

    /// <summary>Whole rounds of the scrub since the start.</summary>
    public long ScrubRounds => _scrubber.Rounds;

    /// <summary>Whether one has ended; null: scrubbing is off.</summary>
    public bool? IsScrubbed => _context.Options.Node.ScrubBytesPerSecond > 0 ? ScrubRounds > 0 : null;

    /// <summary>The page store that counts.</summary>
    public StoreSlot Store => _slot;

    /// <summary>Log bytes that may be applied and are not.</summary>
    public ulong ApplyLag => _ledger.ApplyLag;

    /// <summary>True when a read waits for the apply.</summary>
    public bool IsApplyAwaited => _applier.IsAwaited;

    /// <summary>Pages whose chains are long.</summary>
    public int HotPages => _context.Heat.HotCount;

    /// <summary>What it does for the volume's archive; null: there is none. A branch has one while its backup is at work.</summary>
    public SegmentArchive? Archive { get => _archive; set => _archive = value; }

    /// <summary>What writes this segment's part of an archive; nothing runs yet.</summary>
    public SegmentArchive NewArchive(VolumeParts volume, Redoubt.Archive.VolumeArchive archive, ArchiveOptions options) =>
        new(_context, _ledger, new BaseSource(_pinned, _pinned, () => _applier.Changed, () => (_pinned.StoredBytes(_slot.Bytes), _applier.Rows)),
            volume.Peers, volume.Snapshots, archive, options);

    /// <inheritdoc cref="Pacing.WorkBudget.IsIdle"/>
    public bool IsIdle => _context.Budget.IsIdle;

    /// <summary>True while there is a writer, or background work that should go on at the usual pace. For the thread of upkeep.</summary>
    public bool HasWork => _ledger.HasWork || _context.Hydration.Current is not null || _housekeeper.IsCollecting
        || Window?.IsBehind == true || (_scrubber.IsUrgent && _context.Seat is null);

    /// <summary>This segment as the parent of a branch, whose pin has the id of its volume.</summary>
    public ParentSegment AsParent(string branch, ulong logEnd = 0) =>
        new(branch, _context, _ledger, _slot, _applier, _pinRepair) { LogEnd = logEnd };

    /// <inheritdoc cref="Housekeeper.IsCollecting"/>
    public bool IsCollecting => _housekeeper.IsCollecting;

    /// <inheritdoc cref="SegmentLedger.HasWriter"/>
    public bool HasWriter => _ledger.HasWriter;

    /// <summary>True when the last writer that opened a stream is of release 0.2.0 or older, and knows no partitions.</summary>
    public bool HadOlderWriter { get; set; }

    /// <summary>True once a writer has opened a stream.</summary>
    public bool HadWriter { get; private set; }

    /// <summary>Of a root: what the membership of its branches follows.</summary>
    public (SegmentContext Context, SegmentLedger Ledger) Core => (_context, _ledger);

    /// <summary>The parts from which the volume's history is read.</summary>
    public GroupParts ForHistory => new(_context, _ledger, _reads);

    /// <summary>The segment as others see it.</summary>
    public SegmentState State() => WithStore(_ledger.State());

    /// <summary>Opens a writer's stream.</summary>
    /// <exception cref="EpochRefusedException">The writer is fenced.</exception>
    /// <exception cref="SegmentNotReadyException">It has not sent its truncation.</exception>
    public AppendSession OpenAppend(ulong epoch, Vote? greeted = null)
    {
        var session = new AppendSession(epoch);
        _ledger.Enter(session, greeted);
        HadWriter = true;
        Silence.Heard();
        return session;
    }

    /// <summary>A writer's stream has ended: the next one may be starting.</summary>
    public void CloseAppend(AppendSession session)
    {
        _ledger.Leave(session);
        ExpectWriter();
    }

    /// <summary>Breaks all writers' streams: a drill, or the process stops.</summary>
    public void DropSessions() => _ledger.DropWriters();

    /// <inheritdoc cref="SegmentLedger.Hear"/>
    public void Hear(AppendSession session, ulong vdl, ulong groupVdl, ulong gcHorizon) => _ledger.Hear(session, vdl, groupVdl, gcHorizon);

    /// <inheritdoc cref="SegmentLedger.Position"/>
    public (ulong Epoch, ulong Scl, ulong Applied, ulong Generation) Position(AppendSession session) => _ledger.Position(session);

    /// <inheritdoc cref="Applier.AwaitLag"/>
    public void AwaitApply(AppendSession session, ulong lag, int atMostMs) => _applier.AwaitLag(session, lag, atMostMs);

    /// <summary>How much room its disk has.</summary>
    public DiskState Room => _context.Space.Room.State;

    /// <summary>Bytes of finished log files that replication slots need.</summary>
    public long HeldForSlots => Log.Finished().Where(f => f.MaxEnd > _housekeeper.SlotsNeed).Sum(f => (long)f.Size);

    /// <summary>Bytes of finished log files that wait for the archive.</summary>
    public long HeldForArchive => _archive is null ? 0 : Log.Finished().Where(f => f.MaxEnd > _ledger.Archived).Sum(f => (long)f.Size);

    /// <summary>Blocks while room is tight: the longer the less there is, and while more log is kept than has to be. What is left of a small volume belongs to the page
    /// store for as long as it merges: a merge that runs out of room frees nothing, and the next one needs more.</summary>
    /// <param name="session">The writer's.</param>
    /// <param name="bytes">So much log has just come.</param>
    public void AwaitRoom(AppendSession session, long bytes)
    {
        while (_context.Space.Room is { State: >= DiskState.Tight, Free: < MergeBytes } && session is { Failure: null, IsReplaced: false } && _housekeeper.IsMakingRoom())
        {
            Thread.Sleep(10);
        }

        for (long began = Environment.TickCount64; _context.Space.Room is { State: >= DiskState.Tight, Free: var free } && session.Failure is null;)
        {
            long wait = (long)((double)bytes * FillMs / (free + 1)) + (LogRetention.IsLong(_context.Options, Log.Bytes) ? LongLogWaitMs : 0);
            if (Environment.TickCount64 - began >= Math.Min(LongestWaitForRoomMs, wait))
            {
                return;
            }

            Thread.Sleep(1);
        }
    }

    /// <summary>Grants an epoch, durably, or refuses it.</summary>
    /// <exception cref="EpochRefusedException">Not higher than every epoch before.</exception>
    /// <exception cref="SegmentNotReadyException">This copy has not joined: it cannot answer for what an earlier copy in its place promised.</exception>
    /// <exception cref="ShapeMismatchException">The volume was made otherwise.</exception>
    public async Task<SegmentState> OpenEpochAsync(OpenEpochRequest request, CancellationToken cancellation)
    {
        var shape = new VolumeShape((int)request.Copies, (int)request.WriteQuorum, (int)request.ReadQuorum, (int)request.Groups).Validate();
        var options = _context.Options;
        if (shape != options.Shape || (int)request.PgVersion != (int)options.PgVersion)
        {
            throw new ShapeMismatchException(
                $"{options.Name} is configured for PostgreSQL {(int)options.PgVersion} with {options.Shape}; the writer says PostgreSQL {request.PgVersion} with {shape}");
        }

        await _joining.RequireAsync(cancellation).ConfigureAwait(false);
        var state = _ledger.Grant(request.Epoch, request.Writer, request.Generation);
        Silence.Heard();
        ExpectWriter();
        return WithStore(state);
    }

    /// <inheritdoc cref="SegmentLedger.Truncate"/>
    public SegmentState Truncate(TruncateRequest request) => WithStore(_ledger.Truncate(
        new TruncationPoint(request.Epoch, request.Above, request.GroupEnd),
        request.History.Select(t => new TruncationPoint(t.Epoch, t.Above, t.GroupEnd)),
        request.Generation));

    /// <inheritdoc cref="SegmentLedger.EndEpoch"/>
    public void EndEpoch(EndEpochRequest request) => _ledger.EndEpoch(request);

    /// <inheritdoc cref="SegmentLedger.ConfirmEpoch"/>
    public Vote? ConfirmEpoch(ulong epoch)
    {
        var vote = _ledger.ConfirmEpoch(epoch);
        if (vote is not null)
        {
            // It renews the lease, and silence is taken as proof that the lease has run out.
            Silence.Heard();
        }

        return vote;
    }

    /// <inheritdoc cref="Joining.Configure"/>
    public void Configure(VolumeConfiguration configuration) => _joining.Configure(configuration);

    /// <inheritdoc cref="DiskCheck.Answer"/>
    public SegmentState CompareDisks(CompareDisksRequest request)
    {
        _diskCheck.Answer(request);
        return State();
    }

    /// <inheritdoc cref="Joining.RequireAsync"/>
    public Task RequireMemberAsync(CancellationToken cancellation) => _joining.RequireAsync(cancellation);

    /// <inheritdoc cref="PeerSync.CatchUpAsync"/>
    public async Task<SegmentState> CatchUpAsync(CatchUpRequest request, CancellationToken cancellation) =>
        WithStore(await _admission.DuringRecoveryAsync(() => _peerSync.CatchUpAsync(request, cancellation)).ConfigureAwait(false));

    /// <inheritdoc cref="PageReads.GetPagesAsync"/>
    public Task<GetPagesReply> GetPagesAsync(GetPagesRequest request, CancellationToken cancellation) => _reads.GetPagesAsync(request, cancellation);

    /// <inheritdoc cref="PageReads.ReadPagesAsync"/>
    public ValueTask ReadPagesAsync(ReadAt at, ReadOnlyMemory<PageKey> keys, Memory<byte> pages, Memory<byte> found, CancellationToken cancellation) =>
        _reads.ReadPagesAsync(at, keys, pages, found, cancellation);

    /// <inheritdoc cref="PackedReads.ReadAsync"/>
    public ValueTask<int> ReadPackedAsync(ReadAt at, ReadOnlyMemory<PageKey> keys, Memory<byte> reply) => _packed.ReadAsync(at, keys, reply);

    /// <inheritdoc cref="PageReads.ChecksumPagesAsync"/>
    public IAsyncEnumerable<PageChecksums> ChecksumPagesAsync(ChecksumPagesRequest request, CancellationToken cancellation) =>
        _reads.ChecksumPagesAsync(request, cancellation);

    /// <inheritdoc cref="FreeSpaceReads.ReadAsync"/>
    public Task<GetFreeSpaceReply> GetFreeSpaceAsync(GetFreeSpaceRequest request, CancellationToken cancellation) => _freeSpace.ReadAsync(request, cancellation);

    /// <inheritdoc cref="BootstrapReads.ReadAsync"/>
    public Task<List<BootstrapChunk>> BootstrapAsync(GetBootstrapRequest request, CancellationToken cancellation) => _bootstrap.ReadAsync(request, cancellation);

    /// <inheritdoc cref="BootstrapReads.ReadSlotAsync"/>
    public async Task<GetSlotReply> SlotAsync(GetSlotRequest request, CancellationToken cancellation) => new()
    {
        State = await _bootstrap.ReadSlotAsync(request, cancellation).ConfigureAwait(false),
        LimitBytes = (ulong)(_retention.OfSlots * _context.Options.Shape.Groups),
    };

    /// <inheritdoc cref="LogForPeers.ReadAsync"/>
    public IAsyncEnumerable<LogChunk> FetchLogAsync(FetchLogRequest request, CancellationToken cancellation) => _logForPeers.ReadAsync(request, cancellation);

    /// <inheritdoc cref="SegmentLedger.Attend"/>
    public AttendReply Attend(AttendRequest request)
    {
        var reply = _ledger.Attend(request);
        reply.State = WithStore(reply.State);
        return reply;
    }

    /// <inheritdoc cref="SegmentLedger.Requests"/>
    public ReplicaRequests Requests => _ledger.Requests;

    /// <inheritdoc cref="SegmentLedger.IsQuarantined"/>
    public bool IsQuarantined => _ledger.IsQuarantined && !_ledger.IsAbandoned;

    /// <inheritdoc cref="SegmentLedger.IsFollowed"/>
    public bool IsFollowed => _ledger.IsFollowed;

    /// <inheritdoc cref="LogForReplica"/>
    public LogForReplica FollowLog(ulong from) => new(_ledger, from);

    /// <inheritdoc cref="StoreForPeers.Read"/>
    public IEnumerable<(StoreFile File, ReadOnlyMemory<byte> Data)> ReadStore(IEnumerable<StoreFile> held) => _storeForPeers.Read(held);

    /// <inheritdoc cref="PeerSync.RunAsync"/>
    public Task RunGossipAsync(CancellationToken cancellation) => Task.WhenAll(
        _diskCheck.RunAsync(cancellation), _peerSync.RunAsync(cancellation), _discarder.RunAsync(cancellation),
        _partitionSync.RunAsync(cancellation));

    /// <inheritdoc cref="Applier.ApplySome"/>
    public bool ApplySome(bool inBackground = false) => _applier.ApplySome(inBackground);

    /// <inheritdoc cref="Housekeeper.CoalesceSome"/>
    public bool CoalesceSome(int pages) => _housekeeper.CoalesceSome(pages);

    /// <inheritdoc cref="FreeSpaceReads.RefreshSafely"/>
    public bool RefreshFreeSpaceSafely() => _freeSpace.RefreshSafely();

    /// <inheritdoc cref="Housekeeper.Upkeep"/>
    public void Upkeep() => _housekeeper.Upkeep();

    /// <inheritdoc cref="Housekeeper.UpkeepSafely"/>
    public void UpkeepSafely() => _housekeeper.UpkeepSafely();

    /// <inheritdoc cref="Housekeeper.ReleaseMemory"/>
    public void ReleaseMemory() => _housekeeper.ReleaseMemory();

    /// <inheritdoc cref="Scrubber.RunSafely"/>
    public void ScrubSafely() => _scrubber.RunSafely();

    public void Dispose()
    {
        try
        {
            _ledger.KeepDiskMemory(atOnce: true);
            _ledger.Dispose();
        }
        finally
        {
            _applier.Dispose();
            _slot.Dispose();
        }
    }

    /// <summary>Whoever opens the volume reads it next.</summary>
    private void ExpectWriter()
    {
        _context.Budget.ExpectWriter();
        _hurry();
    }

    private void OpenStore()
    {
        StoreFolders.RemoveOthers(_context.Folder, _ledger.StoreGeneration);

        // RocksDB writes a new manifest when it opens, and may merge at once.
        _context.Disk.ExpectFile(bytes: 0);
        _context.Space.ReleaseForStore();
        try
        {
            _slot.Acquire().Dispose();
        }
        catch (StoreCorruptException e) when (e.IsStore && _ledger.CanMakePagesAnew)
        {
            _context.FoundCorruption();
            _context.Logger.CorruptionFound(Group, "page store", e.Message);
            _ledger.BeginNewStore();
            _slot.Acquire().Dispose();
        }
    }

    private SegmentState WithStore(SegmentState state)
    {
        state.PageStoreBytes = (ulong)_slot.Bytes;
        state.Idle = IsIdle;
        state.Zone = _context.Options.Node.Zone;
        state.Archives = _archive?.Works ?? false;
        if (_context.Hydration.Current is { Progress: var (done, total), Problem: var problem })
        {
            (state.Hydrating, state.HydratedPages, state.PagesToHydrate) = (true, done, Math.Max(total, done));
            state.Message = state.Message.Length > 0 ? state.Message
                : $"copying pages from the restore source: {done} of about {Math.Max(total, done)}{(problem is null ? "" : $"; stalled: {problem}")}";
        }

        return state;
    }
}
