using Microsoft.Win32.SafeHandles;

namespace Redoubt.Processes.PageMaps;

/// <summary>Reads and records pages in a <see cref="PageMap"/> without pgshim. A file's name is its path in the data directory.</summary>
public static class MappedPages
{
    extension(PageMap map)
    {
        /// <summary>Reads a page as pgshim would. Returns false if the page is absent, damaged, or being written.</summary>
        public bool TryRead(SafeFileHandle handle, FileId file, long block, Span<byte> page)
        {
            uint sum = map.SumOf(file, block);
            if (sum <= PageSum.Zeros)
            {
                page.Clear();
                return sum == PageSum.Zeros;
            }

            return RandomAccess.Read(handle, page, block * PageMap.PageSize) == PageMap.PageSize && PageSum.Of(page) == sum;
        }

        /// <summary>Enters written pages that are never evicted. No PostgreSQL may use them meanwhile.</summary>
        /// <exception cref="IOException">Shared memory is full.</exception>
        public void Pin(FileId file, long block, ReadOnlySpan<byte> pages)
        {
            for (; !pages.IsEmpty; pages = pages[PageMap.PageSize..], block++)
            {
                uint sum = PageSum.Of(pages[..PageMap.PageSize]);
                int page = (int)(block % PageMap.ChunkPages);
                using var hold = map.Enter(file, (uint)(block / PageMap.ChunkPages));
                ref var entry = ref hold.Create();
                entry.Sums[page] = sum;
                entry.Pinned |= (ushort)(1 << page);
                hold.NoteStored((ushort)(1 << page));
            }
        }

        /// <summary>Removes a file and its pages from the map. PostgreSQL must not be running.</summary>
        public void Forget(string name)
        {
            var file = FileId.Of(name);
            long length = map.Look(file, MapEntry.OfFile).Length;
            for (uint chunk = 0; chunk * (long)PageMap.ChunkLength < length; chunk++)
            {
                using var pages = map.Enter(file, chunk);
                pages.Remove();
            }

            using var hold = map.Enter(file, MapEntry.OfFile);
            hold.Remove();
        }
    }
}
