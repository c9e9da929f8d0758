using Redoubt.Control.Status;
using Redoubt.Protocol;
using Redoubt.Protocol.Configurations;
using Redoubt.Protocol.V1;
using Redoubt.Storage.Peers;

namespace Redoubt.Storage.Segments;

/// <summary>Chooses the peer whose page store replaces this copy's. No I/O.</summary>
internal static class RebuildSource
{
    public static bool Offers(SegmentState state) => state is { Joined: true, Hydrating: false, Applied: > 0 }
        && state.State != SegmentStates.Failed;

    /// <summary>
    /// Prefers the store that has the most of the assigned shards, and then the fewest others. One that lacks some lets the copy vote
    /// again, and it copies the rest later.
    /// </summary>
    /// <param name="hasArchive">A shard that is lost can come from the archive.</param>
    /// <param name="failures">By copy: how often its store was of no use.</param>
    /// <param name="begunFrom">The copy of an interrupted rebuild.</param>
    /// <returns>Null: there is none now.</returns>
    public static (Peer Source, RebuildPlan Plan)? Choose(
        List<(Peer Peer, SegmentState State)> states, SegmentState mine, Holders holders, Partitions assigned, bool hasArchive,
        Func<int, int> failures, int begunFrom)
    {
        bool isDivided = mine.Configuration.IsDivided() || states.Exists(s => s.State.Pages() != Partitions.All);
        var needed = isDivided ? holders.Irreplaceable(mine) : Partitions.None;
        if (hasArchive && !mine.Joined && holders.AllAnswer && !holders.IsCurrent(mine, mine))
        {
            // A new disk that has begun to apply old WAL. Its pages are of no use, and must not keep it from voting.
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

        ulong logFrom = states.Where(s => s.State.Joined).Min(s => s.State.LogStart);
        return logFrom <= mine.Scl || holders.AllowLogFrom(logFrom)
            ? (source, new RebuildPlan(logFrom, needed, isDivided, holders))
            : null;
    }
}
