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
    /// <summary>The number of remembered misses is about the cache's page count divided by this.</summary>
    private const int RememberedShare = 4;
    private const int MostRemembered = 1 << 21;

    private ushort[]? _missed;

    /// <summary>Records a miss. Returns true if the page should be written into its file.</summary>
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
