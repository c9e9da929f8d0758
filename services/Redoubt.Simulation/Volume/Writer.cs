using Grpc.Core;
using Redoubt.Compute.Shipping;
using Redoubt.Compute.Volume;
using Redoubt.Protocol;
using Redoubt.Protocol.Configurations;
using Redoubt.Protocol.Recovery;
using Redoubt.Protocol.V1;
using Redoubt.Simulation.Machine;
using Redoubt.Wal;

namespace Redoubt.Simulation.Volume;

/// <summary>A compute: opens the volume with the production's opener, gathers with its <see cref="GroupLog"/>, greets with its
/// <see cref="Greeting"/>, and counts with its <see cref="QuorumTracker"/> and <see cref="Lease"/>. Only sockets and threads are modelled.</summary>
internal sealed class Writer : IVolumeOpenerEvents, IVolumeOwner
{
    public const int Pages = 8;
    private const int ImportEntries = 5;
    private const long Window = 4 << 10;
    private const ulong LeaseMs = 5000;
    private static readonly TimeSpan ReadPatience = TimeSpan.FromSeconds(1);
    private static readonly byte[] Imported = new ImportItemWriter().File("global/imported", "contents"u8).ToArray();
    private static readonly byte[] FirstCounters = new ImportItemWriter().Control(ControlState.Blank(PgVersion.Pg17).Encode()).ToArray();
    private readonly int _number;
    private readonly string _volumeId;
    private readonly VolumeShape _shape;
    private readonly SimulatedTime _time;
    private readonly SimulatedNetwork _network;
    private readonly Random _random;
    private readonly StorageNodes _processes;
    private readonly Truth _truth;
    private readonly Action<string> _violated;
    private readonly Action<string>? _trace;
    private readonly CancellationTokenSource _stop = new();
    private readonly SimulatedSegment[] _segments;
    private readonly ulong _busy;   // groups that it writes to: the others are quiet as long as it lives
    private readonly List<Record> _made = [];
    private readonly Queue<(TimeSpan At, ulong Vdl)> _readPoints = new();
    private readonly Lease _lease = new();
    private OpenedVolume? _volume;
    private QuorumTracker? _quorum;
    private GroupLog[] _logs = [];
    private (LogConnection? Connection, long Next)[][] _streams = [];
    private bool _writes = true;
    private ulong _reported;
    private ulong _end;
    private ulong _horizon;
    private int _acknowledged;
    private long _values;

    public Writer(
        int number, VolumeShape shape, SimulatedTime time, SimulatedNetwork network, Random random, StorageNodes processes, Truth truth, Action<string> violated, Action<string>? trace,
        string volume = StorageNodes.Root)
    {
        _number = number;
        _volumeId = volume;
        _shape = shape;
        _time = time;
        _network = network;
        _random = random;
        _processes = processes;
        _truth = truth;
        _violated = violated;
        _trace = trace;
        ulong all = new GroupRouter(shape.Groups).All;
        _busy = shape.Groups > 1 && random.Next(3) == 0 ? 1UL << random.Next(shape.Groups) : all;
        _segments = [.. processes.Configured.Select(n => new FollowedProcess(n, processes))
            .SelectMany(p => Enumerable.Range(0, shape.Groups).Select(g => new SimulatedSegment(number, p, volume, g, shape, network, processes, violated)))];
    }

    /// <summary>The process's number on the network.</summary>
    public int Number => _number;

    public bool IsDead { get; private set; }

    /// <summary>It opened the volume and has not been fenced, as far as it knows.</summary>
    public bool Serves => _volume is not null && !IsDead;

    /// <summary>Its log goes beyond the import of a new volume.</summary>
    public bool HasRecord => _end >= VdlRecovery.FirstRecord;

    /// <summary>Makes no more records.</summary>
    public void FallSilent()
    {
        _writes = false;
    }

    /// <summary>It may be believed now: enough copies have confirmed its epoch lately.</summary>
    public bool HasLease => Serves && !_lease.IsLost && ClockMs <= _lease.UntilMs;

    /// <summary>It works seldom, for schedules that are about recoveries.</summary>
    public bool IsSlow { get; init; }

    /// <summary>Some of its records truncate a relation.</summary>
    public bool Truncates { get; init; }

    /// <summary>A newer writer has been started.</summary>
    public bool IsOvertaken { get; set; }

    private ulong ClockMs => 1 + (ulong)_time.Now.TotalMilliseconds;

    /// <summary>Everything made is durable.</summary>
    public bool IsIdle => Serves && _quorum!.PendingRecords == 0;

    /// <summary>Times that it held its lease when it looked.</summary>
    public int Believed { get; private set; }

    /// <summary>It lost its lease while it lived.</summary>
    public bool HasLostLease => _lease.IsLost;

    /// <summary>Pages read and found right.</summary>
    public int Reads { get; private set; }

    private ulong Epoch => _volume!.Epoch;

    VolumeShape IVolumeOwner.Shape => _shape;

    OpenedVolume IVolumeOwner.Volume => _volume!;

    VolumeConfiguration? IVolumeOwner.Configuration => _quorum!.Configuration;

    TimeProvider IVolumeOwner.Time => _time;

    IEnumerable<ISegment> IVolumeOwner.CopiesOf(int group) => _segments.Where(segment => segment.Group == group);

    /// <summary>No writer outlives a restore of all disks.</summary>
    void IVolumeOwner.Lose(DroppedWal wal) => _violated($"compute-{_number} takes for true that {wal.Problem}");

    public void Learn(VolumeConfiguration? configuration)
    {
        Array.ForEach(_segments, segment => segment.Follow(configuration));
        if (_quorum!.Learn(configuration))
        {
            _streams.SelectMany(s => s).ToList().ForEach(s => s.Connection?.Break());
        }
    }

    public async Task RunAsync()
    {
        try
        {
            var opener = new VolumeOpener(_shape, PgVersion.Pg17, _segments, this, _time) { Random = _random };
            Serve(await opener.OpenAsync(0, _stop.Token).ConfigureAwait(false));
        }
        catch (OperationCanceledException) when (_stop.IsCancellationRequested)
        {
        }
        catch (SimulationException e)
        {
            _violated(e.Message);
        }
        catch (Exception e)
        {
            _violated($"compute-{_number} cannot open: {e}");
        }
    }

    public void Die()
    {
        IsDead = true;
        Say("dies");
        _stop.Cancel();
        foreach (var (connection, _) in _streams.SelectMany(s => s))
        {
            connection?.Break();
        }
    }

    /// <summary>As <c>VolumeWriter.AnnounceVdlAsync</c>.</summary>
    public void Announce() => Beat();

    /// <summary>Ends as <c>VolumeWriter.DisposeAsync</c> does: it tells storage where its WAL ends, acknowledged or not.</summary>
    public void Stop()
    {
        Die();
        foreach (var segment in _volume is null ? [] : _segments)
        {
            _ = segment.EndEpochAsync(new EndEpochRequest
            {
                Epoch = Epoch, End = Math.Max(_end, _volume!.End.Vdl), Vdl = _quorum!.Vdl, HorizonAgeMs = (uint)(2 * ReadPatience).TotalMilliseconds,
            });
        }
    }

    void IVolumeOpenerEvents.WaitingForQuorum(string missing) => Say("waits: " + missing);

    void IVolumeOpenerEvents.NoAnswer(string detail) => Say("no answer: " + detail);

    void IVolumeOpenerEvents.Raced(string detail) => Say("raced: " + detail);

    void IVolumeOpenerEvents.Recovered(ulong epoch, Lsn vdl) => Say($"epoch {epoch} recovers the log up to {vdl.Value:X}");

    void IVolumeOpenerEvents.CatchingUp(string segment, int group, Lsn scl, Lsn target)
    {
    }

    private void Say(string what) => _trace?.Invoke($"{_time.Now.TotalSeconds:00.0000} compute-{_number}: {what}");

    private void Serve(OpenedVolume volume)
    {
        _truth.Open(volume.Epoch, _time.Now, volume.End.Vdl, volume.Histories);
        _processes.Probes.Reach(Goal.JointRecovery, volume.Configuration!.Next.Count > 0);
        _volume = volume;
        _processes.Probes.Reach(Goal.BranchOpenedJoint, _volumeId != StorageNodes.Root && volume.Configuration.Next.Count > 0);
        _processes.Probes.Reach(Goal.BranchOpenedWithCopyDown, _truth is { Origin: > 0, Opened: 1 } && _processes.Configured.Any(n => !n.IsUp));
        Say($"serves epoch {volume.Epoch} from {volume.End.Vdl:X}");
        _quorum = new QuorumTracker(_shape, volume.Configuration, volume.End.Vdl, volume.End.GroupEnds);
        _logs = [.. volume.End.GroupEnds.Select(e => new GroupLog(volume.Epoch, e))];
        _streams = [.. _logs.Select(_ => new (LogConnection?, long)[_shape.Copies])];
        _reported = _end = volume.End.Vdl;
        if (volume.IsNew)
        {
            _end = 0;
            for (ulong at = 0; at < ImportEntries; at++)
            {
                Add(LogEntryKind.Import, at, at + 1, RandomMask(), Imported);
            }

            if (_processes.HaveBranches)
            {
                Add(LogEntryKind.Import, ImportEntries, ImportEntries + 1, 1, FirstCounters);
            }
        }

        for (int g = 0; g < _shape.Groups; g++)
        {
            for (int c = 0; c < _shape.Copies; c++)
            {
                _ = StreamAsync(g, c);
            }
        }

        Work();
    }

    private void Work()
    {
        if (IsDead)
        {
            return;
        }

        if (_writes && (_end >= VdlRecovery.FirstRecord || _quorum!.Vdl >= _end))
        {
            for (int i = _random.Next(4); i > 0; i--)
            {
                AddRecord();
            }
        }

        for (int g = 0; g < _logs.Length; g++)
        {
            if (_logs[g].HasGathered && _random.Next(3) != 0)
            {
                _logs[g].Ship(_quorum!.Vdl, _quorum.GroupVdl(g), _horizon, ClockMs);
            }

            for (int c = 0; c < _shape.Copies; c++)
            {
                // A write quorum gets it at once, the others some time later.
                if (c < _shape.WriteQuorum || _random.Next(2) == 0)
                {
                    Pump(g, c);
                }
            }
        }

        _readPoints.Enqueue((_time.Now, _quorum!.Vdl));
        while (_readPoints.Peek().At < _time.Now - (2 * ReadPatience))
        {
            _horizon = _readPoints.Dequeue().Vdl;
        }

        if (_random.Next(IsSlow ? 3 : 8) == 0)
        {
            Beat();
        }

        bool hasChanged = _lease.Update(_quorum.Confirmed(out _), LeaseMs, ClockMs);
        _processes.Probes.Reach(Goal.LeaseLost, hasChanged && _lease.IsLost);
        if (HasLease)
        {
            Believed++;
            try
            {
                _truth.Believe(Epoch, _time.Now, TimeSpan.FromMilliseconds(LeaseMs + 1));
            }
            catch (SimulationException e)
            {
                _violated(e.Message);
            }
        }

        // A branch's writers live briefly.
        for (int reads = _volumeId == StorageNodes.Root ? 1 : 2; reads > 0; reads--)
        {
            _ = ReadAsync();
        }

        _time.After(TimeSpan.FromMilliseconds(_random.Next(5, IsSlow ? 200 : 60)), Work);
    }

    private void AddRecord()
    {
        ulong mask = RandomMask();
        ulong before = _end;
        if (before < VdlRecovery.FirstRecord)
        {
            // The first record of all is group 0's.
            mask |= 1;
            before = VdlRecovery.FirstRecord + 40;
        }

        ulong start = WalAddress.NextRecordStart(new Lsn(before)).Value;
        ulong end = start + (8 * (ulong)_random.Next(3, _random.Next(60) == 0 ? 4 << 20 : 900));
        var router = new GroupRouter(_shape.Groups);
        bool hasParts = _busy == router.All && _random.Next(8) == 0;
        mask = hasParts ? router.All : mask;
        var parts = new List<ulong>();
        for (int i = hasParts ? _random.Next(3) : 0; i > 0; i--)
        {
            parts.Add(end);
            end += 8 * (ulong)_random.Next(3, 900);
        }

        int page = _random.Next(Pages);
        if (Truncates && !hasParts && _end >= VdlRecovery.FirstRecord && _random.Next(_processes.Restore is null ? 12 : 20) == 0)
        {
            (page, mask) = (Pages + _random.Next(_processes.Restore is null ? 2 : 3), mask & (0 - mask));
        }

        // No two volumes have the same value: their epochs are alike.
        var record = new Record(start, mask, new Row(end, page, (long)(Epoch << 32) | ((long)_number << 20) | ++_values));
        ReadOnlySpan<byte> body = Cells.Record(router, mask, record.Row);
        foreach (ulong reached in parts)
        {
            Add(LogEntryKind.RecordPart, start, reached, mask, body[..WalRecord.HeaderLength]);
            body = body[WalRecord.HeaderLength..];
        }

        Add(hasParts ? LogEntryKind.RecordEnd : LogEntryKind.WalRecord, start, end, mask, body);
        _made.Add(record);
        _truth.Make(record);
    }

    private void Add(LogEntryKind kind, ulong start, ulong end, ulong mask, ReadOnlySpan<byte> body)
    {
        for (int g = 0; g < _logs.Length; g++)
        {
            if ((mask & (1UL << g)) != 0)
            {
                _logs[g].Add(kind, new Lsn(start), new Lsn(end), mask, body, 0);
            }
        }

        _end = end;
        if (kind.EndsRecord())
        {
            _quorum!.Add(end, mask);
        }
    }

    private ulong RandomMask() => ((ulong)_random.Next(1, 1 << _shape.Groups) & _busy) is not 0 and var some ? some : _busy;

    private void Pump(int g, int c)
    {
        ref var stream = ref _streams[g][c];
        while (stream.Connection is { } connection && _logs[g].Take(ref stream.Next) is { } shipment)
        {
            stream.Next++;
            connection.Send(shipment.Message.Span);
            shipment.Release();
        }
    }

    private void Beat()
    {
        var header = new byte[LogStream.BatchHeaderLength];
        for (int g = 0; g < _logs.Length; g++)
        {
            LogStream.WriteBatchHeader(header, _quorum!.Vdl, _quorum.GroupVdl(g), _horizon, ClockMs, 0);
            foreach (var (connection, _) in _streams[g])
            {
                connection?.Send(header);
            }
        }
    }

    private async Task StreamAsync(int g, int c)
    {
        var locatesAt = TimeSpan.Zero;
        while (!IsDead)
        {
            try
            {
                ulong asked = ClockMs;
                var (state, _) = await Greeting.GreetAsync(Segment(g, c), this, _logs[g], _stop.Token).ConfigureAwait(false);
                if (state.Epoch > Epoch)
                {
                    Die();
                    return;
                }

                var seat = Resume(g, c, state);
                Acknowledge(g, seat, state.Scl, asked);
                var node = Segment(g, c).Node;
                var connection = await _network.Call(
                    _number, node.Number, () => node.ComputeHandler(_volumeId, g, (copy, _) => Connect(node, copy, state.Vote)), null, _stop.Token).ConfigureAwait(false);
                if (!_quorum!.IsCurrent(seat))
                {
                    connection.Break();
                    continue;
                }

                connection.Acknowledged = (epoch, scl, clock, generation) =>
                {
                    if (epoch > Epoch)
                    {
                        Die();
                    }
                    else if (generation != seat.Generation)
                    {
                        connection.Break();
                    }
                    else
                    {
                        Acknowledge(g, seat, scl, clock);
                    }
                };
                _streams[g][c].Connection = connection;
                Pump(g, c);
                await connection.Broken.ConfigureAwait(false);
                _streams[g][c].Connection = null;
            }
            catch (Exception e) when (e is RpcException or StaleEpochException or SegmentUnavailableException or OperationCanceledException)
            {
                if (!IsDead && _time.Now >= locatesAt)
                {
                    locatesAt = _time.Now + Greeting.LocateEvery;
                    foreach (int other in Enumerable.Range(0, _shape.Copies).Where(other => _streams[g][other].Connection is not null))
                    {
                        _ = Greeting.LocateAsync(Segment(g, c), Segment(g, other), _stop.Token);
                    }
                }
            }

            try
            {
                await Task.Delay(TimeSpan.FromMilliseconds(_random.Next(20, 400)), _time, _stop.Token).ConfigureAwait(false);
            }
            catch (OperationCanceledException)
            {
                return;
            }
        }

        Task<LogConnection> Connect(StorageNode node, GroupCopy copy, Vote greeted)
        {
            var connection = new LogConnection(_number, Epoch, node, copy, _time, _network, _random, _violated);
            copy.Ledger.Appends.Enter(connection, greeted);
            if (_volumeId != StorageNodes.Root)
            {
                // A stream that the writer never got would keep the branch open.
                _time.After(TimeSpan.FromSeconds(2), () => (connection.Acknowledged is null ? connection : null)?.Break());
            }

            return Task.FromResult(connection);
        }
    }

    private SimulatedSegment Segment(int g, int c) => _segments[(c * _shape.Groups) + g];

    /// <summary>As <c>VolumeWriter.Resume</c>.</summary>
    private Seat Resume(int g, int c, SegmentState state)
    {
        Learn(state.Configuration);
        _streams[g][c].Next = _logs[g].SequenceAfter(state.Scl);
        return _quorum!.SeatOf(g, c, state) is { Counts: true } seat ? seat : throw new SegmentUnavailableException($"storage-{c}", "it does not count");
    }

    private void Acknowledge(int g, Seat seat, ulong scl, ulong confirmedMs)
    {
        if (IsDead)
        {
            return;
        }

        _quorum!.Acknowledge(g, seat, scl, confirmedMs);
        ulong everyone = Enumerable.Range(0, _shape.Copies).Min(copy => _quorum.Position(g, copy));
        _logs[g].Trim(everyone, _quorum.GroupDurable(g), Window);
        if (_quorum.Vdl > _reported)
        {
            _reported = _quorum.Vdl;
            _processes.Probes.Reach(Goal.JointCommit, _quorum.Configuration!.Next.Count > 0);
            _processes.Probes.Reach(Goal.TwoWriters, IsOvertaken);
            int first = _acknowledged;
            while (_acknowledged < _made.Count && _made[_acknowledged].End <= _reported)
            {
                _acknowledged++;
            }

            try
            {
                _truth.Acknowledge(Epoch, _reported, _made.GetRange(first, _acknowledged - first));
            }
            catch (SimulationException e)
            {
                _violated(e.Message);
            }
        }
    }

    private async Task ReadAsync()
    {
        int g = _random.Next(_shape.Groups), c = _random.Next(_shape.Copies), page = _random.Next(Pages);
        ulong readPoint = _quorum!.Vdl, completeAt = _quorum.GroupVdl(g);
        if (readPoint < VdlRecovery.FirstRecord)
        {
            return;
        }

        var node = Segment(g, c).Node;
        long expected = _truth.Value(g, page, readPoint);
        try
        {
            long value = await _network.Call(
                _number, node.Number, () => node.ComputeHandler(_volumeId, g, (copy, _) => Task.FromResult(copy.ReadPage(Epoch, page, readPoint, completeAt))), ReadPatience, _stop.Token).ConfigureAwait(false);
            if (value != expected)
            {
                _violated($"storage-{c} group {g} answers compute-{_number} of epoch {Epoch} that page {page} at {readPoint:X} is {value:X}; it is {expected:X}");
            }

            Reads++;
        }
        catch (RpcException)
        {
            // Refused or lost: another copy would be asked.
        }
    }
}
