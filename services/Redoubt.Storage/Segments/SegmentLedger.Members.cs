using Redoubt.Protocol.Configurations;
using Redoubt.Protocol.V1;
using Redoubt.Storage.Branches.Members;
using Redoubt.Storage.Chain;
using Redoubt.Storage.Rollbacks;
using Redoubt.Wal;

namespace Redoubt.Storage.Segments;

/// <content>The volume's configuration, and whether this disk votes under it (docs/decisions/0115 and 0155). A branch stores neither:
/// it follows its root (docs/decisions/0143).</content>
internal sealed partial class SegmentLedger
{
    private volatile VolumeConfiguration? _configuration;  // the file's, with the addresses that were heard since the start
    private ulong _writtenUnder;    // the generation when a writer last opened a stream

    // Of a root.
    private volatile RootSeat _seat;
    private ulong _wantedGeneration;
    private readonly DiskWitness? _witness;
    private readonly bool _isDiskNew;
    private volatile bool _isUnchecked;
    private bool _isOlder;          // and that could not be stored yet

    // Of a branch.
    private volatile BranchVoice? _voice;
    private ulong _joinGeneration;  // to which the file's JoinTarget and PinsLearned belong
    private bool _hasTarget;        // 0 is a valid one
    private bool _lags;

    /// <summary>Raised under the lock, before a caller can see the change. Handlers take only a branch's inner lock.</summary>
    public event Action? SeatChanged;

    /// <summary>Of a root: what its branches follow. Takes no lock.</summary>
    public RootSeat Seat => _seat;

    /// <summary>Of a root, by volume id; null: none. Takes no lock.</summary>
    public IReadOnlyDictionary<string, BranchStanding>? Standings => Volatile.Read(ref _file).Standings;

    /// <summary>True while a writer's stream is open.</summary>
    public bool HasWriter => Locked(() => _writers.Count > 0);

    /// <summary>Of a branch: a peer has WAL, truncations or a VDL that are not known here, as gossip or a pin has shown.</summary>
    public bool Lags
    {
        get => Locked(() => _lags
            || (_context.Seat is not null && _writers.Count == 0 && _file.Pins.Any(p => p.IsInForce() && p.GroupEnd > _core.GroupVdl)));
        set => Locked(() => _lags = value);
    }

    /// <summary>The newest configuration that is stored here; null: none.</summary>
    public VolumeConfiguration? Configuration => _configuration;

    /// <summary>Of <see cref="Configuration"/>; 0: there is none.</summary>
    public ulong Generation => _configuration?.Generation ?? 0;

    /// <summary>A newer configuration was stored.</summary>
    public WakeUp Reconfigured { get; }

    /// <summary>Counts votes under <see cref="Configuration"/>.</summary>
    public Quorum Quorum => QuorumOf(_configuration);

    /// <summary>By which configurations name this disk.</summary>
    public string DiskId => _voice?.Root.Disk ?? Volatile.Read(ref _file).DiskId;

    /// <summary>This disk's vote; null while it is a learner.</summary>
    public Vote? Vote => Locked(() => VoteLocked);

    /// <summary>True while this disk is in the next set and has not learned what it must catch up with.</summary>
    public bool AwaitsJoinTarget => Locked(() => IsJoiningLocked && !HasJoinTarget);

    /// <summary>True while it is on its way to the position from which it votes.</summary>
    public bool IsJoining => Locked(() => IsJoiningLocked && HasJoinTarget);

    /// <summary>True while the disk withholds its vote because it may be older than others have seen it.</summary>
    public bool IsUnchecked => _isUnchecked;

    /// <summary>True when the disk has missed a restore of its volume. It then takes and serves nothing.</summary>
    public bool IsAbandoned => Memory.Rollback == RollbackKind.Abandoned;

    private DiskWitness Witness => _witness ?? _context.Seat!.Root._witness!;

    private DiskMemory Memory => Volatile.Read(ref _file).Memory ?? DiskMemory.None;

    private bool IsJoiningLocked => !Joined && IsNamed;

    private bool Votes => Joined && !_isUnchecked;

    /// <summary>Release 0.2.0 has not stored that a disk was a member, but only one that votes grants an epoch.</summary>
    private bool IsFormerMember => _witness is not null && !_file.Joined && (Memory.WasMember || _file.Writer is { Length: > 0 });

    private string WhyOut => IsAbandoned ? RollbackMessages.Abandoned : _file.Quarantine;

    private bool Joined => _context.Seat is null ? _file.Joined : _voice is { Votes: true };

    private Vote? VoteLocked => Votes && _configuration is not null ? new Vote { Disk = DiskId, Generation = Generation } : null;

    private bool IsNamed => _context.Seat is null ? Quorum.SeatOf(_file.DiskId).Counts : _voice is { Obstacle: null };

    private bool HasJoinTarget => _context.Seat is null ? _file.JoinTarget != 0 : _joinGeneration == Generation && _hasTarget;

    private bool HasReachedTarget => _file.JoinTarget != 0 && _core.Chain.Scl >= _file.JoinTarget && _file.PinsLearned;

    /// <summary>
    /// Stores a newer configuration. Nothing is acknowledged under an older one afterwards. A disk among its members votes at once:
    /// the issuer has seen it join. One that is only in the next set joins first, for each generation anew.
    /// </summary>
    /// <param name="configuration">From the issuer, a peer or a writer; null and older ones change nothing.</param>
    /// <exception cref="ArgumentException">It does not fit the volume.</exception>
    public void Configure(VolumeConfiguration? configuration)
    {
        if (configuration is null || configuration.Generation < Generation || configuration.Equals(_configuration))
        {
            return;
        }

        if (_context.Seat is { } branch)
        {
            // A branch's compute is not trusted with the root's membership.
            branch.HearOf(configuration.Generation);
            return;
        }

        configuration.Validate(_context.Options.Shape);
        using var change = _changes.EnterScope();
        lock (_gate)
        {
            if (!configuration.IsNewerThan(_configuration))
            {
                TakeAddresses(configuration);
                return;
            }

            var seat = QuorumOf(configuration).SeatOf(_file.DiskId);
            bool isRestore = configuration.Restored > Generation;
            Persist(_file.Fix((int)_context.Options.PgVersion, _context.Options.Shape) with
            {
                Configuration = StoredConfiguration.Of(configuration),
                Joined = seat.InMembers,
                JoinTarget = 0,
                PinsLearned = false,
                Members = [],
                Memory = Memory.Under(seat, Quorum.SeatOf(_file.DiskId).InMembers, IsFormerMember, isRestore, _context.Time),
            });
            if (isRestore && seat.InMembers)
            {
                Witness.NoteRestore();
            }

            _configuration = configuration;
            _context.Logger.Configured(_context.Group, Generation, _file.DiskId, seat.InMembers ? "a member" : seat.InNext ? "joining" : "a learner");
            EndOlderVotes();
            TellBranches();
        }

        Reconfigured.Set();
        PartitionsWanted.Set();
        PeersWanted.Set();
        PinsWanted.Set();
    }

    /// <summary>Of a root that starts: stores the new run, and does not vote until <see cref="AdmitVote"/>.</summary>
    public void WithholdVote()
    {
        lock (_gate)
        {
            // A volume of release 33c64ee gets its first configuration from the disks that count.
            _isUnchecked = _hasPeers && !_isDiskNew && _file is not { Joined: true, Configuration: null };
            TellBranches();
        }

        KeepDiskMemory(atOnce: true);
    }

    /// <summary>Enough others know nothing better.</summary>
    public void AdmitVote()
    {
        lock (_gate)
        {
            if (!_isUnchecked || _isOlder)
            {
                return;
            }

            _isUnchecked = false;
            TellBranches();
        }

        PinsWanted.Set();
    }

    /// <summary>If a sighting shows that this disk was put back, it takes a new id, and so is a learner that has a head start.</summary>
    /// <param name="sightings">Of any disks.</param>
    /// <param name="witness">Whose they are, for the log.</param>
    public void CompareDisk(IReadOnlyList<Sighting> sightings, string witness)
    {
        if (Locked(Evidence) is null)
        {
            return;
        }

        using var change = _changes.EnterScope();
        lock (_gate)
        {
            if (Evidence() is not { } evidence)
            {
                return;
            }

            var kind = Votes || Memory.Rollback == RollbackKind.NoticedLate ? RollbackKind.NoticedLate : RollbackKind.Noticed;
            (_isOlder, _isUnchecked) = (true, true);
            try
            {
                Persist(_file with
                {
                    DiskId = _context.Random.GetHexString(16, lowercase: true),
                    Joined = false,
                    JoinTarget = 0,
                    PinsLearned = false,
                    Memory = IsAbandoned ? Memory : Memory.With(kind, _context.Time) with { WasMember = Memory.WasMember || _file.Joined },
                });
                (_isOlder, _isUnchecked) = (false, false);
                _context.Logger.DiskPutBack(_context.Group, evidence.Disk, witness, evidence.Version, _file.DiskId);
            }
            finally
            {
                _writers.ForEach(w => w.Fail(DoesNotCount()));
                TellBranches();
            }
        }

        PeersWanted.Set();

        Sighting? Evidence() =>
            sightings.FirstOrDefault(s => s.Group == _context.Group && s.Disk == _file.DiskId && s.Contradicts(Witness.History));
    }

    /// <inheritdoc cref="DiskWitness.See"/>
    public bool See(SegmentState peer) => Locked(() => _configuration is { } known && Witness.See(peer, known));

    /// <summary>Of a root: stores a new version if anything was written, and new sightings. A failure is tried again later.</summary>
    /// <param name="atOnce">False: about once a second at most.</param>
    public void KeepDiskMemory(bool atOnce)
    {
        using var change = _changes.EnterScope();
        try
        {
            if (_witness is not null && _configuration is not null && Locked(() => _witness.TakeDue(atOnce)) is { } isChange)
            {
                Persist(_file, isChange);
            }
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // The work that frees space comes after this.
            Witness.NoteWrite();
            _context.BackgroundFailed(e.Message);
        }
    }

    /// <summary>Of a root: changes <see cref="Standings"/> durably. Commits go on meanwhile.</summary>
    /// <param name="change">Edits a copy while the seat cannot change; false: it changed nothing.</param>
    public void ChangeStandings(Func<Dictionary<string, BranchStanding>, bool> change)
    {
        using var changing = _changes.EnterScope();
        var standings = new Dictionary<string, BranchStanding>(_file.Standings ?? []);
        if (change(standings))
        {
            Persist(_file with { Standings = standings.Count > 0 ? standings : null });
            ulong wanted = BranchStanding.WantedGeneration(standings);
            Locked(() => _wantedGeneration = wanted);
        }
    }

    /// <summary>Of a branch: takes over the root's seat, and this disk's standing in the branch, as they are now.</summary>
    public void FollowRoot()
    {
        lock (_gate)
        {
            var vote = VoteLocked;
            _voice = _context.Seat!.Voice();
            _configuration = _voice.Root.Configuration;
            PartitionsWanted.Set();
            if (OutOfService is { } why)
            {
                _writers.ForEach(w => w.Fail(new SegmentNotReadyException(NotReadyReason.Joining, why)));
            }
            else if (!Equals(vote, VoteLocked))
            {
                EndOlderVotes();
            }

            if (!Joined)
            {
                Reconfigured.Set();
                PeersWanted.Set();
                PinsWanted.Set();
            }
        }
    }

    /// <summary>Of a branch: what its peers compare themselves with.</summary>
    public BranchState Summary() => Locked(() => new BranchState
    {
        Volume = _file.Volume,
        Epoch = _core.Epochs.Epoch,
        TruncationEpoch = _core.Epochs.History.LastEpoch,
        TruncatedAt = _core.Epochs.History.Points is [.., var last] ? last.GroupEnd : 0,
        Scl = _core.Chain.Scl,
        GroupVdl = _core.GroupVdl,
        Pins = BranchStates.DigestOf(_file.Pins),
        PinsLost = (uint)(PinIndex.InForce - PinIndex.Held),
        LackingPins = { PinIndex.Lacking.Select(pin => pin.Id) },
        ListsPins = true,
        AbsentPartitions = Pages.Held.Absent,
        LogStart = _core.Chain.Base,
        Sound = !_core.LacksLog && _damage.Count == 0 && NeedLocked() != PeerNeed.Pages,
    });

    /// <summary>Of a branch that closes: persists the VDL, which no writer may come to tell again.</summary>
    public void KeepVdl()
    {
        using var change = _changes.EnterScope();
        if (Locked(() => _core.Vdl) != _file.Vdl)
        {
            Persist(_file);
        }
    }

    /// <summary>Makes an answer, with the vote under which all of it was made.</summary>
    /// <returns>The vote is null when this disk is a learner, or its vote changed meanwhile.</returns>
    public (T Answer, Vote? Vote) Voting<T>(Func<T> answer)
    {
        var before = Vote;
        var made = answer();
        return (made, Equals(before, Vote) ? before : null);
    }

    private Quorum QuorumOf(VolumeConfiguration? configuration) => new(configuration, _context.Options.Shape, _context.Group);

    private void DescribeRollbacks(SegmentState state)
    {
        state.AwaitsAll = _writtenUnder < _configuration?.Restored && Witness.IsJustRestored;
        state.Abandoned = (_context.Seat?.Root ?? this).IsAbandoned;
        if (_witness is not null)
        {
            state.History = _witness.History;
            state.Seen.AddRange(_witness.Seen);
            (state.Unchecked, state.FormerMember) = (_isUnchecked, IsFormerMember);
            state.Rollback = RollbackMessages.Describe(Memory, _context.Options.Name, IsFormerMember, _context.Time);
        }
    }

    private void TakeAddresses(VolumeConfiguration heard)
    {
        if (_configuration is { } mine && heard.Generation == mine.Generation)
        {
            _configuration = mine.WithAddresses(m => m.Address.Length > 0
                ? m.Address
                : heard.Members.Concat(heard.Next).FirstOrDefault(h => h.Disks.Equals(m.Disks))?.Address ?? "");
            TellBranches();
        }
    }

    private void EndOlderVotes()
    {
        foreach (var writer in _writers.Where(w => _greeted.Contains(w) || !Joined))
        {
            writer.Fail(new GenerationRefusedException($"{_context.Name} has configuration {Generation} now"));
        }

        // A compute of release 33c64ee names no generation. It sees the new one in the next acknowledgement, and greets again.
        WakeWriters();
    }

    private RootSeat SeatLocked() => new(_file.DiskId, _configuration, VoteLocked is not null, _file.MemberSince, WhyOut);

    private void TellBranches()
    {
        _seat = SeatLocked();
        SeatChanged?.Invoke();
    }

    /// <inheritdoc cref="IsJoined"/>
    private bool? TryJoinBranch(BranchSeat seat)
    {
        ulong generation;
        using (_changes.EnterScope())
        {
            lock (_gate)
            {
                if (Joined || !IsNamed)
                {
                    return Joined;
                }

                generation = Generation;
                if (_joinGeneration != generation)
                {
                    Persist(_file with { JoinTarget = 0, PinsLearned = false });
                    (_joinGeneration, _hasTarget) = (generation, false);
                }

                if (!_hasTarget || _core.Chain.Scl < _file.JoinTarget || !_file.PinsLearned)
                {
                    return _hasTarget ? false : null;
                }
            }
        }

        // Outside this ledger's locks: the root's come first.
        seat.Join(generation);
        _context.Logger.Joined(_context.Group, new Lsn(Scl));
        return HasJoined;
    }

    /// <param name="generation">The caller's; 0: a program of release 33c64ee, which goes by <see cref="ReleasedMembers"/>.</param>
    /// <exception cref="GenerationRefusedException">It is not this copy's.</exception>
    private void RequireGeneration(ulong generation)
    {
        if (generation != 0 && generation != Generation)
        {
            throw new GenerationRefusedException($"{_context.Name} has configuration {Generation}, the caller has {generation}");
        }
    }
}
