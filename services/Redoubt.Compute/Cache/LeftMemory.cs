using Redoubt.Processes.PageMaps;

namespace Redoubt.Compute.Cache;

/// <summary>What a life that ended in a crash left in shared memory, as far as the next one can use it.</summary>
/// <param name="Epoch">Of its writer.</param>
/// <param name="Changed">The file of its <see cref="ChangedPages"/>.</param>
/// <param name="Pages">The checksums of its local pages.</param>
internal sealed record LeftMemory(ulong Epoch, byte[] Changed, SavedMap Pages)
{
    /// <summary>Reads it; null: there is none.</summary>
    public static LeftMemory? Read(string changed, string pageMap)
    {
        try
        {
            byte[] pages = File.ReadAllBytes(changed);
            using var map = PageMap.Open(pageMap);
            return ChangedPages.EpochOf(pages) is { } epoch ? new LeftMemory(epoch, pages, SavedMap.Of(map, withFiles: false)) : null;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }
}
