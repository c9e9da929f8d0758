using System.Collections.Concurrent;
using Redoubt.Wal;

namespace Redoubt.Compute.Pages;

/// <summary>
/// Free-space maps of a standby: pages of zeros. Nobody looks for room there, but redo notes the room on each page that it changes, and what storage would have to do for the map of a large
/// table is to look at all of its pages. Thread-safe.
/// </summary>
public sealed class StandbyFreeSpace
{
    private readonly ConcurrentDictionary<RelFileLocator, bool> _served = [];

    /// <summary>Makes pages of a map.</summary>
    public void Serve(in PageKey map, Span<byte> pages)
    {
        _served.TryAdd(map.Rel, true);
        pages.Clear();
    }

    /// <summary>The relations whose maps a promoted replica must get from storage instead.</summary>
    public IEnumerable<RelFileLocator> Served => _served.Keys;
}
