using System.Diagnostics;
using Redoubt.Control.Status;
using Redoubt.Protocol;
using Redoubt.Protocol.V1;
using Redoubt.Storage.Branches.Members;
using Redoubt.Storage.Chain;
using Redoubt.Storage.Disks;
using Redoubt.Storage.LogFiles;
using Redoubt.Storage.Pages;
using Redoubt.Storage.Rollbacks;
using Redoubt.Wal;

namespace Redoubt.Storage.Segments;

/// <summary>
/// What one copy of a protection group holds and has promised: chain, epochs, the segment file, writers' streams, read points that are pinned, damage. All
/// of it under one lock, and epochs are persisted inside it, so that no acknowledgement can slip between a grant's decision and its effect. Pins, which all copies
/// persist at the same time, are persisted beside it, under the lock for changes of the segment file alone: log is taken meanwhile.
/// </summary>
/// <remarks>It knows how far pages are made (<see cref="Applied"/>) and which page store counts, as it is told; it makes no pages. Whoever is called
/// back under the lock (a writer's stream) takes no lock of another segment part.</remarks>
internal sealed partial class SegmentLedger : ILogSink, IDisposable
{
    private readonly SegmentContext _context;
    private readonly bool _hasPeers;
    private readonly Action _kick;
    private readonly Lock _changes = new();  // of the segment file; taken before the gate
    private readonly Lock _gate = new();
    private readonly SegmentCore _core;
    private readonly List<ILogWriter> _writers = [];
    private readonly HashSet<ILogWriter> _greeted = [];  // those of them that have named a generation
    private readonly List<LogDamage> _damage = [];

    /// <summary>Damaged frames that may still be in the chain, which was being walked when they were found.</summary>
    private readonly HashSet<LogAddress> _unreadable = [];
    private readonly ReadPins _pins;
    private SegmentFile _file;
    private ulong _applied;
    private ulong _applyPosition;
    private ulong _archived;
    private ulong? _endOfPeers;
    private ulong _rebuiltAt;
    private string? _logFailure;
    private string? _applyFailure;
    private string? _repairing;
    private bool _heardOfOthers;
    private bool _storeDamaged;
    private bool _disposed;
    private long _sclMovedAt;

    /// <param name="context">Of the segment.</param>
    /// <param name="kick">There is log to apply.</param>
    /// <exception cref="LogFormatException">The folder is another volume's, damaged, or of a newer format.</exception>
    /// <exception cref="ConfigurationException">The configured shape is not the volume's.</exception>
    public SegmentLedger(SegmentContext context, Action kick)
    {
        _context = context;
        _kick = () =>
        {
            WakeFollowers();
            kick();
        };
        _hasPeers = context.Options.Tenant.Segments.Count > 1;
        _heardOfOthers = !_hasPeers || context.Seat is not null;
        _pins = new ReadPins(context.Time);
        PeersWanted = new WakeUp(context.Time);
        PinsWanted = new WakeUp(context.Time);
        Reconfigured = new WakeUp(context.Time);
        PartitionsWanted = new WakeUp(context.Time);
        _isDiskNew = !context.Disk.FileExists(Path.Combine(context.Folder, SegmentFile.FileName));
        _file = SegmentFile.Open(context.Disk, context.Folder, context.Options, context.Group, context.Random);
        _configuration = context.Seat is null ? _file.Configuration?.ToMessage() : null;
        _witness = context.Seat is null ? new DiskWitness(Memory, context.Random, context.Time) : null;
        _wantedGeneration = BranchStanding.WantedGeneration(_file.Standings);
        _seat = SeatLocked();

        // Below which horizon it said that it would take no pin is forgotten; that was not far above the VDL that went to the disk with its own.
        // With a history window, the other copies' horizons are near its own instead.
        _pinFloor = context.Window is null ? _file.Vdl : _file.Horizon;
        Log = new SegmentLog(context.Disk, Path.Combine(context.Folder, SegmentFile.LogFolder), context.Options.LogFileBytes, this, context.Metrics);
        _core = new SegmentCore(ReadMarks) { MayStayUnsettled = context.Seat is not null, IsJoining = () => IsJoiningLocked };
        context.Metrics.Quarantined(OutOfService is not null);
        _core.Load(_file.EpochState, _file.BaseEnd, _file.BaseStart, new GroupPosition(_file.Vdl, _file.GroupVdl));
    }

    public SegmentLog Log { get; }

    /// <summary>Somebody should ask the peers now.</summary>
    public WakeUp PeersWanted { get; }

    /// <summary>Gap-free end of the log.</summary>
    public ulong Scl
    {
        get
        {
            lock (_gate)
            {
                return _core.Chain.Scl;
            }
        }
    }

    /// <summary>Epoch obeyed.</summary>
    public ulong Epoch => Locked(() => _core.Epochs.Epoch);

    /// <summary>Epoch of the newest truncation that is known.</summary>
    public ulong TruncationEpoch => Locked(() => _core.Epochs.History.LastEpoch);

    /// <summary>Which folder <c>pages-N</c> is the page store. Read without the lock, to be compared with what is open.</summary>
    public int StoreGeneration => Volatile.Read(ref _file).StoreGeneration;

    /// <summary>End of the last record in pages.</summary>
    public ulong Applied => Volatile.Read(ref _applied);

    /// <summary>Log bytes that may be applied and are not.</summary>
    public ulong ApplyLag
    {
        get
        {
            lock (_gate)
            {
                return _core.ApplyLimit > _applyPosition ? _core.ApplyLimit - _applyPosition : 0;
            }
        }
    }

    /// <summary>True while there is a writer, or WAL to apply, or anything to repair.</summary>
    public bool HasWork => HasLogWork || HasPartitionWork || IsRegainingPins;

    /// <summary>As <see cref="HasWork"/>, without shards to copy or delete, which may wait for other copies for long.</summary>
    public bool HasLogWork => Locked(() => _writers.Count > 0 || _applied < _core.GroupVdl || NeedLocked() != PeerNeed.None || !_heardOfOthers || _lags
        || (OutOfService ?? _logFailure ?? _applyFailure ?? _repairing) is not null);

    /// <summary>Where pages can be read that are made from the log up to <paramref name="applied"/>.</summary>
    public GroupPosition ReadPoint(ulong applied) => Locked(() => _core.ReadPoint(applied));

    /// <summary>How it is, in one consistent look.</summary>
    public SegmentState State() => Locked(StateLocked);

    /// <summary>Positions for gauges, and what collecting may remove below.</summary>
    public (ulong Epoch, ulong Scl, ulong Applied, ulong Vdl, ulong Horizon) Positions() =>
        Locked(() => (_core.Epochs.Epoch, _core.Chain.Scl, _applied, _core.Vdl, Math.Min(_file.Horizon, _applied)));

    /// <summary>Opens the log files and takes in what they hold.</summary>
    public void OpenLog()
    {
        var marks = new List<LogMark>();
        var found = Log.Open(_context.Options.Node.ScrubBytesPerSecond > 0 ? _context.Options.Node.StartReadBytes : long.MaxValue, RecoverFrame, marks);
        foreach (var damage in found)
        {
            ReportDamage(damage);
        }

        _core.Recovered(marks.Select(m => (m.Scl, m.Epoch)), damaged: _damage.Count > 0);
        if (_core.LacksLog)
        {
            _context.Logger.LogLacking(_context.Group, new Lsn(_core.Chain.Scl), new Lsn(_core.Promised));
        }

        _context.Seat?.Enter(this, _file.DiskId);
    }

    /// <summary>Marks in the log what was promised, when nothing has been written for a while.</summary>
    public void MarkLog(TimeSpan idle)
    {
        LogMark mark;
        lock (_gate)
        {
            mark = new LogMark(_core.Promised, _core.Epochs.History.LastEpoch);
        }

        Log.Mark(mark, idle);
    }

    public void Dispose()
    {
        lock (_gate)
        {
            if (_disposed)
            {
                return;
            }

            _disposed = true;
        }

        MarkLog(TimeSpan.Zero);
        Log.Dispose();
        _context.Seat?.Leave(this);
    }

    /// <summary>Takes a writer's stream in.</summary>
    /// <exception cref="EpochRefusedException">The writer is fenced.</exception>
    /// <exception cref="SegmentNotReadyException">It has not sent its truncation, or this copy has not joined: then the epoch that it obeys may be a fenced one.</exception>
    /// <exception cref="GenerationRefusedException">This is not the vote that the writer has greeted.</exception>
    public void Enter(ILogWriter writer, Vote? greeted = null)
    {
        lock (_gate)
        {
            RequireInService();
            _core.RequireWriter(writer.Epoch);
            if (!Votes)
            {
                throw DoesNotCount();
            }

            if (greeted is not null && !greeted.Equals(VoteLocked))
            {
                throw new GenerationRefusedException($"{_context.Name} votes as {VoteLocked}, the writer has greeted {greeted}");
            }

            _writers.ForEach(w => w.IsReplaced = true);
            _writers.Add(writer);
            _writtenUnder = Generation;
            if (greeted is not null)
            {
                _greeted.Add(writer);
            }

            writer.Wake();
        }
    }

    /// <summary>The stream has ended.</summary>
    public void Leave(ILogWriter writer)
    {
        lock (_gate)
        {
            _writers.Remove(writer);
            _greeted.Remove(writer);
        }
    }

    /// <summary>Breaks all writers' streams: a drill, or the process stops.</summary>
    public void DropWriters()
    {
        lock (_gate)
        {
            foreach (var writer in _writers)
            {
                writer.Fail(new ObjectDisposedException(_context.Options.Name));
            }
        }
    }

    /// <summary>What a writer's batch says beside its frame.</summary>
    public void Hear(ILogWriter writer, ulong vdl, ulong groupVdl, ulong gcHorizon)
    {
        bool kick;
        lock (_gate)
        {
            _core.HearVdl(writer.Epoch, vdl, groupVdl);
            _heardOfOthers = true;
            if (writer.Epoch == _core.Epochs.Epoch && _core.Epochs.IsSettled && gcHorizon <= Math.Max(_core.Vdl, 1))
            {
                _pins.Hear(gcHorizon);
            }

            kick = _core.ApplyLimit > _applyPosition;
        }

        if (kick)
        {
            _kick();
        }
    }

    /// <summary>Takes a position that a write quorum is known to have, when no writer is left to say so.</summary>
    public void HearDurable(ulong epoch, GroupPosition position)
    {
        lock (_gate)
        {
            _core.HearVdl(epoch, position.At, position.GroupEnd);
        }

        PeersWanted.Set();
        _kick();
    }

    /// <summary>What a peer says about the group; null: it is reachable and has nothing to say.</summary>
    public void HearFromPeer(SegmentState? state)
    {
        lock (_gate)
        {
            _heardOfOthers = true;

            // Without the group's own end the VDL would say that nothing is missing here.
            if (state is { GroupVdl: not 0 } && _core.MayStayUnsettled)
            {
                _core.HearDurable(state.Truncations.Select(t => new TruncationPoint(t.Epoch, t.Above, t.GroupEnd)), state.Vdl, state.GroupVdl);
            }
            else if (state is { GroupVdl: not 0 } && state.Truncations.Any(t => t.Epoch == state.Epoch))
            {
                _core.HearVdl(state.Epoch, state.Vdl, state.GroupVdl);
            }
        }

        _kick();
    }

    /// <summary>What to tell a writer now. A fenced one learns the newer epoch and nothing that it could take for an acknowledgement.</summary>
    public (ulong Epoch, ulong Scl, ulong Applied, ulong Generation) Position(ILogWriter writer)
    {
        lock (_gate)
        {
            return _core.Epochs.Epoch > writer.Epoch
                ? (_core.Epochs.Epoch, 0, 0, Generation)
                : (_core.Epochs.Epoch, _core.Chain.Scl, _applied, Generation);
        }
    }

    /// <inheritdoc/>
    public void Durable(IReadOnlyList<PendingAppend> frames)
    {
        lock (_gate)
        {
            ulong before = _core.Chain.Scl;
            foreach (var frame in frames)
            {
                Accept(frame);
            }

            if (_core.Chain.Scl != before)
            {
                _sclMovedAt = Environment.TickCount64;
            }

            Witness.NoteWrite();
            WakeWriters();
        }

        foreach (var frame in frames)
        {
            _context.Metrics.Acked(Stopwatch.GetElapsedTime(frame.ArrivedAt));
            if (frame.Refusal is ChainException)
            {
                Erase(frame.At);
            }
        }

        _kick();
    }

    /// <inheritdoc/>
    public void Failing(Exception? error)
    {
        lock (_gate)
        {
            if (error is not null && _logFailure is null)
            {
                _context.Logger.LogFailing(_context.Group, error.Message);
            }
            else if (error is null)
            {
                _context.Logger.LogWorking(_context.Group);
            }

            _logFailure = error is null ? null
                : _context.Space.Room is { State: DiskState.Full } room ? room.Message
                : "the log cannot be written: " + error.Message;
        }
    }

    /// <summary>The state when the log reaches a target; null while it does not.</summary>
    /// <exception cref="EpochRefusedException">The caller's epoch is not obeyed any more.</exception>
    public SegmentState? StateAt(ulong epoch, ulong target)
    {
        lock (_gate)
        {
            _core.RequireWriter(epoch);
            return _core.Chain.Scl >= target ? StateLocked() : null;
        }
    }

    /// <summary>A frame that was durable before it was found to contradict the chain is on the disk still: it counts as little as then.</summary>
    private void RecoverFrame(LogFrameBytes frame)
    {
        try
        {
            if (frame.Marks is null && _core.Chain.TryOfferWhole(frame.Epoch, frame.From, frame.End, frame.At))
            {
                return;
            }

            if ((frame.Marks ?? ReadMarks(frame.At)) is { } marks)
            {
                _core.Recover(frame.Epoch, frame.From, marks, frame.At);
            }
        }
        catch (ChainException e)
        {
            _context.Logger.Contradiction(_context.Group, frame.Epoch, e.Message);
        }
    }

    /// <summary>Covers a refused frame. Behind a gap a later start could not tell that it contradicts the chain, and would hand it to peers.</summary>
    private void Erase(LogAddress frame)
    {
        try
        {
            Log.Fill(RangeOf(frame));
        }
        catch (IOException e)
        {
            _context.BackgroundFailed(e.Message);
        }
    }

    private EntryMark[]? ReadMarks(LogAddress at)
    {
        if (Log.Read(at) is { } bytes)
        {
            return PendingAppend.MarksOf(LogFrame.Parse(bytes));
        }

        ReportDamage(at);
        _unreadable.Add(at);
        PeersWanted.Set();
        return null;
    }

    private void Accept(PendingAppend frame)
    {
        var writer = frame.Writer;
        try
        {
            var outcome = writer is null
                ? _core.OfferFromPeer(frame.Epoch, frame.From, frame.Marks, frame.At)
                : _core.OfferFromWriter(writer.Epoch, frame.Epoch, frame.From, frame.Marks, frame.At);
            if (outcome == ChainOffer.OtherEpoch)
            {
                SameEntries.Require(_core.Chain, Log, frame);
            }
        }
        catch (EpochRefusedException e)
        {
            if (writer is { IsFenced: false })
            {
                writer.IsFenced = true;
                _context.Metrics.Fenced();
                _context.Logger.Fenced(_context.Group, writer.Epoch, e.Current);
            }
        }
        catch (Exception e) when (e is ChainException or SegmentNotReadyException)
        {
            _context.Logger.Contradiction(_context.Group, frame.Epoch, e.Message);
            frame.Refusal = e;
            writer?.Fail(e);
        }
    }

    private void WakeWriters()
    {
        foreach (var writer in _writers)
        {
            writer.Wake();
        }
    }

    /// <summary>Changes the segment file; what was decided takes effect when it is durable. The VDL goes with all that is persisted: a copy that has nothing to do knows after a
    /// restart, too, that it is complete above the horizon, and recovery that it need not look below.</summary>
    private void Persist(SegmentFile next, bool isChange = true)
    {
        if (!_changes.IsHeldByCurrentThread)
        {
            throw new InvalidOperationException("the segment file would change without its lock");
        }

        next = Locked(() => next with
        {
            Vdl = _core.Vdl,
            GroupVdl = _core.GroupVdl,
            Memory = _witness?.Stamp(next.Memory ?? DiskMemory.None, isChange),
        });

        // A disk that a restore makes a member keeps its standing in the branches: there is nobody from whom it could join them.
        bool isRestored = next.Configuration?.Restored > (_file.Configuration?.Restored ?? 0) && IsFormerMember;
        if (next is { Joined: true, Configuration.Generation: > 1 } && !_file.Joined && !isRestored)
        {
            next = next with { MemberSince = next.Configuration.Generation };
        }

        next.Write(_context.Disk, _context.Folder);
        lock (_gate)
        {
            Volatile.Write(ref _file, next);
            _witness?.Stored(next.Memory!);
        }

        _context.Seat?.Root.Witness.NoteWrite();
    }

    private T Locked<T>(Func<T> look)
    {
        lock (_gate)
        {
            return look();
        }
    }

    /// <summary>Under load a copy is behind the quorum for moments all the time; that is not worth telling.</summary>
    private bool IsBehindForLong() =>
        _core.IsBehind && (_core.GroupVdl > _core.Chain.Scl + (1 << 20) || Environment.TickCount64 - _sclMovedAt > 300);

    private SegmentState StateLocked()
    {
        var chain = _core.Chain;
        var pages = Pages;
        var state = new SegmentState
        {
            Segment = new SegmentId { Volume = _file.Volume, Group = (uint)_context.Group },
            Epoch = _core.Epochs.Epoch,
            Scl = chain.Scl,
            Held = chain.DurableEnd,
            Applied = _applied,
            Vdl = _core.Vdl,
            GroupVdl = _core.GroupVdl,
            ReadPoint = _core.ReadPoint(_applied).At,
            LogStart = chain.Base,
            AbsentPartitions = pages.Held.Absent,
            Flushed = _storeDamaged ? 0 : pages.Flushed,
            StoreDamaged = _storeDamaged,
            Horizon = _file.Horizon,
            RecordEnd = chain.RecordEnd,
            LastStart = chain.RecordStart,
            Joined = CountsLocked,
            Writer = _file.Writer,
            PgVersion = (uint)_file.PgVersion,
            Copies = (uint)_file.Copies,
            WriteQuorum = (uint)_file.WriteQuorum,
            ReadQuorum = (uint)_file.ReadQuorum,
            Groups = (uint)_file.Groups,
            LogBytes = (ulong)Log.Bytes,
            Pins = (uint)PinIndex.InForce,
            PinsHeld = (uint)PinIndex.Held,
            Archived = _archived,
            Disk = DiskId,
            Configuration = _configuration,
            Vote = VoteLocked,
            Membership = Generation,
            WantedGeneration = _wantedGeneration > Generation ? _wantedGeneration : 0,
            ReplicasXmin = _pins.ReplicasXmin,
        };
        DescribeRollbacks(state);
        if (_context.Seat is null)
        {
            ReleasedMembers.Describe(state, _file, _context.Options.Index, Quorum.SeatOf(_file.DiskId));
        }

        state.Truncations.AddRange(HistoryLocked());
        state.ArchiveTokens.AddRange(Tokens.Select(static token => token.ToMessage()));
        (state.State, state.Message) = (OutOfService ?? _logFailure ?? _applyFailure, _repairing, Joined) switch
        {
            ({ } failure, _, _) => (SegmentStates.Failed, failure),
            (_, { } repair, _) => (SegmentStates.Repairing, repair),
            (_, _, false) => (SegmentStates.Repairing, JoiningMessage),
            _ when _core.LacksLog => (SegmentStates.Repairing, LackingMessage),
            _ when !pages.Held.Covers(Assigned) => (SegmentStates.Repairing, PartitionProblem ?? $"copies {Assigned - pages.Held}"),
            _ when _isUnchecked => (SegmentStates.Behind, RollbackMessages.Unchecked),
            _ when !_heardOfOthers => (SegmentStates.Behind, "just started: its peers' positions are not known yet"),
            _ when IsBehindForLong() => (SegmentStates.Behind, $"complete to {new Lsn(chain.Scl)}, the group's WAL reaches {new Lsn(Math.Max(_core.GroupVdl, chain.DurableEnd))}"),
            _ => (SegmentStates.Complete, ""),
        };
        return state;
    }

    private Truncation[] HistoryLocked() =>
        [.. _core.Epochs.History.Points.Select(p => new Truncation { Epoch = p.Epoch, Above = p.Above, GroupEnd = p.GroupEnd })];
}
