using System.Numerics;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Redoubt.Wal;

namespace Redoubt.Compute.Warming;

/// <summary>Decides which pages are in use. It keeps a count for each page that estimates the cost of a miss. Not thread-safe.</summary>
/// <remarks>
/// Only reads by clients count, so neither loading nor prefetching puts a page into the list. As in TinyLFU, counts are halved after a
/// number of reads and not after a time, so an idle database forgets nothing. Memory is bounded, whatever the size of the database.
/// </remarks>
internal sealed class UsageTracker
{
    /// <summary>The most extents that are tracked, in about 17 MiB.</summary>
    public const int MaxExtents = 2 * WorkingSet.MaxExtents;

    /// <summary>Clients have begun to work when they have read this many pages outside the catalogs.</summary>
    public const int ActiveReads = 256;

    private const int RandomReadWeight = 16;
    private const int ScanWeight = 1;
    private const int BufferedWeight = 8;

    /// <summary>The count from which a page is listed. One or two scans are a check after a load, or a dump.</summary>
    private const int InUse = 3;

    /// <summary>Counts are halved when the pages in use have been read this often on average.</summary>
    private const int ReadsPerHalving = 3;

    private const long LeastWeightPerHalving = 65_536 * RandomReadWeight;

    /// <summary><c>FirstNormalObjectId</c> (access/transam.h).</summary>
    private const uint FirstUserRelation = 16_384;

    private readonly Dictionary<ExtentKey, Extent> _extents = [];
    private long _weightInUse;
    private long _weightSinceHalving;
    private long _userReads;
    private bool _hasInherited;

    public bool IsActive => _userReads >= ActiveReads;

    public int Count => _extents.Count;

    /// <summary>
    /// Begins with an earlier compute's list, so that a compute that dies early saves no poorer one. The counts lose a quarter when clients
    /// begin to work: pages that nobody reads leave the list, even if each compute reads too little for a halving.
    /// </summary>
    public void Inherit(WorkingSet list)
    {
        _hasInherited = list.Pages > 0;
        foreach (var listed in list.Extents)
        {
            var extent = Find(listed.Key);
            for (ulong pages = listed.Pages; pages != 0; pages &= pages - 1)
            {
                Add(ref extent.Counts[BitOperations.TrailingZeroCount(pages)], listed.Heat);
            }
        }
    }

    /// <summary>Counts the use of consecutive pages of a main fork.</summary>
    public void Record(UsageKind kind, in RelFileLocator rel, uint block, int count)
    {
        if (kind == UsageKind.SweepEnd)
        {
            EndSweep();
            return;
        }

        if (kind != UsageKind.Buffered && rel.RelNumber >= FirstUserRelation && !IsActive)
        {
            _userReads += count;
            if (IsActive && _hasInherited)
            {
                Decay(quarters: 3);
            }
        }

        Extent? extent = null;
        for (; count > 0; count--, block++)
        {
            int page = (int)(block % ExtentKey.Pages);
            int weight = kind == UsageKind.Scan ? ScanWeight : RandomReadWeight;
            extent = extent is null || page == 0 ? Find(new ExtentKey(rel, block / ExtentKey.Pages)) : extent;
            if (kind == UsageKind.Buffered)
            {
                extent.InThisSweep |= 1UL << page;
            }
            else if (Add(ref extent.Counts[page], weight) >= InUse)
            {
                // Only reads of pages in use count towards the next halving. A dump or a load scans other pages, and so displaces nothing.
                _weightSinceHalving += weight;
            }
        }

        if (_weightSinceHalving >= Math.Max(LeastWeightPerHalving, ReadsPerHalving * _weightInUse))
        {
            _weightSinceHalving = 0;
            Decay(quarters: 2);
        }
    }

    /// <summary>The pages that are in use now.</summary>
    public WorkingSet List()
    {
        var hot = new List<HotExtent>();
        foreach (var (key, extent) in _extents)
        {
            ulong pages = extent.Buffered;
            int heat = BitOperations.PopCount(pages) * BufferedWeight;
            ReadOnlySpan<byte> counts = extent.Counts;
            for (int page = counts.IndexOfAnyInRange((byte)InUse, byte.MaxValue); page is >= 0 and < ExtentKey.Pages; page++)
            {
                if (counts[page] >= InUse)
                {
                    pages |= 1UL << page;
                    heat += counts[page];
                }
            }

            if (pages != 0)
            {
                hot.Add(new HotExtent(key, pages, (byte)Math.Min(byte.MaxValue, heat / BitOperations.PopCount(pages))));
            }
        }

        return new WorkingSet(hot);
    }

    private static int WeightInUse(byte count) => count < InUse ? 0 : Math.Min((int)count, RandomReadWeight);

    private byte Add(ref byte count, int weight)
    {
        _weightInUse -= WeightInUse(count);
        count = (byte)Math.Min(byte.MaxValue, count + weight);
        _weightInUse += WeightInUse(count);
        return count;
    }

    private Extent Find(in ExtentKey key)
    {
        if (_extents.Count >= MaxExtents && !_extents.ContainsKey(key))
        {
            ForgetColdest();
        }

        return CollectionsMarshal.GetValueRefOrAddDefault(_extents, key, out _) ??= new Extent();
    }

    /// <summary>A page that has left shared buffers counts only by its reads: a load passes through them too.</summary>
    private void EndSweep()
    {
        foreach (var extent in _extents.Values)
        {
            extent.InLastSweep = extent.InThisSweep;
            extent.InThisSweep = 0;
        }
    }

    private void Decay(int quarters)
    {
        _weightInUse = 0;
        foreach (var (key, extent) in _extents)
        {
            Span<byte> counts = extent.Counts;
            foreach (ref byte count in counts)
            {
                count = (byte)(count * quarters / 4);
                _weightInUse += WeightInUse(count);
            }

            if (extent.Buffered == 0 && !counts.ContainsAnyExcept((byte)0))
            {
                _extents.Remove(key);
            }
        }
    }

    /// <summary>Forgets the quarter of the extents whose hottest pages are coldest.</summary>
    private void ForgetColdest()
    {
        Span<int> histogram = stackalloc int[byte.MaxValue + BufferedWeight + 1];
        foreach (var extent in _extents.Values)
        {
            histogram[extent.Peak()]++;
        }

        int limit = 0, atLimit = _extents.Count / 4;
        for (; histogram[limit] < atLimit; limit++)
        {
            atLimit -= histogram[limit];
        }

        foreach (var (key, extent) in _extents)
        {
            int peak = extent.Peak();
            if (peak < limit || (peak == limit && atLimit-- > 0))
            {
                _extents.Remove(key);
                foreach (byte count in extent.Counts)
                {
                    _weightInUse -= WeightInUse(count);
                }
            }
        }
    }

    [InlineArray(ExtentKey.Pages)]
    private struct PageCounts
    {
        private byte _first;
    }

    private sealed class Extent
    {
        private PageCounts _counts;

        public Span<byte> Counts => _counts;

        public ulong InLastSweep { get; set; }

        public ulong InThisSweep { get; set; }

        public ulong Buffered => InLastSweep | InThisSweep;

        public int Peak()
        {
            int peak = 0;
            for (var rest = Counts; peak < byte.MaxValue && rest.IndexOfAnyExceptInRange((byte)0, (byte)peak) is >= 0 and var at;)
            {
                peak = rest[at];
                rest = rest[at..];
            }

            return peak + (Buffered == 0 ? 0 : BufferedWeight);
        }
    }
}
