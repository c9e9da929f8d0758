using Grpc.Core;
using Redoubt.Compute.Shipping;
using Redoubt.Compute.Volume;
using Redoubt.Protocol;
using Redoubt.Protocol.Recovery;
using Redoubt.Protocol.V1;
using Redoubt.Simulation.Machine;
using Redoubt.Wal;

namespace Redoubt.Simulation.Volume;

/// <summary>A compute: opens the volume with the production's opener, gathers with its <see cref="GroupLog"/>, counts with its
/// <see cref="QuorumTracker"/>. Its streams do what <c>SegmentStream</c> does.</summary>
internal sealed class Writer : IVolumeOpenerEvents
{
    public const int Pages = 8;
    private const int ImportEntries = 5;
    private const long Window = 4 << 10;
    private const ulong LeaseMs = 5000;
    private static readonly TimeSpan ReadPatience = TimeSpan.FromSeconds(1);
    private readonly int _number;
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
    private readonly byte[] _body = new byte[ModelPages.BodyLength];
    private OpenedVolume? _volume;
    private QuorumTracker? _quorum;
    private GroupLog[] _logs = [];
    private (LogConnection? Connection, long Next)[][] _streams = [];
    private ulong[][] _confirmed = [];
    private Member?[][] _members = [];
    private (Member? Place, ulong Membership)[][] _greeted = [];
    private bool _leaseLost;
    private bool _writes = true;
    private ulong _reported;
    private ulong _end;
    private ulong _horizon;
    private int _acknowledged;
    private long _values;

    public Writer(
        int number, VolumeShape shape, SimulatedTime time, SimulatedNetwork network, Random random, StorageNodes processes, Truth truth, Action<string> violated, Action<string>? trace)
    {
        _number = number;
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
            .SelectMany(p => Enumerable.Range(0, shape.Groups).Select(g => new SimulatedSegment(number, p, g, shape, network, violated)))];
    }

    /// <summary>The process's number on the network.</summary>
    public int Number => _number;

    public bool IsDead { get; private set; }

    /// <summary>It opened the volume and has not been fenced, as far as it knows.</summary>
    public bool Serves => _volume is not null && !IsDead;

    /// <summary>Makes no more records.</summary>
    public void FallSilent()
    {
        _writes = false;
    }

    /// <summary>It may be believed now: enough copies have confirmed its epoch lately.</summary>
    public bool HasLease
    {
        get
        {
            if (!Serves || _leaseLost)
            {
                return false;
            }

            int enough = _shape.Copies - _shape.WriteQuorum + 1;
            ulong oldest = _confirmed.Min(c => VolumeWriter.ConfirmedByEnough([.. c], enough));
            if (oldest != 0 && ClockMs > oldest + LeaseMs)
            {
                _leaseLost = true;
            }

            return oldest != 0 && !_leaseLost;
        }
    }

    private ulong ClockMs => 1 + (ulong)_time.Now.TotalMilliseconds;

    /// <summary>Everything made is durable.</summary>
    public bool IsIdle => Serves && _quorum!.PendingRecords == 0;

    /// <summary>Times that it held its lease when it looked.</summary>
    public int Believed { get; private set; }

    /// <summary>It lost its lease while it lived.</summary>
    public bool HasLostLease => _leaseLost;

    /// <summary>Pages read and found right.</summary>
    public int Reads { get; private set; }

    private ulong Epoch => _volume!.Epoch;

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
        _truth.Open(volume.Epoch, _time.Now, volume.End.Vdl, after => RecoveredAbove(volume, after));
        _volume = volume;
        Say($"serves epoch {volume.Epoch} from {volume.End.Vdl:X}");
        _quorum = new QuorumTracker(_shape, volume.End.Vdl, volume.End.GroupEnds);
        _logs = [.. volume.End.GroupEnds.Select(e => new GroupLog(volume.Epoch, e))];
        _streams = [.. _logs.Select(_ => new (LogConnection?, long)[_shape.Copies])];
        _confirmed = [.. _logs.Select(_ => new ulong[_shape.Copies])];
        _members = [.. _logs.Select(_ => new Member?[_shape.Copies])];
        _greeted = [.. _logs.Select(_ => new (Member?, ulong)[_shape.Copies])];
        _reported = _end = volume.End.Vdl;
        if (volume.IsNew)
        {
            _end = 0;
            for (ulong at = 0; at < ImportEntries; at++)
            {
                Add(LogEntryKind.Import, at, at + 1, RandomMask(), page: 255);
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

    /// <summary>What the copies hold that recovery completed.</summary>
    private IEnumerable<Record> RecoveredAbove(OpenedVolume volume, ulong after)
    {
        foreach (var group in _processes.All.Where(n => n.Disk is { IsDead: false }).SelectMany(n => n.Groups))
        {
            var state = group.Ledger.State();
            if (state.Truncations.Any(t => t.Epoch == volume.Epoch) && state.Scl >= volume.End.GroupEnds[group.Group])
            {
                foreach (var (start, mask, row) in group.Records(after))
                {
                    yield return new Record(start, mask, row);
                }
            }
        }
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

        if (_random.Next(8) == 0)
        {
            Beat();
        }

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

        _ = ReadAsync();
        _time.After(TimeSpan.FromMilliseconds(_random.Next(5, 60)), Work);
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
        int page = _random.Next(Pages);
        ulong all = new GroupRouter(_shape.Groups).All;
        if (_busy != all || _random.Next(8) != 0)
        {
            Add(LogEntryKind.WalRecord, start, end, mask, page);
            return;
        }

        mask = all;
        int parts = _random.Next(1, 4);
        for (int i = 1; i < parts; i++)
        {
            Add(LogEntryKind.RecordPart, start, end, mask, page, parts);
            end += 8 * (ulong)_random.Next(3, 900);
        }

        Add(LogEntryKind.RecordEnd, start, end, mask, page, parts);
    }

    private void Add(LogEntryKind kind, ulong start, ulong end, ulong mask, int page, int parts = 1)
    {
        long value = (long)(Epoch << 32) | ++_values;
        ModelPages.WriteBody(_body, page, value, parts);
        for (int g = 0; g < _logs.Length; g++)
        {
            if ((mask & (1UL << g)) != 0)
            {
                _logs[g].Add(kind, new Lsn(start), new Lsn(end), mask, _body, 0);
            }
        }

        _end = end;
        if (kind.EndsRecord())
        {
            _quorum!.Add(end, mask);
            if (kind != LogEntryKind.Import)
            {
                _made.Add(new Record(start, mask, new Row(end, page, value)));
            }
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
        while (!IsDead)
        {
            try
            {
                if (!await PrepareAsync(g, c).ConfigureAwait(false))
                {
                    return;
                }

                var (node, place, membership) = (Segment(g, c).Node, _greeted[g][c].Place, _greeted[g][c].Membership);
                var connection = await _network.Call(_number, node.Number, () => node.Handler(g, (copy, _) => Connect(node, copy)), null, _stop.Token).ConfigureAwait(false);
                if (!IsMember(g, c, place))
                {
                    connection.Break();
                    continue;
                }

                connection.Acknowledged = (epoch, scl, clock, known) =>
                {
                    if (epoch == Epoch && known != membership)
                    {
                        // As SegmentStream: another process holds some place, and that must be known before this counts.
                        connection.Break();
                        return;
                    }

                    if (epoch == Epoch)
                    {
                        _confirmed[g][c] = Math.Max(_confirmed[g][c], clock);
                    }

                    Acknowledge(g, c, place, epoch, scl);
                };
                _streams[g][c].Connection = connection;
                Pump(g, c);
                await connection.Broken.ConfigureAwait(false);
                _streams[g][c].Connection = null;
            }
            catch (Exception e) when (e is RpcException or StaleEpochException or SegmentUnavailableException or OperationCanceledException)
            {
                // It is tried again.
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

        Task<LogConnection> Connect(StorageNode node, GroupCopy copy)
        {
            var connection = new LogConnection(_number, Epoch, node, copy, _time, _network, _random, _violated);
            copy.Ledger.Enter(connection);
            return Task.FromResult(connection);
        }
    }

    private async Task<bool> PrepareAsync(int g, int c)
    {
        var segment = Segment(g, c);
        var state = await segment.GetStateAsync(_stop.Token).ConfigureAwait(false);
        if (state.Epoch < Epoch)
        {
            state = await segment.OpenEpochAsync(Epoch, _stop.Token).ConfigureAwait(false);
        }

        if (state.Epoch > Epoch)
        {
            Die();
            return false;
        }

        var history = _volume!.Histories[g];
        if (!state.Truncations.Any(t => t.Epoch == Epoch))
        {
            state = await segment.TruncateAsync(history[^1], [.. history.SkipLast(1)], _stop.Token).ConfigureAwait(false);
        }

        Learn(g, state.Members);
        var place = state.HolderOf(c);
        if (!state.Joined || !IsMember(g, c, place))
        {
            throw new SegmentUnavailableException(segment.Name, "it does not count in quorums");
        }

        _greeted[g][c] = (place, state.Membership);
        _quorum!.Acknowledge(g, c, state.Scl);
        _streams[g][c].Next = _logs[g].SequenceAfter(state.Scl);
        Acknowledge(g, c, place, Epoch, state.Scl);
        return true;
    }

    private SimulatedSegment Segment(int g, int c) => _segments.Single(s => s.Copy == c && s.Group == g);

    /// <summary>As <c>VolumeWriter.Learn</c>.</summary>
    private void Learn(int g, IEnumerable<Member> members)
    {
        foreach (var member in members)
        {
            Segment(g, (int)member.Copy).Follow(member);
            if (!member.IsNewer(_members[g][member.Copy]))
            {
                continue;
            }

            _members[g][member.Copy] = member;
            _quorum!.Acknowledge(g, (int)member.Copy, 0);
            _streams[g][member.Copy].Connection?.Break();
        }
    }

    private bool IsMember(int g, int c, Member? place) => Membership.IsCurrent(place, _members[g][c]);

    private void Acknowledge(int g, int c, Member? place, ulong epoch, ulong scl)
    {
        if (IsDead || !IsMember(g, c, place))
        {
            return;
        }

        if (epoch > Epoch)
        {
            Die();
            return;
        }

        _quorum!.Acknowledge(g, c, scl);
        ulong everyone = Enumerable.Range(0, _shape.Copies).Min(copy => _quorum.Position(g, copy));
        _logs[g].Trim(everyone, _quorum.GroupDurable(g), Window);
        if (_quorum.Vdl > _reported)
        {
            _reported = _quorum.Vdl;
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
                _number, node.Number, () => node.Handler(g, (copy, _) => Task.FromResult(copy.ReadPage(Epoch, page, readPoint, completeAt))), ReadPatience, _stop.Token).ConfigureAwait(false);
            if (value != expected)
            {
                _violated($"storage-{c} group {g} answers epoch {Epoch} that page {page} at {readPoint:X} is {value:X}; it is {expected:X}");
            }

            Reads++;
        }
        catch (RpcException)
        {
            // Refused or lost: another copy would be asked.
        }
    }
}
