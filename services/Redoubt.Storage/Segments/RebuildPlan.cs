using Redoubt.Protocol;
using Redoubt.Storage.Peers;

namespace Redoubt.Storage.Segments;

/// <summary>What a rebuild must keep.</summary>
/// <param name="PeersLogFrom">Where the oldest log of the peers begins.</param>
/// <param name="Needed">The copied store is refused without these partitions.</param>
/// <param name="IsDivided">Other copies may need this one's log for their pages.</param>
/// <param name="Holders">What they have flushed, they do not need; null: not known.</param>
internal readonly record struct RebuildPlan(
    ulong PeersLogFrom, Partitions Needed = default, bool IsDivided = false, Holders? Holders = null)
{
    /// <summary>Up to where the archive has the WAL, as far as the peers know; null: there is no archive.</summary>
    public ulong? Archived { get; init; }

    /// <summary>From where on the log is fetched.</summary>
    /// <param name="held">The partitions of the copied store.</param>
    /// <param name="slotsNeedLog">Its replication slots, or the history window, need older log.</param>
    /// <exception cref="Pages.StoreCorruptException">The source has given up a partition meanwhile.</exception>
    public ulong LogFrom(Partitions held, ulong at, bool slotsNeedLog)
    {
        if (!held.Covers(Needed))
        {
            throw new Pages.StoreCorruptException($"the copied store has {held}, and not {Needed}");
        }

        ulong forHolders = IsDivided ? Holders?.Flushed(held).All ?? 0 : at;
        ulong needed = slotsNeedLog ? 0 : Math.Min(at, Math.Min(forHolders, Archived ?? at));
        return Math.Max(PeersLogFrom, needed);
    }
}
