using Redoubt.Compute.Cache;
using Redoubt.Compute.Pages.Shim;
using Redoubt.Processes.PageMaps;
using Redoubt.Protocol;
using Redoubt.Wal;

namespace Redoubt.Compute.Pages.Prefetching;

/// <summary>
/// Decides what is fetched before PostgreSQL reads it: pages that PostgreSQL announces, those ahead of a scan, and the neighbours of a miss
/// while the cache has spare room. For one thread at a time.
/// </summary>
/// <param name="mostAhead">Returns how many pages may be read ahead for all scans together.</param>
/// <param name="hasSpareRoom">Returns true while caching more pages would evict nothing, and no disk is busy.</param>
internal sealed class Prefetcher(PrefetchQueue queue, Func<int> mostAhead, Func<bool> hasSpareRoom) : IDisposable
{
    private const uint Unit = PageStream.MaxPages;
    private readonly Scans _scans = new();

    /// <summary>Creates the prefetcher. Returns null if there is no cache, or if prefetching is turned off.</summary>
    public static Prefetcher? For(LocalCache? cache, PageFetcher fetcher, PageMetrics metrics, ILogger logger) =>
        cache is { Prefetches: true }
            ? new(
                new PrefetchQueue(() => cache.NewFiller(fetcher), PrefetchQueue.UnitsFor(cache.IsStorageRemote), metrics, logger),
                () => cache.MostAhead,
                () => cache.TakesAnyPage && !fetcher.IsStorageBusy)
            : null;

    /// <summary>Records a request. Returns true if it now waits for a prefetch of its first page, which will answer it.</summary>
    public bool Takes(in ShimRequest request)
    {
        var (first, count) = (request.First, request.Count);
        if (request.OtherPath is not null || count == 0 || first.Fork != Fork.Main)
        {
            return false;
        }

        if (request.IsPrefetch)
        {
            Add(first, (uint)count, leavesMarkers: false);
            return false;
        }

        bool waits = queue.TryAwait(request);
        int run = request.Connection.Run.Follow(first, count);
        if (_scans.Follow(first, count, run, mostAhead(), Environment.TickCount64) is var (from, to))
        {
            Add(first with { Block = from }, to - from, leavesMarkers: true);
        }
        else if (!waits && hasSpareRoom())
        {
            uint chunk = first.Block % Unit / PageMap.ChunkPages * PageMap.ChunkPages;
            ulong neighbours = Mask(chunk, PageMap.ChunkPages) & ~Mask(first.Block % Unit, (uint)count);
            queue.AddGuess(UnitOf(first), neighbours);
        }

        return waits;
    }

    public void Dispose() => queue.Dispose();

    private static PageKey UnitOf(in PageKey key) => key with { Block = key.Block / Unit * Unit };

    private static ulong Mask(uint first, uint count) => ulong.MaxValue >> (int)(Unit - count) << (int)first;

    private void Add(PageKey first, uint count, bool leavesMarkers)
    {
        while (count > 0)
        {
            var unit = UnitOf(first);
            uint taken = Math.Min(count, Unit - (first.Block % Unit));
            ulong marker = leavesMarkers && unit.Block % Scans.MarkerSpacing == 0 ? 1UL : 0;
            queue.Add(unit, Mask(first.Block % Unit, taken) & ~marker);
            first = first with { Block = first.Block + taken };
            count -= taken;
        }
    }
}
