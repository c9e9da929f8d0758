using Redoubt.Protocol.Configurations;
using Redoubt.Protocol.V1;
using Redoubt.Storage.Chain;
using Redoubt.Storage.Rollbacks;
using Redoubt.Wal;

namespace Redoubt.Storage.Segments.Ledger;

/// <summary>
/// Keeps the volume's configuration, and decides whether this disk votes under it (docs/decisions/0115). A disk is "named" when the
/// configuration lists it, and has "joined" when it has caught up. It "votes" once it is also checked for a rollback, and "counts" in
/// quorums unless it lacks WAL or is quarantined. A branch, which has a <c>Seat</c> in its context, stores no configuration and follows its
/// root (docs/decisions/0143).
/// </summary>
internal sealed class LedgerMembership(SegmentContext context, LedgerState shared)
{
    /// <summary>The segment file's configuration, plus the addresses that were heard since the start.</summary>
    private volatile VolumeConfiguration? _configuration = context.Seat is null ? shared.File.Configuration?.ToMessage() : null;
    private volatile RootSeat? _seat;
    private volatile bool _isUnchecked;

    /// <summary>In a branch: the root's membership, and this disk's right to vote in the branch. It is null in a root.</summary>
    private volatile BranchVoice? _voice;

    /// <summary>
    /// Raised in a root when <see cref="Seat"/> changes. It is raised under the lock, before a caller can see the change, so a handler may
    /// take no lock but a branch's gate.
    /// </summary>
    public event Action? SeatChanged;

    /// <summary>True when this copy counts in quorums: it has joined, and has all log that it ever acknowledged.</summary>
    public bool Counts => shared.Locked(() => CountsLocked);

    /// <summary>True while this copy has taken itself out of service, because its disk cannot be trusted.</summary>
    public bool IsQuarantined => shared.Locked(() => OutOfService is not null);

    /// <summary>In a root: the membership that its branches follow. Takes no lock.</summary>
    public RootSeat Seat => _seat ?? throw new InvalidOperationException("the ledger is still being opened");

    /// <summary>In a root: this disk's standing in each branch, by volume id; null: none. Takes no lock.</summary>
    public IReadOnlyDictionary<string, BranchStanding>? Standings => shared.File.Standings;

    /// <summary>The newest configuration that is stored here; null: none.</summary>
    public VolumeConfiguration? Configuration => _configuration;

    public ulong Generation => _configuration?.Generation ?? 0;

    public Quorum Quorum => QuorumOf(_configuration);

    /// <summary>The id by which configurations name this disk.</summary>
    public string DiskId => _voice?.Root.Disk ?? shared.File.DiskId;

    /// <summary>This disk's vote; null while it is a learner.</summary>
    public Vote? Vote => shared.Locked(() => VoteLocked);

    /// <summary>
    /// True while this disk is in the next set of a joint configuration, and does not know yet how much WAL it must fetch.
    /// </summary>
    public bool AwaitsJoinTarget => shared.Locked(() => IsJoiningLocked && !HasJoinTarget);

    /// <summary>True while this disk is fetching the WAL up to its join target.</summary>
    public bool IsJoining => shared.Locked(() => IsJoiningLocked && HasJoinTarget);

    /// <summary>True while the disk withholds its vote because it may be older than others have seen it.</summary>
    public bool IsUnchecked { get => _isUnchecked; set => _isUnchecked = value; }

    /// <summary>True when the disk has missed a restore of its volume. It then takes and serves nothing.</summary>
    public bool IsAbandoned => shared.Memory.Rollback == RollbackKind.Abandoned;

    /// <summary>True when this copy has joined the volume. If it then knows nothing of a pin, it has never taken that pin.</summary>
    public bool HasJoined => shared.Locked(() => Votes);

    internal string JoiningMessage => _voice?.Obstacle switch
    {
        _ when _configuration is null => "new disk: waits for a configuration from the operator or the supervisor",
        { } obstacle => obstacle,
        _ when !IsNamed && shared.IsFormerMember => $"learner: {RollbackMessages.Waiting}",
        _ when !IsNamed => "learner: copies the volume until the operator or the supervisor makes it a member; "
            + $"complete to {new Lsn(shared.Core.Chain.Scl)}",
        _ when !HasJoinTarget => $"joining: asks the members that have configuration {Generation}",
        _ => $"joining: complete to {new Lsn(shared.Core.Chain.Scl)} of {new Lsn(shared.File.JoinTarget)}",
    };

    internal string LackingMessage =>
        $"WAL up to {new Lsn(shared.Core.Promised)} that may have been acknowledged is corrupt from {new Lsn(shared.Core.Chain.Scl)} on: "
        + (shared.HasPeers
            ? "it is fetched from the other copies"
            : "there is no other copy to fetch it from; restore the volume from a snapshot");

    internal bool CountsLocked => Votes && !shared.Core.LacksLog && OutOfService is null;

    internal string? OutOfService => (_voice?.Root.Quarantine ?? WhyOut) is { Length: > 0 } why ? why : null;

    /// <summary>In a root: the generation that this disk needs before it can rejoin branches whose folders it has lost.</summary>
    internal ulong WantedGeneration { get; private set; } = BranchStanding.WantedGeneration(shared.File.Standings);

    /// <summary>In a branch: the generation to which the file's join target and learned pins belong.</summary>
    internal ulong JoinGeneration { get; private set; }

    /// <summary>In a branch: whether the join target is set. A target of 0 is valid there, so it cannot mean "none".</summary>
    internal bool HasTarget { get; set; }

    internal bool IsJoiningLocked => !Joined && IsNamed;

    internal bool Votes => Joined && !_isUnchecked;

    internal bool Joined => context.Seat is null ? shared.File.Joined : _voice is { Votes: true };

    internal Vote? VoteLocked => Votes && _configuration is not null ? new Vote { Disk = DiskId, Generation = Generation } : null;

    /// <summary>
    /// True if the configuration lists this disk, as a member or in its next set. In a branch, nothing keeps it from joining.
    /// </summary>
    internal bool IsNamed => context.Seat is null ? Quorum.SeatOf(shared.File.DiskId).Counts : _voice is { Obstacle: null };

    private string WhyNoVote => OutOfService switch
    {
        { } why => why,
        _ when !Joined => JoiningMessage,
        _ => _isUnchecked ? RollbackMessages.Unchecked : LackingMessage,
    };

    private string WhyOut => IsAbandoned ? RollbackMessages.Abandoned : shared.File.Quarantine;

    private bool HasJoinTarget => context.Seat is null ? shared.File.JoinTarget != 0 : JoinGeneration == Generation && HasTarget;

    /// <summary>Returns the exception that says why this copy counts in no quorum.</summary>
    public SegmentNotReadyException DoesNotCount() => shared.Locked(() => new SegmentNotReadyException(
        NotReadyReason.Joining, $"{context.Name} does not count in quorums: {WhyNoVote}"));

    /// <summary>
    /// Puts this copy into quarantine, where it counts in no quorum, takes no log and serves nothing, also after a restart. When it leaves
    /// quarantine because a write quorum needs it, it catches up like a copy that was away.
    /// </summary>
    /// <param name="why">The reason for the status; null ends the quarantine.</param>
    public void Quarantine(string? why)
    {
        using var change = shared.Changes.EnterScope();
        lock (shared.Gate)
        {
            if (shared.File.Quarantine == (why ?? ""))
            {
                return;
            }

            shared.Persist(shared.File with { Quarantine = why ?? "" });
            NotifyBranches();
            context.Metrics.Quarantined(why is not null);
            context.Logger.Quarantined(context.Group, why ?? "this copy leaves quarantine: without it there is no write quorum");
            if (why is not null)
            {
                shared.Writers.ForEach(w => w.Fail(new SegmentNotReadyException(NotReadyReason.Joining, why)));
            }
        }
    }

    /// <summary>
    /// Stores a newer configuration. Nothing is acknowledged under an older one afterwards. A disk that is among its members votes at once,
    /// because the issuer has seen it join. A disk that is only in the next set must join first, again for each generation.
    /// </summary>
    /// <param name="configuration">A configuration from the issuer, a peer or a writer. Null or an older one changes nothing.</param>
    /// <exception cref="ArgumentException">It does not fit the volume.</exception>
    public void Configure(VolumeConfiguration? configuration)
    {
        if (configuration is null || configuration.Generation < Generation || configuration.Equals(_configuration))
        {
            return;
        }

        if (context.Seat is { } branch)
        {
            // A branch's compute is not trusted with the root's membership.
            branch.HearOf(configuration.Generation);
            return;
        }

        configuration.Validate(context.Options.Shape);
        using var change = shared.Changes.EnterScope();
        lock (shared.Gate)
        {
            if (!configuration.IsNewerThan(_configuration))
            {
                TakeAddresses(configuration);
                return;
            }

            var seat = QuorumOf(configuration).SeatOf(shared.File.DiskId);
            bool isRestore = configuration.Restored > Generation;
            shared.Persist(shared.File.Fix((int)context.Options.PgVersion, context.Options.Shape) with
            {
                Configuration = StoredConfiguration.Of(configuration),
                Joined = seat.InMembers,
                JoinTarget = 0,
                PinsLearned = false,
                Members = [],
                Memory = shared.Memory.Under(
                    seat, Quorum.SeatOf(shared.File.DiskId).InMembers, shared.IsFormerMember, isRestore, context.Time),
            });
            if (isRestore && seat.InMembers)
            {
                shared.Witness.NoteRestore();
            }

            _configuration = configuration;
            string role = seat switch { { InMembers: true } => "a member", { InNext: true } => "joining", _ => "a learner" };
            context.Logger.Configured(context.Group, Generation, shared.File.DiskId, role);
            EndOlderVotes();
            NotifyBranches();
        }

        shared.Reconfigured.Set();
        shared.PartitionsWanted.Set();
        shared.PeersWanted.Set();
        shared.PinsWanted.Set();
    }

    /// <summary>In a root: changes <see cref="Standings"/> durably. Commits go on meanwhile.</summary>
    /// <param name="change">
    /// Edits a copy of the standings, and returns false if it changed nothing. The membership cannot change meanwhile.
    /// </param>
    public void ChangeStandings(Func<Dictionary<string, BranchStanding>, bool> change)
    {
        using var changing = shared.Changes.EnterScope();
        var standings = new Dictionary<string, BranchStanding>(shared.File.Standings ?? []);
        if (change(standings))
        {
            shared.Persist(shared.File with { Standings = standings.Count > 0 ? standings : null });
            ulong wanted = BranchStanding.WantedGeneration(standings);
            shared.Locked(() => WantedGeneration = wanted);
        }
    }

    /// <summary>In a branch: adopts the root's current membership, and this disk's standing in the branch.</summary>
    public void FollowRoot()
    {
        lock (shared.Gate)
        {
            var vote = VoteLocked;
            _voice = context.Seat!.Voice();
            _configuration = _voice.Root.Configuration;
            shared.PartitionsWanted.Set();
            if (OutOfService is { } why)
            {
                shared.Writers.ForEach(w => w.Fail(new SegmentNotReadyException(NotReadyReason.Joining, why)));
            }
            else if (!Equals(vote, VoteLocked))
            {
                EndOlderVotes();
            }

            if (!Joined)
            {
                shared.Reconfigured.Set();
                shared.PeersWanted.Set();
                shared.PinsWanted.Set();
            }
        }
    }

    /// <summary>Computes an answer, and returns it with the vote under which all of it was computed.</summary>
    /// <returns>The vote is null when this disk is a learner, or its vote changed meanwhile.</returns>
    public (T Answer, Vote? Vote) Voting<T>(Func<T> answer)
    {
        var before = Vote;
        var made = answer();
        return (made, Equals(before, Vote) ? before : null);
    }

    /// <summary>A branch begins to join under a generation. The caller holds the gate.</summary>
    internal void BeginJoin(ulong generation) => (JoinGeneration, HasTarget) = (generation, false);

    internal void RequireInService()
    {
        if (OutOfService is { } why)
        {
            throw new SegmentNotReadyException(NotReadyReason.Joining, $"{context.Name}: {why}");
        }
    }

    /// <summary>Publishes the current membership as <see cref="Seat"/>, and tells the branches. The caller holds the gate.</summary>
    internal void NotifyBranches()
    {
        _seat = SeatLocked();
        SeatChanged?.Invoke();
    }

    /// <param name="generation">The caller's generation, or 0 if it has heard no configuration, which is accepted.</param>
    /// <exception cref="GenerationRefusedException">It is not this copy's.</exception>
    internal void RequireGeneration(ulong generation)
    {
        if (generation != 0 && generation != Generation)
        {
            throw new GenerationRefusedException($"{context.Name} has configuration {Generation}, the caller has {generation}");
        }
    }

    private Quorum QuorumOf(VolumeConfiguration? configuration) => new(configuration, context.Options.Shape, context.Group);

    /// <summary>Fills in the members' missing addresses from a configuration of the same generation.</summary>
    private void TakeAddresses(VolumeConfiguration heard)
    {
        if (_configuration is { } mine && heard.Generation == mine.Generation)
        {
            _configuration = mine.WithAddresses(m => m.Address.Length > 0
                ? m.Address
                : heard.Members.Concat(heard.Next).FirstOrDefault(h => h.Disks.Equals(m.Disks))?.Address ?? "");
            NotifyBranches();
        }
    }

    /// <summary>Ends the streams of writers that rely on this copy's previous vote.</summary>
    private void EndOlderVotes()
    {
        foreach (var writer in shared.Writers.Where(w => shared.Greeted.Contains(w) || !Joined))
        {
            writer.Fail(new GenerationRefusedException($"{context.Name} has configuration {Generation} now"));
        }

        // A writer that has greeted no vote sees the new generation in the next acknowledgement.
        shared.WakeWriters();
    }

    private RootSeat SeatLocked() => new(shared.File.DiskId, _configuration, VoteLocked is not null, shared.File.MemberSince, WhyOut);
}
