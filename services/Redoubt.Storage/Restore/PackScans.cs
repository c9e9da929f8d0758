namespace Redoubt.Storage.Restore;

/// <summary>Finds sequential scans among the reads of numbered packs, and sizes their read-ahead. Thread-safe.</summary>
internal sealed class PackScans
{
    /// <summary>The largest window, in packs. At 2 MiB and 100 ms for each, a scan gets 160 MiB/s.</summary>
    public const int MostAhead = 8;

    private const int MostScans = 8;

    /// <summary>A copy does not see the packs whose pages the compute has, or takes from another copy.</summary>
    private const int LongestStep = 2;

    private readonly Lock _gate = new();

    /// <summary>The one that was used last comes last. <c>Next</c> is the first pack that it has not requested.</summary>
    private readonly List<(int Pack, int Window, int Next)> _scans = [];

    /// <returns>The packs to request now. Their number doubles with each pack of a scan. They may lie beyond the last pack.</returns>
    public IEnumerable<int> Note(int pack)
    {
        lock (_gate)
        {
            // A step back belongs to the scan too, because the compute has several requests under way, which arrive in any order.
            int found = _scans.FindLastIndex(scan => Math.Abs(pack - scan.Pack) <= LongestStep);
            var (last, window, next) = found < 0 ? (pack, 0, pack) : _scans[found];
            if (found >= 0 || _scans.Count == MostScans)
            {
                _scans.RemoveAt(Math.Max(0, found));
            }

            if (pack > last)
            {
                last = pack;
                window = Math.Clamp(2 * window, 1, MostAhead);
            }

            int first = Math.Max(next, last + 1), end = last + 1 + window;
            _scans.Add((last, window, end));
            return Enumerable.Range(first, end - first);
        }
    }
}
