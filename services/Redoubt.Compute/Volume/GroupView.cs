using Redoubt.Protocol.Recovery;
using Redoubt.Protocol.V1;

namespace Redoubt.Compute.Volume;

/// <summary>What the segments of one group say, made comparable: which truncations are in force, and how far each copy's valid log goes.</summary>
/// <remarks>
/// Truncations in force are those of the segment that took part in the newest one. A truncation that only an unfinished recovery knew is either in
/// that list (then everything since built on it) or void. A segment that missed a truncation may hold entries that never happened: its log
/// counts only up to where the truncation cut.
/// </remarks>
public sealed class GroupView
{
    private GroupView(int group, IReadOnlyList<Member> members, IReadOnlyList<Truncation> history)
    {
        Group = group;
        Members = members;
        History = history;
    }

    public int Group { get; }

    public IReadOnlyList<Member> Members { get; }

    /// <summary>Truncations in force, oldest first.</summary>
    public IReadOnlyList<Truncation> History { get; }

    /// <summary>Highest end of a valid whole record among the members; 0 when the group is empty.</summary>
    public ulong HighestEnd => Members.Count == 0 ? 0 : Members.Max(m => m.ValidEnd);

    /// <summary>Highest position up to which the volume is known to be durable in all groups.</summary>
    public ulong KnownVdl => Members.Count == 0 ? 0 : Members.Max(m => m.KnownVdl);

    /// <summary>Highest end of a record of this group that a member knows to be durable.</summary>
    public ulong KnownEnd => Members.Count == 0 ? 0 : Members.Max(m => Math.Max(m.State.GroupVdl, Math.Max(m.State.Applied, m.State.LogStart)));

    /// <summary>True when log that was acknowledged is on none of the members: a copy that has it must be waited for. Imports do not count; one that never
    /// finished may have been voided.</summary>
    public bool LacksDurableLog => KnownEnd >= VdlRecovery.FirstRecord && HighestEnd < KnownEnd;

    /// <summary>The member whose valid log goes furthest; one with an unbroken view of it first.</summary>
    public Member MostComplete => Members.OrderByDescending(m => m.ValidEnd).ThenBy(m => m.State.Scl).First();

    /// <summary>Builds the view from the states of those who answered.</summary>
    public static GroupView Of(int group, IEnumerable<(ISegment Segment, SegmentState State)> answers)
    {
        var all = answers.ToArray();
        IReadOnlyList<Truncation> history = all
            .Select(a => a.State.Truncations)
            .OrderByDescending(t => t.Count == 0 ? 0 : t.Max(x => x.Epoch))
            .ThenBy(t => t.Count) // they differ only by redundant truncations, which some copies have dropped
            .Select(t => t.OrderBy(x => x.Epoch).ToArray())
            .FirstOrDefault() ?? [];
        return new GroupView(group, [.. all.Select(a => new Member(a.Segment, a.State, ValidEnd(a.Segment.Name, a.State, history), DurableTo(a.State, history)))], history);
    }

    /// <summary>Where a state's last whole record ends that is valid under a list of truncations in force. Its SCL may be further, inside a record of
    /// which not all parts came: nobody was ever told that such a record is durable.</summary>
    /// <exception cref="VolumeMismatchException">The segment's program does not know of records in parts.</exception>
    private static ulong ValidEnd(string name, SegmentState state, IReadOnlyList<Truncation> history)
    {
        if (state.Scl != 0 && state.RecordEnd == 0)
        {
            throw new VolumeMismatchException(
                $"{name} does not report where its last complete record ends: it runs an older release; run the same version everywhere.");
        }

        return Cut(state.RecordEnd, state, history);
    }

    /// <summary>What is left of a copy's WAL up to a position, after the truncations that the copy has missed.</summary>
    internal static ulong Cut(ulong end, SegmentState state, IReadOnlyList<Truncation> history)
    {
        ulong known = state.Truncations.Count == 0 ? 0 : state.Truncations.Max(t => t.Epoch);
        foreach (var truncation in history)
        {
            if (truncation.Epoch > known && end > truncation.Above)
            {
                end = truncation.GroupEnd;
            }
        }

        return end;
    }

    /// <summary>What a state shows of the VDL. Nothing above the VDL is ever applied, nor is log removed that is not, and both survive restarts: so a busy
    /// group's copies know nearly where the log of all groups ends. Only an unfinished import can have been voided afterwards.</summary>
    private static ulong DurableTo(SegmentState state, IReadOnlyList<Truncation> history)
    {
        ulong known = Math.Max(state.Vdl, Math.Max(state.Applied, state.LogStart));
        ulong newest = state.Truncations.Count == 0 ? 0 : state.Truncations.Max(t => t.Epoch);
        return history.Where(t => t.Epoch > newest).Aggregate(known, (least, t) => Math.Min(least, t.Above));
    }

    /// <summary>One answer.</summary>
    /// <param name="Segment">Who.</param>
    /// <param name="State">What it said.</param>
    /// <param name="ValidEnd">End of its last whole record, cut where truncations in force cut it.</param>
    /// <param name="KnownVdl">A position up to which the volume is durable.</param>
    public sealed record Member(ISegment Segment, SegmentState State, ulong ValidEnd, ulong KnownVdl);
}
