using System.Diagnostics;
using Redoubt.Protocol;
using Redoubt.Protocol.V1;
using Redoubt.Storage.Archiving;
using Redoubt.Storage.Chain;
using Redoubt.Storage.Disks;
using Redoubt.Storage.History;
using Redoubt.Storage.LogFiles;
using Redoubt.Storage.Segments;
using Redoubt.Storage.Segments.Ledger;
using Redoubt.Storage.Witness;
using Redoubt.Wal;

namespace Redoubt.Storage.Volumes;

/// <summary>One copy of one protection group: the face of its <see cref="SegmentParts"/> to the ports and the scheduler.</summary>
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
    private readonly SegmentParts _parts;
    private readonly Action _hurry;
    private readonly StoredTerm _term;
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
        _parts = SegmentFactory.Open(volume.InputsOf(group) with { Kick = kick, Hurry = hurry });
        (_context, _ledger, _hurry) = (_parts.Context, _parts.Ledger, hurry);
        Silence = new WriterSilence(_context.Time);
        _term = new StoredTerm(_parts.Slot, _context.Options.Volume);
        _archive = volume.Archive is { } archive ? NewArchive(volume, archive, volume.Options.Tenant.Archive!) : null;
        var (epoch, scl, applied, _, _) = _ledger.Positions();
        volume.Logger.SegmentOpened(
            group, new Lsn(scl), new Lsn(applied), epoch, (long)Stopwatch.GetElapsedTime(began).TotalMilliseconds);
    }

    public int Group => _context.Group;

    public SegmentLog Log => _ledger.Log;

    public WriterSilence Silence { get; }

    public SegmentReach Reach => _parts.Reach;

    /// <summary>Null: the volume has no history window.</summary>
    public WindowKeeper? Window => _parts.Retention.Window;

    /// <summary>Counters, for tests and metrics.</summary>
    public StorageMetrics.SegmentCounters Metrics => _context.Metrics;

    /// <summary>Whole rounds of the scrub since the start.</summary>
    public long ScrubRounds => _parts.Scrubber.Rounds;

    /// <summary>Whether one has ended; null: scrubbing is off.</summary>
    public bool? IsScrubbed => _context.Options.Node.ScrubBytesPerSecond > 0 ? ScrubRounds > 0 : null;

    /// <summary>The page store that counts.</summary>
    public StoreSlot Store => _parts.Slot;

    /// <summary>Log bytes that may be applied and are not.</summary>
    public ulong ApplyLag => _ledger.Store.ApplyLag;

    /// <summary>True when a read waits for the apply.</summary>
    public bool IsApplyAwaited => _parts.Applier.IsAwaited;

    /// <summary>Pages whose chains are long.</summary>
    public int HotPages => _context.Heat.HotCount;

    /// <summary>What it does for the volume's archive; null: there is none. A branch has one while its backup is at work.</summary>
    public SegmentArchive? Archive { get => _archive; set => _archive = value; }

    /// <summary>What writes this segment's part of an archive; nothing runs yet.</summary>
    public SegmentArchive NewArchive(VolumeParts volume, Redoubt.Archive.VolumeArchive archive, ArchiveOptions options) =>
        new(_context, _ledger, BaseSource, volume.Peers, volume.Snapshots, archive, options, _term);

    /// <inheritdoc cref="Pacing.WorkBudget.IsIdle"/>
    public bool IsIdle => _context.Budget.IsIdle;

    /// <inheritdoc cref="Pacing.WorkBudget.IsQuiet"/>
    public bool IsQuiet => _context.Budget.IsQuiet;

    /// <summary>True while there is a writer, or background work that should go on at the usual pace. For the thread of upkeep.</summary>
    public bool HasWork => HasWriter || HasBackgroundWork;

    /// <summary>As <see cref="HasWork"/>, but a writer does not count.</summary>
    public bool HasBackgroundWork => _ledger.Status.HasBackgroundWork || _parts.Slot.Base.Remote is not null
        || _parts.Housekeeper.IsCollecting || Window?.IsBehind == true || (_parts.Scrubber.IsUrgent && _context.Seat is null);

    /// <summary>True while it has no open file.</summary>
    public bool IsParked => _parts.Slot.IsParked && Log.IsParked;

    /// <summary>True while the volume's archive lacks durable WAL, or a base backup is under way.</summary>
    public bool AwaitsArchive => _archive is not null && (_ledger.Archive.Archived < _ledger.Chain.Durable().GroupEnd
        || _ledger.Pins.All.Any(static pin => pin.IsInForce() && pin.NeededBy == BaseArchiver.NeededBy));

    /// <summary>This segment as the parent of a branch, whose pin has the id of its volume.</summary>
    public ParentSegment AsParent(string branch, ulong logEnd = 0) =>
        new(branch, _context, _ledger, _parts.Slot, _parts.Applier, _parts.PinRepair) { LogEnd = logEnd };

    /// <inheritdoc cref="Housekeeper.IsCollecting"/>
    public bool IsCollecting => _parts.Housekeeper.IsCollecting;

    /// <inheritdoc cref="Housekeeper.ReclaimableBytes"/>
    public long ReclaimableBytes => _parts.Housekeeper.ReclaimableBytes;

    /// <inheritdoc cref="LedgerAppends.HasWriter"/>
    public bool HasWriter => _ledger.Appends.HasWriter;

    /// <summary>True once a writer has opened a stream.</summary>
    public bool HadWriter { get; private set; }

    /// <summary>Of a root: what the membership of its branches follows.</summary>
    public (SegmentContext Context, SegmentLedger Ledger) Core => (_context, _ledger);

    /// <summary>The parts from which the volume's history is read.</summary>
    public GroupParts ForHistory => new(_context, _ledger, _parts.Reads);

    /// <summary>The segment as others see it.</summary>
    public SegmentState State() => WithStore(_ledger.State());

    /// <summary>Opens a writer's stream.</summary>
    /// <exception cref="EpochRefusedException">The writer is fenced.</exception>
    /// <exception cref="SegmentNotReadyException">It has not sent its truncation.</exception>
    public AppendSession OpenAppend(ulong epoch, Vote? greeted = null)
    {
        var session = new AppendSession(epoch);
        _ledger.Appends.Enter(session, greeted);
        HadWriter = true;
        Silence.Heard();
        return session;
    }

    /// <summary>A writer's stream has ended: the next one may be starting.</summary>
    public void CloseAppend(AppendSession session)
    {
        _ledger.Appends.Leave(session);
        ExpectWriter();
    }

    /// <summary>Breaks all writers' streams: a drill, or the process stops.</summary>
    public void DropSessions() => _ledger.Appends.DropWriters();

    /// <inheritdoc cref="LedgerAppends.Hear"/>
    public void Hear(AppendSession session, ulong vdl, ulong groupVdl, ulong gcHorizon) => _ledger.Appends.Hear(session, vdl, groupVdl, gcHorizon);

    /// <inheritdoc cref="LedgerAppends.Position"/>
    public (ulong Epoch, ulong Scl, ulong Applied, ulong Generation) Position(AppendSession session) => _ledger.Appends.Position(session);

    /// <inheritdoc cref="Applier.AwaitLag"/>
    public void AwaitApply(AppendSession session, ulong lag, int atMostMs) => _parts.Applier.AwaitLag(session, lag, atMostMs);

    /// <summary>How much room its disk has.</summary>
    public DiskState Room => _context.Space.Room.State;

    /// <summary>How much log it keeps.</summary>
    public LogRetention Retention => _parts.Retention;

    /// <summary>Bytes of finished log files that replication slots need.</summary>
    public long HeldForSlots => Log.Finished().Where(f => f.MaxEnd > _parts.Housekeeper.SlotsNeed).Sum(f => (long)f.Size);

    /// <summary>Bytes of finished log files that wait for the archive.</summary>
    public long HeldForArchive => _archive is null ? 0 : Log.Finished().Where(f => f.MaxEnd > _ledger.Archive.Archived).Sum(f => (long)f.Size);

    /// <summary>Blocks while room is tight: the longer the less there is, and while more log is kept than has to be. What is left of a small volume belongs to the page
    /// store for as long as it merges: a merge that runs out of room frees nothing, and the next one needs more.</summary>
    /// <param name="session">The writer's.</param>
    /// <param name="bytes">So much log has just come.</param>
    public void AwaitRoom(AppendSession session, long bytes)
    {
        while (_context.Space.Room is { State: >= DiskState.Tight, Free: < MergeBytes } && session is { Failure: null, IsReplaced: false } && _parts.Housekeeper.IsMakingRoom())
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

        await _parts.Joining.RequireAsync(cancellation).ConfigureAwait(false);
        var state = _ledger.Epochs.Grant(request.Epoch, request.Writer, request.Generation);
        Silence.Heard();
        ExpectWriter();
        return WithStore(state);
    }

    /// <inheritdoc cref="LedgerEpochs.Truncate"/>
    public SegmentState Truncate(TruncateRequest request) => WithStore(_ledger.Epochs.Truncate(
        new TruncationPoint(request.Epoch, request.Above, request.GroupEnd),
        request.History.Select(t => new TruncationPoint(t.Epoch, t.Above, t.GroupEnd)),
        request.Generation));

    /// <inheritdoc cref="LedgerEpochs.EndEpoch"/>
    public void EndEpoch(EndEpochRequest request)
    {
        _ledger.Epochs.EndEpoch(request);
        _ledger.Hold.Set(request.Epoch, 0);
    }

    /// <inheritdoc cref="LedgerHold.Set"/>
    public SegmentState HoldWal(HoldWalRequest request)
    {
        _ledger.Hold.Set(request.Epoch, request.From);
        return State();
    }

    /// <inheritdoc cref="LedgerEpochs.ConfirmEpoch"/>
    public Vote? ConfirmEpoch(ulong epoch)
    {
        var vote = _ledger.Epochs.ConfirmEpoch(epoch);
        if (vote is not null)
        {
            // It renews the lease, and silence is taken as proof that the lease has run out.
            Silence.Heard();
        }

        return vote;
    }

    /// <inheritdoc cref="Joining.Configure"/>
    public void Configure(VolumeConfiguration configuration) => _parts.Joining.Configure(configuration);

    /// <inheritdoc cref="DiskCheck.Answer"/>
    public SegmentState CompareDisks(CompareDisksRequest request)
    {
        _parts.DiskCheck.Answer(request);
        return State();
    }

    /// <inheritdoc cref="PeerSync.CatchUpAsync"/>
    public async Task<SegmentState> CatchUpAsync(CatchUpRequest request, CancellationToken cancellation) =>
        WithStore(await _parts.Admission.DuringRecoveryAsync(() => _parts.PeerSync.CatchUpAsync(request, cancellation)).ConfigureAwait(false));

    /// <inheritdoc cref="PageReads.GetPagesAsync"/>
    public Task<GetPagesReply> GetPagesAsync(GetPagesRequest request, CancellationToken cancellation) =>
        _parts.Reads.GetPagesAsync(request, cancellation);

    /// <inheritdoc cref="PageReads.ReadPagesAsync"/>
    public ValueTask ReadPagesAsync(ReadAt at, ReadOnlyMemory<PageKey> keys, Memory<byte> pages, Memory<byte> found, CancellationToken cancellation) =>
        _parts.Reads.ReadPagesAsync(at, keys, pages, found, cancellation);

    /// <inheritdoc cref="PackedReads.ReadAsync"/>
    public ValueTask<int> ReadPackedAsync(ReadAt at, ReadOnlyMemory<PageKey> keys, Memory<byte> reply) =>
        _parts.Packed.ReadAsync(at, keys, reply);

    /// <inheritdoc cref="DiskWaits.MeanMs"/>
    public double DiskWaitMs => _parts.Packed.DiskWaitMs;

    /// <inheritdoc cref="PageReads.ChecksumPagesAsync"/>
    public IAsyncEnumerable<PageChecksums> ChecksumPagesAsync(ChecksumPagesRequest request, CancellationToken cancellation) =>
        _parts.Reads.ChecksumPagesAsync(request, cancellation);

    /// <inheritdoc cref="FreeSpaceReads.ReadAsync"/>
    public Task<GetFreeSpaceReply> GetFreeSpaceAsync(GetFreeSpaceRequest request, CancellationToken cancellation) =>
        _parts.FreeSpace.ReadAsync(request, cancellation);

    /// <inheritdoc cref="BootstrapReads.ReadAsync"/>
    public Task<List<BootstrapChunk>> BootstrapAsync(GetBootstrapRequest request, CancellationToken cancellation) =>
        _parts.Bootstrap.ReadAsync(request, cancellation);

    /// <inheritdoc cref="BootstrapReads.ReadSlotAsync"/>
    public async Task<GetSlotReply> SlotAsync(GetSlotRequest request, CancellationToken cancellation) => new()
    {
        State = await _parts.Bootstrap.ReadSlotAsync(request, cancellation).ConfigureAwait(false),
        LimitBytes = (ulong)Retention.MostForSlots,
    };

    /// <inheritdoc cref="LogForPeers.ReadAsync"/>
    public IAsyncEnumerable<LogChunk> FetchLogAsync(FetchLogRequest request, CancellationToken cancellation) =>
        _parts.LogForPeers.ReadAsync(request, cancellation);

    /// <inheritdoc cref="LedgerReplicas.Attend"/>
    public AttendReply Attend(AttendRequest request)
    {
        var reply = _ledger.Replicas.Attend(request);
        reply.State = WithStore(reply.State);
        return reply;
    }

    /// <inheritdoc cref="LedgerReplicas.Requests"/>
    public ReplicaRequests Requests => _ledger.Replicas.Requests;

    /// <inheritdoc cref="LedgerMembership.IsQuarantined"/>
    public bool IsQuarantined => _ledger.Members.IsQuarantined && !_ledger.Members.IsAbandoned;

    /// <inheritdoc cref="LedgerReplicas.IsFollowed"/>
    public bool IsFollowed => _ledger.Replicas.IsFollowed;

    /// <inheritdoc cref="LogForReplica"/>
    public LogForReplica FollowLog(ulong from) => new(_ledger, from);

    /// <inheritdoc cref="StoreForPeers.Read"/>
    public IEnumerable<(StoreFile File, ReadOnlyMemory<byte> Data)> ReadStore(IEnumerable<StoreFile> held) =>
        _parts.StoreForPeers.Read(held);

    /// <inheritdoc cref="PeerSync.RunAsync"/>
    public Task RunGossipAsync(CancellationToken cancellation) => Task.WhenAll(
        _parts.DiskCheck.RunAsync(cancellation), _parts.PeerSync.RunAsync(cancellation), _parts.Discarder.RunAsync(cancellation),
        _parts.PartitionSync.RunAsync(cancellation));

    /// <inheritdoc cref="Applier.ApplySome"/>
    public bool ApplySome(bool inBackground = false) => _parts.Applier.ApplySome(inBackground);

    /// <inheritdoc cref="Housekeeper.CoalesceSome"/>
    public bool CoalesceSome(int pages) => _parts.Housekeeper.CoalesceSome(pages);

    /// <inheritdoc cref="FreeSpaceReads.RefreshSafely"/>
    public bool RefreshFreeSpaceSafely() => _parts.FreeSpace.RefreshSafely();

    /// <inheritdoc cref="Housekeeper.Upkeep"/>
    public void Upkeep() => _parts.Housekeeper.Upkeep();

    /// <inheritdoc cref="Housekeeper.UpkeepSafely"/>
    public void UpkeepSafely() => _parts.Housekeeper.UpkeepSafely();

    /// <inheritdoc cref="Housekeeper.ReleaseMemory"/>
    public void ReleaseMemory() => _parts.Housekeeper.ReleaseMemory();

    /// <summary>Closes its files until their next use. The reach is read first, so that the status finds it in memory.</summary>
    public void Park() => _parts.Housekeeper.Park(beforeClosing: () =>
    {
        // The other groups have no commits: the search would read all their WAL, and count as work.
        if (Group == 0)
        {
            Reach.Report(Reach.Earliest, counts: true);
        }
    });

    /// <inheritdoc cref="Scrubber.RunSafely"/>
    public void ScrubSafely() => _parts.Scrubber.RunSafely();

    public void Dispose()
    {
        try
        {
            _ledger.Rollbacks.KeepDiskMemory(atOnce: true);
            _ledger.Dispose();
        }
        finally
        {
            _parts.Applier.Dispose();
            _parts.Slot.Dispose();
        }
    }

    /// <summary>Whoever opens the volume reads it next.</summary>
    private void ExpectWriter()
    {
        _context.Budget.ExpectWriter();
        _hurry();
    }

    private SegmentState WithStore(SegmentState state)
    {
        state.PageStoreBytes = (ulong)_parts.Slot.Bytes;
        state.Idle = IsIdle;
        state.TakesCompressedFrames = true;
        state.KeepsWal = _context is { Seat: null, Window.IsLarge: true };
        state.Zone = _context.Options.Node.Zone;
        state.Archives = _archive?.Works ?? false;
        state.ArchiveFormat = Redoubt.Archive.ObjectSeal.SplitFormat;
        if (_parts.Slot.Base.Remote is { Progress: var (done, total) } remote)
        {
            (state.Hydrating, state.HydratedPages, state.PagesToHydrate) = (true, done, Math.Max(total, done));
            state.Message = state.Message.Length > 0 ? state.Message : remote.Describe(remote.Problem);
        }

        return state;
    }
}
