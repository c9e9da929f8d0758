using Redoubt.Processes;
using Redoubt.Wal;

namespace Redoubt.Compute.Cache;

/// <summary>
/// Decides which missed pages enter a cache that is full: those that were missed before, not long ago (as in the 2Q policy). A page that is
/// read only once then costs no write and no eviction, and displaces nothing. Thread-safe: a race changes one decision.
/// </summary>
/// <param name="hasSpareRoom">True while more pages evict nothing.</param>
internal sealed class Admission(long cacheBytes, Func<bool> hasSpareRoom)
{
    /// <summary>It remembers about as many misses as this share of the cache has pages.</summary>
    private const int RememberedShare = 4;
    private const int MostRemembered = 1 << 21;

    private ushort[]? _missed;

    /// <summary>Takes note of a miss. True if the page is to be written into its file.</summary>
    public bool Admits(in PageKey key)
    {
        if (key.Fork != Fork.Main || hasSpareRoom())
        {
            return true;
        }

        ushort[] missed = _missed ??= new ushort[Math.Clamp(cacheBytes / PageRedo.PageSize / RememberedShare, 1, MostRemembered)];
        ulong hash = SharedHash.Mix(SharedHash.Mix(((ulong)key.Rel.DbOid << 32) | key.Rel.RelNumber) + key.Block);
        ushort tag = (ushort)((hash >> 48) | 1);
        return Interlocked.Exchange(ref missed[(uint)hash % (uint)missed.Length], tag) == tag;
    }
}
