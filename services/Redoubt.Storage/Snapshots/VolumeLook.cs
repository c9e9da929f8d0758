using Redoubt.Protocol;
using Redoubt.Protocol.Configurations;
using Redoubt.Protocol.V1;

namespace Redoubt.Storage.Snapshots;

/// <summary>How far the volume's log is, as copies said within one round. Only those count that have joined and know the truncation of the newest epoch:
/// others may hold entries that never happened.</summary>
internal sealed class VolumeLook
{
    private readonly VolumeShape _shape;
    private readonly Quorum[] _quorums;
    private readonly (int Copy, int Group, SegmentState State)[] _counted;

    /// <param name="shape">Of the volume.</param>
    /// <param name="states">What was said, with copy and group.</param>
    public VolumeLook(VolumeShape shape, IEnumerable<(int Copy, int Group, SegmentState State)> states)
    {
        var all = states.ToArray();
        _shape = shape;
        var configuration = ConfigurationRules.Newest(all.Select(s => s.State));
        _quorums = [.. Enumerable.Range(0, shape.Groups).Select(g => new Quorum(configuration, shape, g))];
        Epoch = all.Length == 0 ? 0 : all.Max(s => s.State.Epoch);
        _counted = [.. all.Where(s => s.State.Joined && _quorums[s.Group].SeatOf(s.State.Vote).Counts && s.State.Epoch == Epoch && IsSettled(s.State))];
        IsUnsettled = Epoch != 0 && !all.Any(s => IsSettled(s.State));
        int lacking = Array.FindIndex([.. Enumerable.Range(0, shape.Groups)], g => !_quorums[g].IsMet(QuorumKind.Recovery, Votes(g, 0)));
        Problem = lacking < 0 ? null : $"group {lacking}: {_quorums[lacking].Count(Votes(lacking, 0))} of {shape.Copies} know epoch {Epoch} and count";
    }

    /// <summary>The newest epoch.</summary>
    public ulong Epoch { get; }

    /// <summary>It was granted, and no copy knows its truncation: only a recovery can say where the log ends.</summary>
    public bool IsUnsettled { get; }

    /// <summary>Why these are too few; null: they are not.</summary>
    public string? Problem { get; }

    /// <summary>A read and a write quorum of every group count.</summary>
    public bool IsQuorum => Problem is null;

    /// <summary>Everything that was acknowledged before ends at or below: it is on a write quorum, so that of these, too, so many have it as are not among
    /// those that are missing.</summary>
    public ulong AcknowledgedAtMost => Enumerable.Range(0, _shape.Groups).Max(g => Bound(g).State.RecordEnd);

    /// <summary>The copy whose last record bounds what was acknowledged in a group: all of that is in its log.</summary>
    public (int Copy, SegmentState State) Bound(int group)
    {
        var copies = _counted.Where(c => c.Group == group && _quorums[group].SeatOf(c.State.Vote).InMembers).OrderByDescending(c => c.State.RecordEnd).ToArray();
        var (copy, _, state) = copies[_shape.WriteQuorum - (_shape.Copies - copies.Length) - 1];
        return (copy, state);
    }

    /// <summary>A record end up to which every group is known to be durable: nothing above the VDL is applied or removed.</summary>
    public ulong KnownVdl => _counted.Max(c => Math.Max(c.State.Vdl, Math.Max(c.State.Applied, c.State.LogStart)));

    /// <summary>True when a write quorum of every group has its log up to the group's end.</summary>
    public bool IsOnWriteQuorum(IReadOnlyList<ulong> groupEnds) =>
        Enumerable.Range(0, _shape.Groups).All(g => _quorums[g].IsMet(QuorumKind.Write, Votes(g, groupEnds[g])));

    /// <summary>The highest LSN known to be durable in every group: a VDL that was heard; with one group, what a write quorum has is durable too, and stays so
    /// through every recovery.</summary>
    public ulong DurableAt()
    {
        ulong heard = _counted.Max(c => c.State.Vdl);
        if (_shape.Groups > 1)
        {
            return heard;
        }

        var ends = _counted.Select(c => c.State.RecordEnd).Where(end => IsOnWriteQuorum([end]));
        return Math.Max(heard, ends.DefaultIfEmpty().Max());
    }

    /// <summary>A branch ends where it begins until its first writer comes.</summary>
    private bool IsSettled(SegmentState state) => state.Truncations.Any(t => t.Epoch == Epoch) || (Epoch == 0 && state.LogStart != 0);

    private IEnumerable<Vote> Votes(int group, ulong completeTo) => _counted.Where(c => c.Group == group && c.State.Scl >= completeTo).Select(c => c.State.Vote);
}
