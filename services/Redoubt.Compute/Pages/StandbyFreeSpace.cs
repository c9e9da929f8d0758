using System.Collections.Concurrent;
using Redoubt.Compute.Postgres;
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

    /// <summary>PostgreSQL has ended, and goes on as a primary: its maps come from storage, page by page as they are read.</summary>
    public void Forget(DataDirectory directory, PgVersion version)
    {
        foreach (var rel in _served.Keys)
        {
            for (uint segment = 0; RelPath.RelationFile(version, rel, Fork.FreeSpaceMap, segment) is var name && directory.LengthOf(name) is { } length; segment++)
            {
                directory.MakeAbsent(name, length);
            }
        }
    }
}
