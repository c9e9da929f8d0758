using Redoubt.Protocol;
using Redoubt.Wal;

namespace Redoubt.Compute.Pages.Prefetching;

/// <summary>
/// The sequential scans under way, and how far each is read ahead. Parallel workers and PostgreSQL's I/O workers share a scan. For one
/// thread at a time.
/// </summary>
/// <remarks>
/// The agent does not see reads of pages that are already in their file. Read-ahead therefore leaves out every 256th page, called a marker.
/// The miss on a marker shows how far the reader has come.
/// </remarks>
internal sealed class Scans
{
    /// <summary>Pages from one marker to the next.</summary>
    public const uint MarkerSpacing = 256;

    private const uint Unit = PageStream.MaxPages;
    private const int LeastRun = 4;
    private const int MostScans = 32;
    private const int ExpiryMs = 2_000;

    /// <summary>A miss within this many pages of a scan's position belongs to that scan.</summary>
    private const uint Reach = (2 * MarkerSpacing) + Unit;

    private readonly List<Scan> _scans = [];

    /// <summary>Records a miss of <paramref name="count"/> pages in a main fork.</summary>
    /// <param name="run">The result of <see cref="ReadRun.Follow"/> for the miss.</param>
    /// <param name="mostAhead">Pages that all scans together may be read ahead.</param>
    /// <param name="now">The current time in milliseconds.</param>
    /// <returns>The blocks to read ahead, perhaps none; null if the miss is no part of a scan.</returns>
    public (uint From, uint To)? Follow(in PageKey first, int count, int run, int mostAhead, long now)
    {
        for (int i = _scans.Count - 1; i >= 0; i--)
        {
            if (now - _scans[i].SeenAt > ExpiryMs)
            {
                _scans.RemoveAt(i);
            }
        }

        uint end = first.Block + (uint)count;
        var scan = Find(first);
        if (scan is null)
        {
            if (run < LeastRun || _scans.Count == MostScans)
            {
                return null;
            }

            _scans.Add(scan = new Scan(first.Rel, first.Block) { Position = end, Frontier = end });
        }
        else if (end <= scan.Position || (run < LeastRun && first.Block % Unit != 0))
        {
            // A scan's lone misses are at a marker or where its read-ahead ends. Any other is a random read.
            return (end, end);
        }

        scan.Position = end;
        scan.SeenAt = now;

        // The window grows with what was read, so a scan that ends early has wasted about as much as it has used.
        long window = Math.Min(Math.Max(Unit / 2, end - scan.Start), Math.Max(Unit / 2, mostAhead / _scans.Count));
        uint from = Math.Max(scan.Frontier, end);
        scan.Frontier = Math.Max(from, (uint)Math.Min(uint.MaxValue, (end + window + Unit - 1) / Unit * Unit));
        return (from, scan.Frontier);
    }

    private Scan? Find(in PageKey first)
    {
        foreach (var scan in _scans)
        {
            long distance = (long)first.Block - scan.Position;
            if (scan.Rel == first.Rel && Math.Abs(distance) <= Reach
                && first.Block >= scan.Start && first.Block <= (long)scan.Frontier + Unit)
            {
                return scan;
            }
        }

        return null;
    }

    private sealed class Scan(RelFileLocator rel, uint start)
    {
        public RelFileLocator Rel => rel;

        public uint Start => start;

        /// <summary>The block after the scan's furthest miss.</summary>
        public uint Position { get; set; }

        /// <summary>The block after the last one that was requested for read-ahead.</summary>
        public uint Frontier { get; set; }

        public long SeenAt { get; set; }
    }
}
