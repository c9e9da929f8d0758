using Redoubt.Protocol.V1;
using Redoubt.Storage.Chain;
using Redoubt.Storage.Rollbacks;
using Redoubt.Wal;

namespace Redoubt.Storage.Segments;

/// <content>Epochs, truncations, and when a copy counts.</content>
internal sealed partial class SegmentLedger
{
    private readonly EndedEpochs _ended = new();

    private string JoiningMessage => _configuration is null ? "new disk: waits for a configuration from the operator or the supervisor"
        : _voice?.Obstacle is { } obstacle ? obstacle
        : !IsNamed && IsFormerMember ? $"learner: {RollbackMessages.Waiting}"
        : !IsNamed ? $"learner: copies the volume until the operator or the supervisor makes it a member; complete to {new Lsn(_core.Chain.Scl)}"
        : !HasJoinTarget ? $"joining: asks the members that have configuration {Generation}"
        : $"joining: complete to {new Lsn(_core.Chain.Scl)} of {new Lsn(_file.JoinTarget)}";

    private string LackingMessage =>
        $"WAL up to {new Lsn(_core.Promised)} that may have been acknowledged is corrupt from {new Lsn(_core.Chain.Scl)} on: "
        + (_hasPeers ? "it is fetched from the other copies" : "there is no other copy to fetch it from; restore the volume from a snapshot");

    /// <summary>Grants an epoch, durably, or refuses it.</summary>
    /// <exception cref="EpochRefusedException">Not higher than every epoch before.</exception>
    /// <exception cref="ShapeMismatchException">The volume was made otherwise.</exception>
    /// <exception cref="SegmentNotReadyException">This disk is a learner.</exception>
    /// <exception cref="GenerationRefusedException">The writer has another configuration.</exception>
    public SegmentState Grant(ulong epoch, string writer, ulong generation = 0)
    {
        using var change = _changes.EnterScope();
        lock (_gate)
        {
            RequireGeneration(generation);
            if (!Votes)
            {
                throw DoesNotCount();
            }

            EpochState next;
            try
            {
                next = _core.Epochs.Grant(epoch);
            }
            catch (EpochRefusedException e)
            {
                _context.Metrics.Fenced();
                _context.Logger.EpochRefused(_context.Group, epoch, writer, e.Current);
                throw;
            }

            Persist(_file.Fix((int)_context.Options.PgVersion, _context.Options.Shape).With(next) with { Writer = writer });
            _core.Adopt(next);
            WakeWriters();
            _context.Logger.EpochGranted(_context.Group, epoch, writer, new Lsn(_core.Chain.Scl));
            return StateLocked();
        }
    }

    /// <summary>Records a truncation, durably.</summary>
    /// <exception cref="EpochRefusedException">A newer epoch is obeyed.</exception>
    /// <exception cref="ChainException">It would lose what is durable, or the epoch truncated elsewhere before.</exception>
    /// <exception cref="GenerationRefusedException">The writer has another configuration.</exception>
    public SegmentState Truncate(TruncationPoint point, IEnumerable<TruncationPoint> earlier, ulong generation = 0)
    {
        using var change = _changes.EnterScope();
        lock (_gate)
        {
            RequireGeneration(generation);
            if (!_file.HasShape)
            {
                throw new SegmentNotReadyException(NotReadyReason.Joining, $"no epoch was opened here yet, truncation of {point.Epoch} comes too early");
            }

            var next = _core.Epochs.Truncate(point, earlier.Where(p => !_ended.IsRedundant(p)));
            if (!ReferenceEquals(next, _core.Epochs))
            {
                CheckTruncations(next);
                ulong before = _core.Chain.Scl;
                Take(next);
                _context.Logger.Truncated(_context.Group, point.Epoch, new Lsn(point.Above), new Lsn(point.GroupEnd), new Lsn(before), new Lsn(_core.Chain.Scl));
                WakeWriters();
            }

            return StateLocked();
        }
    }

    /// <summary>The vote under which a writer's epoch is still obeyed; null: it is not, or this copy counts in no quorum.</summary>
    /// <remarks>Takes no lock, because the gate's holder may wait for the disk for longer than a lease lasts. None is needed: epochs and
    /// generations only grow, and a new one takes effect before anybody is told of it.</remarks>
    public Vote? ConfirmEpoch(ulong epoch) =>
        _core.Epochs is { IsSettled: true } epochs && epochs.Epoch == epoch && CountsLocked ? VoteLocked : null;

    /// <summary>A writer has stopped for good. One that ran for less than its horizon's age has never moved the horizon.</summary>
    public void EndEpoch(EndEpochRequest request)
    {
        lock (_gate)
        {
            if (request.Epoch > _core.Epochs.Epoch)
            {
                return;
            }

            _ended.Add(request.Epoch, request.End);
            if (request.Vdl >= SegmentCore.FirstRecordLsn && request.Vdl <= _core.Vdl)
            {
                _pins.HearLater(request.Vdl, TimeSpan.FromMilliseconds(request.HorizonAgeMs));
            }
        }
    }

    /// <summary>Takes over a peer's truncations when they are newer.</summary>
    /// <param name="truncations">The peer's.</param>
    /// <param name="peer">Its name.</param>
    /// <param name="vdl">Its VDL; 0: unknown.</param>
    public void Learn(IReadOnlyList<Truncation> truncations, string peer, ulong vdl = 0)
    {
        var history = new TruncationHistory(truncations.Select(t => new TruncationPoint(t.Epoch, t.Above, t.GroupEnd)));
        using var change = _changes.EnterScope();
        lock (_gate)
        {
            if (_core.Learn(history, vdl, isAwaited: Joined || !IsNamed) is not { } next)
            {
                return;
            }

            CheckTruncations(next);
            ulong before = _core.Chain.Scl;
            Take(next);
            _context.Logger.HistoryLearned(_context.Group, next.Epoch, peer, new Lsn(before), new Lsn(_core.Chain.Scl));
            WakeWriters();
        }
    }

    /// <summary>Where the epochs have ended.</summary>
    public TruncationHistory Truncations => Locked(() => _core.Epochs.History);

    /// <summary>Of the newest epochs that were archived.</summary>
    public IReadOnlyList<HistoryToken> Tokens => Volatile.Read(ref _file).ArchiveTokens ?? [];

    /// <summary>Adds to <see cref="Tokens"/>, durably.</summary>
    public void KeepTokens(HistoryToken[] tokens)
    {
        if (!HistoryToken.Merge(Tokens, tokens).SequenceEqual(Tokens))
        {
            using var change = _changes.EnterScope();
            Persist(_file with { ArchiveTokens = HistoryToken.Merge(Tokens, tokens) });
        }
    }

    /// <summary>Whether this copy counts in quorums; null: the peers have to be asked.</summary>
    public bool? IsJoined()
    {
        if (_context.Seat is { } seat)
        {
            return TryJoinBranch(seat);
        }

        using var change = _changes.EnterScope();
        lock (_gate)
        {
            if (!_file.Joined && HasReachedTarget)
            {
                Persist(_file with { Joined = true });
                TellBranches();
                _context.Logger.Joined(_context.Group, new Lsn(_core.Chain.Scl));
            }

            return AwaitsJoinTarget ? null : _file.Joined;
        }
    }

    /// <summary>Enough joined peers were heard, whose truncations were learned: this copy counts once it has all log that any of them holds.</summary>
    /// <param name="generation">Of the configuration that they had stored.</param>
    /// <param name="epoch">The newest that any peer obeys.</param>
    /// <param name="joined">The highest end of what each of them holds, beyond gaps too, with the epoch of the newest truncation that it knows: a newer one has cut it, here or
    /// soon there.</param>
    /// <returns>True when it counts now. A branch does only after <see cref="IsJoined"/>.</returns>
    public bool Join(ulong generation, ulong epoch, IReadOnlyList<(ulong Held, ulong Epoch)> joined)
    {
        using var change = _changes.EnterScope();
        lock (_gate)
        {
            if (generation != Generation || Joined || !IsNamed)
            {
                return Joined;
            }

            if (joined.Any(p => p.Epoch > _core.Epochs.History.LastEpoch))
            {
                // What of that epoch's log counts is not known here; a truncation before it, heard of later, would say too little.
                return false;
            }

            ulong target = joined.Max(p => Math.Min(p.Held, _core.Epochs.History.Cut(p.Epoch)));
            var next = epoch > _core.Epochs.Epoch ? _core.Epochs with { Epoch = epoch } : _core.Epochs;
            bool joins = _context.Seat is null && _core.Chain.Scl >= target && _file.PinsLearned;
            Persist(_file.With(next) with { JoinTarget = target, Joined = joins });
            _core.Adopt(next);
            _hasTarget = _joinGeneration == generation;
            TellBranches();
            if (!joins)
            {
                _context.Logger.Rejoining(_context.Group, new Lsn(target));
            }

            return joins;
        }
    }

    /// <summary>True when what this copy says counts in quorums: it has joined, and has all log that it ever acknowledged.</summary>
    public bool Counts => Locked(() => CountsLocked);

    /// <summary>Why this copy does not count.</summary>
    public SegmentNotReadyException DoesNotCount() => Locked(() => new SegmentNotReadyException(
        NotReadyReason.Joining, $"{_context.Name} does not count in quorums: "
        + (OutOfService ?? (!Joined ? JoiningMessage : _isUnchecked ? RollbackMessages.Unchecked : LackingMessage))));

    /// <summary>True while this copy has taken itself out, as its disk cannot be trusted.</summary>
    public bool IsQuarantined => Locked(() => OutOfService is not null);

    /// <summary>Takes this copy out: it counts in no quorum, takes no log and serves nothing, also after a restart; or, as others are needed more, in again:
    /// then it is as one that was away.</summary>
    /// <param name="why">For people; null: in again.</param>
    public void Quarantine(string? why)
    {
        using var change = _changes.EnterScope();
        lock (_gate)
        {
            if (_file.Quarantine == (why ?? ""))
            {
                return;
            }

            Persist(_file with { Quarantine = why ?? "" });
            TellBranches();
            _context.Metrics.Quarantined(why is not null);
            _context.Logger.Quarantined(_context.Group, why ?? "this copy leaves quarantine: without it there is no write quorum");
            if (why is not null)
            {
                _writers.ForEach(w => w.Fail(new SegmentNotReadyException(NotReadyReason.Joining, why)));
            }
        }
    }

    private bool CountsLocked => Votes && !_core.LacksLog && OutOfService is null;

    private string? OutOfService => (_voice?.Root.Quarantine ?? WhyOut) is { Length: > 0 } why ? why : null;

    private void RequireInService()
    {
        if (OutOfService is { } why)
        {
            throw new SegmentNotReadyException(NotReadyReason.Joining, $"{_context.Name}: {why}");
        }
    }

    /// <summary>Checks every truncation that is new here: an older one below the VDL would be taken for a voided import, and empty this copy.</summary>
    /// <exception cref="ChainException">One would lose log that is durable.</exception>
    private void CheckTruncations(EpochState next)
    {
        foreach (var point in next.History.Points.Where(p => p.Epoch > _core.Epochs.History.LastEpoch))
        {
            _core.CheckTruncation(point, _applied);
        }
    }

    /// <summary>Persists an epoch state, then makes it take effect. An unfinished import that it voids takes the page store with it.</summary>
    private void Take(EpochState next)
    {
        // All truncations that are new here: a copy that was away may have missed the one that voided an import.
        bool emptied = next.History.Limit(_core.Epochs.History.LastEpoch) < _applied;
        Persist(_file.With(next) with
        {
            BaseEnd = emptied ? 0 : _file.BaseEnd,
            BaseStart = emptied ? 0 : _file.BaseStart,

            // In the same write: after a crash between two, the voided pages would count beside the history that voids them.
            StoreGeneration = emptied ? StoreFolders.NextGeneration(_context.Disk, _context.Folder, _file.StoreGeneration) : _file.StoreGeneration,
            JoinTarget = Math.Min(_file.JoinTarget, next.History.Cut(_core.Epochs.History.LastEpoch)),
        });
        if (emptied)
        {
            _applied = _applyPosition = 0;
        }

        if (!_core.Adopt(next) || emptied)
        {
            _context.Logger.ImportReset(_context.Group);
            BeginNewStore();
        }
    }
}
