using Redoubt.Control.Status;
using Redoubt.Protocol;
using Redoubt.Protocol.Configurations;
using Redoubt.Protocol.V1;
using Redoubt.Storage.Peers;

namespace Redoubt.Storage.Segments;

/// <summary>Chooses the peer whose page store replaces this copy's. No I/O.</summary>
internal static class RebuildSource
{
    /// <summary>True if a copy's store can be copied: it has joined, has all its pages, and has not failed.</summary>
    public static bool Offers(SegmentState state) => state is { Joined: true, Hydrating: false, Applied: > 0 }

        && state.State != SegmentStates.Failed;

    /// <summary>
    /// Chooses the source and plans the rebuild. It prefers the store that has the most of the assigned shards, then the fewest failures,
    /// the most pins and the fewest other shards. A store that lacks an assigned shard still lets the copy vote again; the shard is copied
    /// later.
    /// </summary>
    /// <param name="hasArchive">True if a lost shard can be restored from the archive.</param>
    /// <param name="failures">Returns how often a copy's store was of no use.</param>
    /// <param name="begunFrom">The index of the source of an interrupted rebuild.</param>
    /// <returns>The source and the plan, or null if no peer is suitable now.</returns>
    public static (Peer Source, RebuildPlan Plan)? Choose(
        List<(Peer Peer, SegmentState State)> states, SegmentState mine, Holders holders, Partitions assigned, bool hasArchive,
        Func<int, int> failures, int begunFrom)
    {
        bool isDivided = mine.Configuration.IsDivided() || states.Exists(s => s.State.Pages() != Partitions.All);
        var needed = isDivided ? holders.Irreplaceable(mine) : Partitions.None;
        if (hasArchive && !mine.Joined && holders.AllAnswer && !holders.IsCurrent(mine, mine))
        {
            // This is a new disk that has begun to apply old WAL. Its pages of a lost shard are useless, and must not keep it from voting.
            needed -= Partitions.Where(shard => holders.HaveLost(shard, mine));
        }

        var source = states
            .Where(s => Offers(s.State) && s.State.Pages().Covers(needed)
                && (!isDivided || (holders.IsCurrent(s.State, mine) && !(s.State.StoreDamaged && failures(s.Peer.Index) > 0))))
            .OrderBy(s => (assigned - s.State.Pages()).ShardNumbers().Length).ThenBy(s => failures(s.Peer.Index))
            .ThenByDescending(s => s.State.PinsHeld).ThenBy(s => (s.State.Pages() - assigned).ShardNumbers().Length)
            .ThenByDescending(s => s.Peer.Index == begunFrom).ThenByDescending(s => s.State.Applied).Select(s => s.Peer).FirstOrDefault();
        if (source is null)
        {
            return null;
        }

        // If the peers' WAL begins after this copy's ends, its log will begin later. The holders of other shards must allow that.
        ulong logFrom = states.Where(s => s.State.Joined).Min(s => s.State.LogStart);
        return logFrom <= mine.Scl || holders.AllowLogFrom(logFrom)
            ? (source, new RebuildPlan(logFrom, needed, isDivided, holders))
            : null;
    }
}
