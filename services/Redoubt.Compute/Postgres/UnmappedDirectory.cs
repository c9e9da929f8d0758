using Redoubt.Compute.Cache;
using Redoubt.Processes.PageMaps;
using Redoubt.Wal;

namespace Redoubt.Compute.Postgres;

/// <summary>Migrates a data directory that a release up to 0.4.0 has stopped cleanly, and that has no page map.</summary>
internal static class UnmappedDirectory
{
    /// <summary>
    /// Enters into the page map what only this directory has: unlogged relations, and the exact values of sequences. All other pages become
    /// absent, because there are no checksums to verify them, and storage has them.
    /// </summary>
    /// <param name="directory">The data directory, in which no PostgreSQL may be running.</param>
    /// <param name="map">The directory's page map, which must be empty.</param>
    public static void Migrate(DataDirectory directory, PageMap map, ForkSizes forks)
    {
        byte[] page = new byte[PageRedo.PageSize];
        foreach (string path in Directory.GetFiles(directory.Root, "*", LocalFiles.Everything))
        {
            string name = Path.GetRelativePath(directory.Root, path);
            if (!RelPath.TryParse(name, out var first))
            {
                continue;
            }

            using var file = File.OpenHandle(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite);
            long length = RandomAccess.GetLength(file);
            bool isUnlogged = !first.IsSlru && first.Fork != Fork.Init && forks.IsUnlogged(first.Rel);
            bool isSequence = first.Fork == Fork.Main && length == page.Length
                && RandomAccess.Read(file, page, 0) > 0 && SequencePage.Is(page);
            if (!isUnlogged && !isSequence)
            {
                directory.MakeAbsent(name, length);
                continue;
            }

            map.SetLength(name, length);
            var id = FileId.Of(name);
            for (long block = 0; RandomAccess.Read(file, page, block * page.Length) == page.Length; block++)
            {
                map.Pin(id, block, page);
            }
        }
    }
}
