using Redoubt.Protocol.Configurations;
using Redoubt.Protocol.V1;
using Redoubt.Storage.Branches.Members;
using Redoubt.Storage.Chain;
using Redoubt.Wal;

namespace Redoubt.Storage.Segments;

/// <content>The volume's configuration, and whether this disk votes under it (docs/decisions/0115). A branch stores neither: it follows
/// its root (docs/decisions/0143).</content>
internal sealed partial class SegmentLedger
{
    private volatile VolumeConfiguration? _configuration;  // the file's, with the addresses that were heard since the start

    // Of a root.
    private volatile RootSeat _seat;
    private ulong _wantedGeneration;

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
    public bool AwaitsJoinTarget => Locked(() => !Joined && !HasJoinTarget && IsNamed);

    private bool Joined => _context.Seat is null ? _file.Joined : _voice is { Votes: true };

    private Vote? VoteLocked => Joined && _configuration is not null ? new Vote { Disk = DiskId, Generation = Generation } : null;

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
            Persist(_file.Fix((int)_context.Options.PgVersion, _context.Options.Shape) with
            {
                Configuration = StoredConfiguration.Of(configuration),
                Joined = seat.InMembers,
                JoinTarget = 0,
                PinsLearned = false,
                Members = [],
            });
            _configuration = configuration;
            _context.Logger.Configured(_context.Group, Generation, _file.DiskId, seat.InMembers ? "a member" : seat.InNext ? "joining" : "a learner");
            EndOlderVotes();
            TellBranches();
        }

        Reconfigured.Set();
        PeersWanted.Set();
        PinsWanted.Set();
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

    private RootSeat SeatLocked() => new(_file.DiskId, _configuration, VoteLocked is not null, _file.MemberSince, _file.Quarantine);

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
