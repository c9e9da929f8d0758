using System.Diagnostics;
using System.Numerics;
using Redoubt.Compute.Replica;
using Redoubt.Compute.Volume;
using Redoubt.Processes;
using Redoubt.Protocol;
using Redoubt.Wal;

namespace Redoubt.Compute.Shipping;

/// <summary>
/// The log's way out: gathers records into frames, ships each frame to every copy of its group (to a write quorum at once), and knows the VDL from the acknowledgements.
/// </summary>
/// <remarks>
/// Who does the work: the thread that reads PostgreSQL's log frames and sends; the thread that reads acknowledgements moves the VDL, lets
/// PostgreSQL's flushes go on and sends what was gathered meanwhile. No timers and no queues between threads. While so many shipments as
/// configured are on their way to the quorum, new records are gathered into one frame: the busier the disks, the larger the batches.
/// A shipment is dropped from memory when all copies have it; over the window, when a write quorum has it (who lacks it gets it from peers);
/// never before. When the window is full of log that no quorum has, reading PostgreSQL's log stops.
/// </remarks>
public sealed partial class VolumeWriter : IAsyncDisposable
{
    private const int WindowToldEveryMs = 60_000;

    private readonly Lock _gate = new();
    private readonly VolumeShape _shape;
    private readonly GroupRouter _router;
    private readonly QuorumTracker _quorum;
    private readonly GroupLog[] _groups;
    private readonly SegmentStream[][] _streams;
    private readonly ShardHolders _holders;
    private readonly long[] _quorumSequence;
    private readonly GroupPosition[] _pagePoints;
    private readonly long _window;
    private readonly RoundLimit _rounds;
    private readonly ILogger _logger;
    private readonly CommitTimings _timings;
    private readonly CancellationTokenSource _stop = new();
    private readonly SemaphoreSlim _room = new(0);
    private readonly List<(ulong Lsn, TaskCompletionSource Reached)> _waiters = [];
    private Task[] _tasks = [];
    private AckThread? _acks;
    private Func<ulong>? _readVdl;
    private ulong _reportedVdl;
    private ulong _addedEnd;
    private bool _waitingForRoom;
    private long _windowToldAt = -WindowToldEveryMs;
    private ulong _unfinished;      // start of the record whose last part has not come; 0: none
    private FencedException? _fenced;

    public VolumeWriter(
        OpenedVolume volume,
        VolumeShape shape,
        IReadOnlyList<GrpcSegment> segments,
        long windowBytes,
        int inFlight,
        CommitTimings timings,
        ILogger logger)
    {
        Volume = volume;
        _shape = shape;
        _router = new GroupRouter(shape.Groups);
        _window = windowBytes;
        _rounds = new RoundLimit(inFlight);
        _timings = timings;
        _logger = logger;
        _quorum = new QuorumTracker(shape, volume.Configuration, volume.End.Vdl, volume.End.GroupEnds);
        _quorumSequence = new long[shape.Groups];
        _pagePoints = new GroupPosition[shape.Groups];
        _prompt = new ulong[shape.Groups];
        _prompt.AsSpan().Fill((1UL << shape.WriteQuorum) - 1);
        _lateEnds = new ulong[shape.Groups];
        _distant = new ulong[shape.Groups];
        _deciders = new int[shape.Groups];
        _told = new ulong[shape.Groups];
        _groups = [.. Enumerable.Range(0, shape.Groups).Select(g => new GroupLog(volume.Epoch, volume.End.GroupEnds[g]))];
        _streams = [.. Enumerable.Range(0, shape.Groups).Select(g => segments.Where(s => s.Group == g).OrderBy(s => s.Copy)
            .Select(s => new SegmentStream(this, _groups[g], s, logger)).ToArray())];
        _holders = new ShardHolders(_streams[0]);
        Assign(volume.Configuration);
    }

    public OpenedVolume Volume { get; }

    /// <summary>Null while no commit is traced.</summary>
    internal CommitSpans? Spans { get; init; }

    /// <summary>Whether PostgreSQL's flushes should overlap their rounds now.</summary>
    internal bool Overlaps => _rounds.Overlaps;

    /// <summary>Called without locks, on the thread that moved it, whenever the VDL moved; calls may overlap and come out of order.</summary>
    public Action<ulong>? VdlMoved { get; set; }

    /// <summary>Called when a replica wants a checkpoint; perhaps more than once for each.</summary>
    public Action? CheckpointAsked { get; set; }

    /// <summary>The same for a <see cref="StandbySnapshot"/>.</summary>
    public Action? StandbySnapshotAsked { get; set; }

    /// <summary>Called once when a newer writer shows up.</summary>
    public Action<FencedException>? Fenced { get; set; }

    /// <summary>Called when the writer cannot go on: nothing will be acknowledged any more.</summary>
    public Action<Exception>? Broken { get; set; }

    /// <summary>All streams: [group][copy].</summary>
    public IReadOnlyList<IReadOnlyList<SegmentStream>> Streams => _streams;

    /// <summary>True when commits can reach a write quorum of every group.</summary>
    public bool HasWriteQuorum
    {
        get
        {
            lock (_gate)
            {
                return _streams.Index().All(g => _quorum.IsWriteQuorum(g.Index, [.. g.Item.Select(s => s.IsReachable ? 1UL : 0)]));
            }
        }
    }

    /// <summary>The volume durable LSN.</summary>
    public ulong Vdl
    {
        get
        {
            lock (_gate)
            {
                return _quorum.Vdl;
            }
        }
    }

    /// <summary>Bytes of log in memory.</summary>
    public long KeptBytes
    {
        get
        {
            lock (_gate)
            {
                return KeptBytesLocked();
            }
        }
    }

    /// <summary>The VDL as a group has it: where what is read must be of now.</summary>
    public GroupPosition Durable(int group)
    {
        lock (_gate)
        {
            return DurableLocked(group);
        }
    }

    /// <summary>
    /// Where a page is read that nobody touched since the bootstrap: every LSN from the bootstrap's to the VDL shows the same page, so this is what
    /// a write quorum, or two holders of each shard, have applied already: the VDL where that is all that the group has, however long ago its last entry was. Never goes back, never
    /// before <see cref="FixReadFloor"/>. One read may ask for a later LSN, and gets it if that is durable.
    /// </summary>
    public GroupPosition PageReadPoint(int group, ulong atLeast = 0)
    {
        Span<ulong> applied = stackalloc ulong[_shape.Copies];
        for (int copy = 0; copy < applied.Length; copy++)
        {
            applied[copy] = _streams[group][copy].Applied;
        }

        ulong quorum = (_holders.IsDivided ? _holders.Applied() : null) ?? _shape.QuorumPosition(applied);
        lock (_gate)
        {
            var point = GroupPosition.Readable(quorum, DurableLocked(group));
            point = _pagePoints[group] = point.At > _pagePoints[group].At ? point : _pagePoints[group];
            return atLeast > point.At && atLeast <= _quorum.Vdl ? GroupPosition.Readable(atLeast, DurableLocked(group)) : point;
        }
    }

    /// <summary>The bootstrap reads at the present VDL: no page may be read before it from now on.</summary>
    public void FixReadFloor()
    {
        lock (_gate)
        {
            for (int g = 0; g < _pagePoints.Length; g++)
            {
                _pagePoints[g] = DurableLocked(g);
            }
        }
    }

    /// <summary>A copy's SCL, as last heard.</summary>
    public ulong Scl(int group, int copy)
    {
        lock (_gate)
        {
            return _quorum.Position(group, copy);
        }
    }

    /// <summary>Connects to all segments.</summary>
    public void Start()
    {
        _acks = new AckThread([.. _streams.SelectMany(s => s)], Beat, Decider, e => Broken?.Invoke(e), _logger);
        _tasks = [.. _streams.SelectMany(s => s).Select(s => Task.Run(() => s.RunAsync(_stop.Token)))];
    }

    /// <summary>Takes the next entry; a record of more than <see cref="LogFrame.MaxBodyLength"/> bytes becomes parts. Nothing need be sent before
    /// <see cref="Ship"/>.</summary>
    /// <exception cref="FencedException">This writer is fenced.</exception>
    /// <exception cref="InvalidOperationException">The last part of a record has not come.</exception>
    public void Add(LogEntryKind kind, Lsn start, Lsn end, ulong mask, ReadOnlySpan<byte> body, long receivedAt)
    {
        lock (_gate)
        {
            RequireRecordBoundary(start);
            if (kind != LogEntryKind.WalRecord || body.Length <= LogFrame.MaxBodyLength)
            {
                AddLocked(kind, start, end, mask, body, receivedAt);
                return;
            }

            for (int at = 0; at < body.Length; at += LogFrame.MaxBodyLength)
            {
                var part = body[at..Math.Min(at + LogFrame.MaxBodyLength, body.Length)];
                bool isLast = at + part.Length == body.Length;
                AddLocked(
                    isLast ? LogEntryKind.RecordEnd : LogEntryKind.RecordPart,
                    start,
                    isLast ? end : WalAddress.PositionAfter(start, (uint)(at + part.Length)),
                    mask,
                    part,
                    receivedAt);
            }
        }
    }

    /// <summary>Takes the next bytes of a record too long for one entry (docs/decisions/0022); all groups get them, so that nobody need see the whole
    /// record. Between parts the caller ships and waits for room as between records.</summary>
    /// <param name="start">Start of the record: the same for all its parts.</param>
    /// <param name="end">The position in the log that these bytes reach; for the last part the record's end, which alone can become the VDL.</param>
    /// <param name="isLast">The record ends here.</param>
    /// <param name="body">The record's next bytes, without page headers; at most <see cref="LogFrame.MaxBodyLength"/>.</param>
    /// <param name="receivedAt">Stopwatch ticks when they were read.</param>
    /// <exception cref="FencedException">This writer is fenced.</exception>
    /// <exception cref="InvalidOperationException">The parts of another record have not ended.</exception>
    public void AddPart(Lsn start, Lsn end, bool isLast, ReadOnlySpan<byte> body, long receivedAt)
    {
        lock (_gate)
        {
            if (_unfinished != start.Value)
            {
                RequireRecordBoundary(start);
            }

            AddLocked(isLast ? LogEntryKind.RecordEnd : LogEntryKind.RecordPart, start, end, _router.All, body, receivedAt);
        }
    }

    /// <summary>Takes an entry as another volume's writer made it: the same bytes, for the same groups.</summary>
    /// <exception cref="FencedException">This writer is fenced.</exception>
    /// <exception cref="InvalidOperationException">The last part of a record has not come.</exception>
    internal void Add(in TailEntry entry, long receivedAt)
    {
        lock (_gate)
        {
            if (!entry.ContinuesRecord)
            {
                RequireRecordBoundary(entry.Start);
            }

            AddLocked(entry.Kind, entry.Start, entry.End, entry.GroupMask, entry.Body, receivedAt);
        }
    }

    /// <summary>Sends what was added, now or as soon as a shipment on its way has reached the quorum.</summary>
    public void Ship()
    {
        lock (_gate)
        {
            for (int g = 0; g < _groups.Length; g++)
            {
                if (_groups[g].HasGathered && MayShip(g))
                {
                    ShipLocked(g);
                }
            }
        }

        for (int g = 0; g < _groups.Length; g++)
        {
            Pump(g);
        }
    }

    /// <summary>Blocks the caller while the window is full of log that no quorum has, and briefly while a holder of pages lags.</summary>
    public void WaitForRoom(CancellationToken cancellationToken)
    {
        _holders.Await(Volatile.Read(ref _addedEnd), _readVdl ??= () => Vdl, cancellationToken);
        while (true)
        {
            lock (_gate)
            {
                if (KeptBytesLocked() < _window || _fenced is not null)
                {
                    return;
                }

                _waitingForRoom = true;
            }

            if (Environment.TickCount64 - _windowToldAt > WindowToldEveryMs)
            {
                _logger.LogWindowFull(_window >> 20);
                _windowToldAt = Environment.TickCount64;
            }

            _room.Wait(cancellationToken);
        }
    }

    /// <summary>Completes when the VDL has reached a position.</summary>
    /// <exception cref="FencedException">It never will.</exception>
    public Task WhenDurableAsync(Lsn lsn)
    {
        lock (_gate)
        {
            if (_fenced is not null)
            {
                return Task.FromException(_fenced);
            }

            if (LostWal is not null)
            {
                return Task.FromException(new IOException(LostWal.Problem));
            }

            if (_quorum.Vdl >= lsn.Value)
            {
                return Task.CompletedTask;
            }

            var reached = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            _waiters.Add((lsn.Value, reached));
            return reached.Task;
        }
    }

    /// <summary>A newer writer exists: nothing may be acknowledged from here on.</summary>
    public void Fence(ulong newer, string segment)
    {
        FencedException fenced;
        lock (_gate)
        {
            if (_fenced is not null)
            {
                return;
            }

            fenced = _fenced = new FencedException(Volume.Epoch, newer, segment);
        }

        Fenced?.Invoke(fenced);
        lock (_gate)
        {
            foreach (var (_, reached) in _waiters)
            {
                reached.TrySetException(fenced);
            }

            _waiters.Clear();
        }

        _room.Release();
    }

    public async ValueTask DisposeAsync()
    {
        VdlMoved = null;
        CheckpointAsked = StandbySnapshotAsked = null;
        Fenced = null;
        Broken = null;
        LeaseMoved = null;
        RoomChanged = null;
        LeaseLost = null;
        for (int g = 0; g < _groups.Length; g++)
        {
            PumpLate(g, _prompt[g]);
        }

        GrpcSegment[] connected = [.. _streams.SelectMany(s => s).Where(s => s.IsConnected).Select(s => s.Segment)];
        await _stop.CancelAsync().ConfigureAwait(false);
        await Task.WhenAll(_tasks).ConfigureAwait(false);
        _acks?.Dispose();
        ulong end;
        lock (_gate)
        {
            end = Math.Max(_addedEnd, Volume.End.Vdl);
        }

        await EpochEnd.AnnounceAsync(connected, Volume.Epoch, end, Vdl, HorizonAgeMs).ConfigureAwait(false);
        lock (_gate)
        {
            foreach (var group in _groups)
            {
                group.Trim(ulong.MaxValue, ulong.MaxValue, 0);
            }

            foreach (var (_, reached) in _waiters)
            {
                reached.TrySetCanceled();
            }

            _waiters.Clear();
        }

        _stop.Dispose();
    }

    internal Shipment? Take(GroupLog log, ref long sequence)
    {
        lock (_gate)
        {
            return log.TakeTogether(ref sequence);
        }
    }

    private void AddLocked(LogEntryKind kind, Lsn start, Lsn end, ulong mask, ReadOnlySpan<byte> body, long receivedAt)
    {
        if (_fenced is not null)
        {
            throw _fenced;
        }

        _addedEnd = Math.Max(_addedEnd, end.Value);
        Spans?.Add(kind, end, body, receivedAt);
        for (ulong rest = mask; rest != 0; rest &= rest - 1)
        {
            int group = BitOperations.TrailingZeroCount(rest);
            if (!_groups[group].HasRoomFor(body.Length))
            {
                ShipLocked(group);
            }

            _groups[group].Add(kind, start, end, mask, body, receivedAt);
        }

        if (kind.EndsRecord())
        {
            _quorum.Add(end.Value, mask);
            _unfinished = 0;
        }
        else
        {
            _unfinished = start.Value;
        }
    }

    private void RequireRecordBoundary(Lsn start)
    {
        if (_unfinished != 0)
        {
            throw new InvalidOperationException($"entry {start} cannot come inside the record that starts at {new Lsn(_unfinished)}");
        }
    }

    private long KeptBytesLocked() => _groups.Length == 1 ? _groups[0].KeptBytes : _groups.Sum(g => g.KeptBytes);

    private GroupPosition DurableLocked(int g) => new(_quorum.Vdl, _quorum.GroupVdl(g));

    private bool MayShip(int g) => _groups[g].NextSequence - _quorumSequence[g] < _rounds.Shipments || _groups[g].IsFull;

    private void ShipLocked(int g)
    {
        _told[g] = _quorum.Vdl;
        _timings.Framed(_groups[g].Ship(_quorum.Vdl, _quorum.GroupVdl(g), _gcHorizon, BootClock.NowUs));
        if (_groups.Length == 1)
        {
            // The shipment says what a heartbeat would.
            _heartbeatVdl = _quorum.Vdl;
            _heartbeatAt = _shippedAt = Environment.TickCount64;
        }
    }

    private void Pump(int g)
    {
        PumpPrompt(g);
        lock (_gate)
        {
            if (_groups[g].Peek(_groups[g].NextSequence - 1) is { SentAt: 0 } newest)
            {
                newest.SentAt = Stopwatch.GetTimestamp();
                _timings.Sent(newest);
            }
        }
    }
}
