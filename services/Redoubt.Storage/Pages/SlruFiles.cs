using Redoubt.Wal;

namespace Redoubt.Storage.Pages;

/// <summary>Which files an SLRU has: its size says only how far it ever reached, and after its numbers wrapped that is all of them.</summary>
internal static class SlruFiles
{
    /// <summary><c>SLRU_PAGES_PER_SEGMENT</c> (access/slru.h).</summary>
    public const uint PagesPerFile = 32;

    /// <summary>Files in which a page is visible at a read point, in order. The first always: of what initdb made, pages of zeros are only counted.</summary>
    public static IEnumerable<uint> At(PageStore store, Fork slru, ulong readPoint)
    {
        using var view = new PageView(store, scan: true);
        yield return 0;
        for (ulong next = PagesPerFile; next <= uint.MaxValue;)
        {
            if (view.FirstPage(KeyRange.From(PageKey.Slru(slru, (uint)next)), readPoint, out _) is not { } found)
            {
                yield break;
            }

            next = found.Block + 1UL;
            if (view.HasVersion(found, readPoint))
            {
                uint file = found.Block / PagesPerFile;
                yield return file;
                next = (file + 1UL) * PagesPerFile;
            }
        }
    }
}
