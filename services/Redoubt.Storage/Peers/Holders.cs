using Redoubt.Control.Status;
using Redoubt.Protocol;
using Redoubt.Protocol.Configurations;
using Redoubt.Protocol.V1;

namespace Redoubt.Storage.Peers;

/// <summary>
/// Decides what one copy may discard or rely on, from the reports of the other copies (docs/decisions/0175). With three page copies, each
/// shard is stored by three holders, while all copies store the WAL. The rules ensure that a holder which loses both other holders still
/// finds the WAL after its pages, on whichever copy has the acknowledged end. It does no I/O.
/// </summary>
/// <param name="configuration">The newest configuration that the copy has stored.</param>
/// <param name="report">Returns another copy's last state, or null if it does not answer.</param>
internal sealed class Holders(VolumeConfiguration? configuration, int own, Func<int, SegmentState?> report)
{
    public Holders(VolumeConfiguration? configuration, int own, List<(Peer Peer, SegmentState State)> answers)
        : this(configuration, own, copy => answers.Find(a => a.Peer.Index == copy).State)
    {
    }

    public bool AllAnswer => Others.All(copy => report(copy) is not null);

    /// <summary>True when some copy has verified the archive.</summary>
    public bool HaveArchive => Answers.Any(s => s.Archived > 0);

    private IEnumerable<int> Others => Enumerable.Range(0, configuration?.Members.Count ?? 0).Where(copy => copy != own);

    private IEnumerable<SegmentState> Answers => Others.Select(report).OfType<SegmentState>();

    /// <summary>True when another copy holds at least as many pins as this one, and lacks no more than this one does.</summary>
    public static bool HoldsPinsOf(SegmentState other, SegmentState mine) =>
        other.PinsHeld >= mine.PinsHeld && other.Pins - other.PinsHeld <= mine.Pins - mine.PinsHeld;

    /// <summary>
    /// Returns the LSN up to which all holders have flushed their pages, and that up to which two have, for the shards that this copy
    /// lacks. Both are <see cref="ulong.MaxValue"/> if it lacks none.
    /// </summary>
    /// <param name="held">The partitions of this copy's store.</param>
    public (ulong All, ulong Two) Flushed(Partitions held)
    {
        var (all, two) = (ulong.MaxValue, ulong.MaxValue);
        foreach (var shard in Partitions.Shards.Where(s => !(held & configuration.AssignedTo(own)).Covers(s)))
        {
            ulong[] flushed = [.. Of(shard).Select(s => s?.Flushed ?? 0).OrderDescending()];

            // A copy that is getting the shard needs the WAL after those pages itself.
            all = Math.Min(all, configuration.AssignedTo(own).Covers(shard) ? 0 : flushed[^1]);
            two = Math.Min(two, flushed.ElementAtOrDefault(1));
        }

        return (all, two);
    }

    /// <summary>Returns why this copy must keep a shard that is no longer assigned to it, or null if it may drop the shard.</summary>
    public string? WhyKeep(Partitions shard, SegmentState mine)
    {
        ulong logStart = NonHolders(shard).Append(mine).Max(s => s.LogStart);
        foreach (int copy in AssignedTo(shard))
        {
            string? why = Counted(copy, shard) switch
            {
                not { Joined: true } or { State: SegmentStates.Failed } => "is not complete",
                { Hydrating: true } when !mine.Hydrating => "is still being restored",
                var state when state.Flushed < Math.Max(logStart, state.LogStart) => "has not caught up",
                var state when !HoldsPinsOf(state, mine) => "lacks a snapshot",
                _ => null,
            };
            if (why is not null)
            {
                return $"keeps {shard} while storage-{copy} {why}";
            }
        }

        return null;
    }

    /// <summary>
    /// True when this copy may do without the WAL before an LSN. For each shard that is not its own, either another non-holder, which had
    /// the same duty, has removed that WAL already, or no holder needs it. A holder needs none if it has flushed it, or if it has no usable
    /// pages of the shard and will get another holder's.
    /// </summary>
    public bool AllowLogFrom(ulong lsn) => Partitions.Shards.All(shard => configuration.AssignedTo(own).Covers(shard)
        || NonHolders(shard).Any(s => s.LogStart >= lsn)
        || AssignedTo(shard).All(copy => report(copy) is { } s
            && (s.Flushed >= lsn || s.Applied == 0 || s.StoreDamaged || (s.Flushed > 0 && !s.Pages().Covers(shard)))));

    /// <summary>True when a copy has pages, and the copies that answer have all WAL after them.</summary>
    public bool IsCurrent(SegmentState state, SegmentState mine)
    {
        List<SegmentState> logs = [.. Answers.Append(mine).Where(s => s.Joined).OrderBy(s => s.LogStart)];

        // Starting at that copy's SCL, follow the overlapping logs as far as they reach. A log that begins later shows a gap.
        ulong end = logs.Aggregate(state.Scl, (reach, log) => log.LogStart <= reach ? Math.Max(reach, log.Scl) : reach);
        return state.Applied >= Math.Max(1, state.LogStart) && logs.TrueForAll(log => log.LogStart <= end);
    }

    /// <summary>
    /// Returns the shards of this copy's store that fewer than two other copies have. A store that replaces it must have them too.
    /// </summary>
    public Partitions Irreplaceable(SegmentState mine) => Partitions.Where(shard => mine.Applied > 0 && mine.Pages().Covers(shard)
        && Current(shard, mine).Count(s => s.State != SegmentStates.Failed) < PageLayouts.Holders - 1);

    /// <summary>True when all other holders of a shard answer, and no copy has it.</summary>
    public bool HaveLost(Partitions shard, SegmentState mine) =>
        !Current(shard, mine).Any() && AssignedTo(shard).All(copy => report(copy) is not null);

    /// <summary>True when each shard of this copy is complete on two others, so that it can leave or discard its store.</summary>
    public bool CanSpare() => Partitions.Shards.All(shard => !configuration.IsDivided() || !configuration.AssignedTo(own).Covers(shard)
        || Of(shard).Count(s => s is { Joined: true, Hydrating: false, State: SegmentStates.Complete }) >= PageLayouts.Holders - 1);

    /// <summary>True when two other copies have the pins that this one holds, in each of its shards.</summary>
    public bool CanSparePins(SegmentState mine) => mine.PinsHeld == 0 || configuration is null || Partitions.Shards.All(shard =>
        !mine.Pages().Covers(shard) || Answers.Count(s => s.Pages().Covers(shard) && HoldsPinsOf(s, mine)) >= PageLayouts.Holders - 1);

    /// <summary>The other copies that have a shard's pages, and can bring them up to date.</summary>
    private IEnumerable<SegmentState> Current(Partitions shard, SegmentState mine) =>
        Answers.Where(s => !s.StoreDamaged && s.Pages().Covers(shard) && IsCurrent(s, mine));

    /// <summary>The other copies to which a shard is assigned.</summary>
    private IEnumerable<int> AssignedTo(Partitions shard) => Others.Where(copy => configuration.AssignedTo(copy).Covers(shard));

    /// <summary>The reports of a shard's other holders, with null for each that does not count.</summary>
    private IEnumerable<SegmentState?> Of(Partitions shard) => AssignedTo(shard).Select(copy => Counted(copy, shard));

    private IEnumerable<SegmentState> NonHolders(Partitions shard) =>
        Others.Except(AssignedTo(shard)).Select(report).OfType<SegmentState>().Where(s => s.Joined);

    /// <summary>
    /// Returns a copy's report if it counts for a shard: it is of this generation, its store holds the shard, and its disk is the one that
    /// the configuration names.
    /// </summary>
    private SegmentState? Counted(int copy, Partitions shard) => report(copy) is { } state
        && state.Membership == configuration!.Generation && state.Pages().Covers(shard)
        && configuration.Members.Concat(configuration.Next).Any(m => m.Copy == copy && m.Disks[0] == state.Disk) ? state : null;
}
