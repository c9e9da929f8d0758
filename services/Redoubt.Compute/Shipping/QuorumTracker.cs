using System.Numerics;
using Redoubt.Protocol;
using Redoubt.Protocol.Configurations;
using Redoubt.Protocol.V1;

namespace Redoubt.Compute.Shipping;

/// <summary>
/// Turns the copies' SCLs into the VDL: the highest record end such that every record up to it is on a write quorum of every group it belongs to.
/// Turns their confirmations of the epoch into the start of the lease. Counts under one configuration at a time. Pure; not thread-safe.
/// </summary>
public sealed class QuorumTracker
{
    private readonly VolumeShape _shape;
    private readonly ulong[][] _positions;
    private readonly ulong[][] _confirmed;
    private readonly ulong[][] _returned;
    private readonly Seat[][] _seats;
    private readonly ulong[] _durable;
    private readonly ulong[] _groupVdl;
    private readonly ulong _all;

    // Records not yet durable, oldest first: a ring that grows.
    private (ulong End, ulong Mask)[] _pending = new (ulong, ulong)[1024];
    private int _first;
    private Quorum[] _quorums;

    /// <param name="shape">Copies, quorums, groups.</param>
    /// <param name="configuration">Under which the volume was opened.</param>
    /// <param name="vdl">Everything up to here is durable.</param>
    /// <param name="groupEnds">Per group: end of its last entry at or below that.</param>
    public QuorumTracker(VolumeShape shape, VolumeConfiguration? configuration, ulong vdl, IReadOnlyList<ulong> groupEnds)
    {
        _shape = shape;
        _all = new GroupRouter(shape.Groups).All;
        Vdl = vdl;
        Last = vdl;
        _groupVdl = [.. groupEnds];
        _durable = [.. groupEnds];
        _positions = [.. groupEnds.Select(_ => new ulong[shape.Copies])];
        _confirmed = [.. groupEnds.Select(_ => new ulong[shape.Copies])];
        _returned = [.. groupEnds.Select(_ => new ulong[shape.Copies])];
        _seats = [.. groupEnds.Select(_ => new Seat[shape.Copies])];
        Configuration = configuration;
        _quorums = [.. groupEnds.Select((_, g) => new Quorum(configuration, shape, g))];
    }

    /// <summary>The newest that was heard.</summary>
    public VolumeConfiguration? Configuration { get; private set; }

    /// <summary>The volume durable LSN. Never goes back.</summary>
    public ulong Vdl { get; private set; }

    /// <summary>End of the last record added.</summary>
    public ulong Last { get; private set; }

    /// <summary>Records added that are not durable yet.</summary>
    public int PendingRecords { get; private set; }

    /// <summary>End of the group's last entry at or below the VDL.</summary>
    public ulong GroupVdl(int group) => _groupVdl[group];

    /// <summary>What a write quorum of the group has.</summary>
    public ulong GroupDurable(int group) => _durable[group];

    /// <summary>What a copy said last.</summary>
    public ulong Position(int group, int copy) => _positions[group][copy];

    /// <summary>A record goes to the groups of <paramref name="mask"/>; its copies may acknowledge it from now on.</summary>
    /// <exception cref="InvalidOperationException">It does not come after the one before, or goes nowhere.</exception>
    public void Add(ulong end, ulong mask)
    {
        if (end <= Last || mask == 0 || (mask & ~_all) != 0)
        {
            throw new InvalidOperationException($"record end {end:X} with group mask {mask:X} cannot follow {Last:X}");
        }

        Last = end;
        if (PendingRecords == _pending.Length)
        {
            var larger = new (ulong, ulong)[_pending.Length * 2];
            for (int i = 0; i < PendingRecords; i++)
            {
                larger[i] = _pending[(_first + i) & (_pending.Length - 1)];
            }

            _pending = larger;
            _first = 0;
        }

        _pending[(_first + PendingRecords++) & (_pending.Length - 1)] = (end, mask);
    }

    /// <summary>Takes a newer configuration, and forgets what copies said under the older one. What is durable stays so.</summary>
    /// <returns>True when it was newer: every copy has to be greeted again.</returns>
    public bool Learn(VolumeConfiguration? configuration)
    {
        if (!configuration.IsNewerThan(Configuration))
        {
            return false;
        }

        Configuration = configuration;
        _quorums = [.. _quorums.Select((_, g) => new Quorum(configuration, _shape, g))];
        Array.ForEach(_positions, Array.Clear);
        return true;
    }

    /// <summary>Where the answer to a greeting counts: nowhere if the copy lacks log that it acknowledged, or is another copy's disk.</summary>
    public Seat SeatOf(int group, int copy, SegmentState state) => state.Joined ? SeatOf(group, copy, state.Vote) : default;

    /// <summary>Where a vote counts: nowhere if it is of another configuration or another copy's disk.</summary>
    internal Seat SeatOf(int group, int copy, Vote? vote) => _quorums[group].SeatOf(vote) is var seat && seat.Copy == copy ? seat : default;

    /// <summary>False when the seat counts nowhere, or is of an older configuration.</summary>
    public bool IsCurrent(Seat seat) => seat.Counts && seat.Generation == Configuration?.Generation;

    /// <summary>True when the copies of a group that are marked with 1 are a write quorum.</summary>
    public bool IsWriteQuorum(int group, ReadOnlySpan<ulong> marks) => _quorums[group].Reached(QuorumKind.Write, _seats[group], marks) > 0;

    /// <summary>When a blocking set of every group last confirmed the epoch; 0: not yet under this configuration.</summary>
    /// <param name="weakest">The group that did so longest ago.</param>
    public ulong Confirmed(out int weakest)
    {
        ulong oldest = ulong.MaxValue;
        weakest = 0;
        for (int g = 0; g < _quorums.Length; g++)
        {
            ulong at = _quorums[g].Reached(QuorumKind.Blocking, _seats[g], _confirmed[g]);
            (oldest, weakest) = at < oldest ? (at, g) : (oldest, weakest);
        }

        return oldest;
    }

    /// <summary>The disk that has acknowledged last for its copy still obeyed the epoch at that time; any other seat changes nothing.</summary>
    public void Confirm(int group, Seat seat, ulong confirmedAt)
    {
        if (IsCurrent(seat) && _seats[group][seat.Copy] == seat)
        {
            _confirmed[group][seat.Copy] = Math.Max(_confirmed[group][seat.Copy], confirmedAt);
        }
    }

    /// <summary>When a copy last confirmed the epoch; 0: never.</summary>
    public ulong Confirmed(int group, int copy) => _confirmed[group][copy];

    /// <summary>The clock of the last batch that a copy has acknowledged. Unlike a confirmation, it says what the copy has heard.</summary>
    public ulong Returned(int group, int copy) => _returned[group][copy];

    /// <summary>A copy's SCL is <paramref name="scl"/>; may be lower than before (a copy whose log is damaged). True when the VDL moved.</summary>
    /// <param name="group">Its group.</param>
    /// <param name="seat">From its greeting. One that is not current changes nothing.</param>
    /// <param name="scl">Its gap-free log.</param>
    /// <param name="confirmedAt">The writer's clock at a time when the copy still obeyed the epoch.</param>
    public bool Acknowledge(int group, Seat seat, ulong scl, ulong confirmedAt = 0)
    {
        if (!IsCurrent(seat))
        {
            return false;
        }

        int copy = seat.Copy;
        _confirmed[group][copy] = _seats[group][copy] == seat ? Math.Max(_confirmed[group][copy], confirmedAt) : confirmedAt;
        _returned[group][copy] = _seats[group][copy] == seat ? Math.Max(_returned[group][copy], confirmedAt) : confirmedAt;
        _seats[group][copy] = seat;
        _positions[group][copy] = scl;
        ulong durable = _quorums[group].Reached(QuorumKind.Write, _seats[group], _positions[group]);
        if (durable <= _durable[group])
        {
            return false;
        }

        _durable[group] = durable;
        ulong before = Vdl;
        while (PendingRecords > 0)
        {
            var (end, mask) = _pending[_first];
            if (!IsDurable(end, mask))
            {
                break;
            }

            for (ulong rest = mask; rest != 0; rest &= rest - 1)
            {
                _groupVdl[BitOperations.TrailingZeroCount(rest)] = end;
            }

            Vdl = end;
            _first = (_first + 1) & (_pending.Length - 1);
            PendingRecords--;
        }

        return Vdl != before;
    }

    private bool IsDurable(ulong end, ulong mask)
    {
        for (ulong rest = mask; rest != 0; rest &= rest - 1)
        {
            if (_durable[BitOperations.TrailingZeroCount(rest)] < end)
            {
                return false;
            }
        }

        return true;
    }
}
