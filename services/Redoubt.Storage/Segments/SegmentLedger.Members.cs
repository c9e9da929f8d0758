using Redoubt.Protocol;
using Redoubt.Protocol.Configurations;
using Redoubt.Protocol.V1;
using Redoubt.Storage.Chain;

namespace Redoubt.Storage.Segments;

/// <content>The volume's configuration, and whether this disk votes under it (docs/decisions/0115).</content>
internal sealed partial class SegmentLedger
{
    private volatile VolumeConfiguration? _configuration;  // the file's, with the addresses that were heard since the start

    /// <summary>The newest configuration that is stored here; null: none.</summary>
    public VolumeConfiguration? Configuration => _configuration;

    /// <summary>Of <see cref="Configuration"/>; 0: there is none.</summary>
    public ulong Generation => _configuration?.Generation ?? 0;

    /// <summary>A newer configuration was stored.</summary>
    public WakeUp Reconfigured { get; }

    /// <summary>Counts votes under <see cref="Configuration"/>.</summary>
    public Quorum Quorum => QuorumOf(_configuration);

    /// <summary>By which configurations name this disk.</summary>
    public string DiskId => Volatile.Read(ref _file).DiskId;

    /// <summary>This disk's vote; null while it is a learner.</summary>
    public Vote? Vote => Locked(() => VoteLocked);

    /// <summary>True while this disk is in the next set and has not learned what it must catch up with.</summary>
    public bool AwaitsJoinTarget => Locked(() => !_file.Joined && _file.JoinTarget == 0 && IsNamed);

    private Vote? VoteLocked => _file.Joined && _configuration is not null ? new Vote { Disk = _file.DiskId, Generation = Generation } : null;

    private bool IsNamed => Quorum.SeatOf(_file.DiskId).Counts;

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
            foreach (var writer in _writers.Where(w => _greeted.Contains(w) || !_file.Joined))
            {
                writer.Fail(new GenerationRefusedException($"{_context.Name} has configuration {Generation} now"));
            }

            // A compute of release 33c64ee names no generation. It sees the new one in the next acknowledgement, and greets again.
            WakeWriters();
        }

        Reconfigured.Set();
        PeersWanted.Set();
        PinsWanted.Set();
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

            // Writers hear addresses only when they greet, and would go on calling a member where it was before it moved.
            if (_configuration.Members.Except(mine.Members).Any(m => m.Address != Membership.AddressOf(_context.Options.Segments[(int)m.Copy])))
            {
                _writers.FindAll(_greeted.Contains).ForEach(w => w.Fail(new GenerationRefusedException($"{_context.Name} has learned a member's new address")));
            }
        }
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
