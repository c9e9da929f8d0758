using System.Buffers;
using Redoubt.Processes;
using Redoubt.Protocol;
using Redoubt.Wal;

namespace Redoubt.Compute.Cache;

/// <summary>Puts pages from storage into the holes of main-fork files before PostgreSQL reads them. For one thread at a time.</summary>
/// <remarks>
/// The rules are those by which pgshim keeps a page that it has fetched: the page goes only into a hole inside the file, under the file's
/// lock, and only if nothing in its chunk was evicted since it was requested. A page that is left out is fetched when it is read.
/// </remarks>
internal sealed class HoleFiller(CacheFiles cache, PageFetcher fetcher) : IDisposable
{
    private const int Size = PageRedo.PageSize;
    private const int RoomWaitMs = 20;
    private const int FlagsAt = 10; // pd_flags

    private readonly OpenFiles _files = new(cache);
    private readonly Hole[] _holes = new Hole[PageStream.MaxPages];
    private readonly PageKey[] _keys = new PageKey[PageStream.MaxPages];

    /// <summary>Is told of each page that is in its file: its chunk's entry, and that entry's count of evictions.</summary>
    public Action<PageKey, int, int>? IsLocal { get; set; }

    /// <summary>Fills those of the pages that are holes. It stops when the cache has no room or is closed.</summary>
    /// <returns>How many pages it has put into their files.</returns>
    /// <exception cref="PageUnavailableException">No segment served them at the first attempt.</exception>
    public int Fill(ReadOnlySpan<PageKey> sorted)
    {
        int placed = 0;
        while (!sorted.IsEmpty && FindHoles(ref sorted) is > 0 and int count && WaitForRoom())
        {
            byte[] buffer = ArrayPool<byte>.Shared.Rent(count * Size);
            try
            {
                fetcher.Prefetch(_keys.AsSpan(0, count), buffer.AsSpan(0, count * Size));
                placed += Place(count, buffer);
            }
            finally
            {
                ArrayPool<byte>.Shared.Return(buffer);
            }
        }

        return placed;
    }

    /// <summary>Closes its files, which would keep a dropped database's space. It can still be used.</summary>
    public void Dispose() => _files.Dispose();

    private static long OffsetOf(in PageKey key) => key.Block % RelPath.SegmentBlocks * (long)Size;

    /// <summary>Takes keys from the front until there are enough holes for a request.</summary>
    private int FindHoles(ref ReadOnlySpan<PageKey> sorted)
    {
        if (!cache.TryEnter())
        {
            return 0;
        }

        try
        {
            _files.Trim();
            OpenFiles.OpenFile? file = null;
            long holeEnd = 0, dataEnd = 0;
            int count = 0, i = 0;
            for (; i < sorted.Length && count < _holes.Length; i++)
            {
                var key = sorted[i];
                if (i > 0 && key == sorted[i - 1])
                {
                    continue;
                }

                if (i == 0 || !IsSameFile(key, sorted[i - 1]))
                {
                    if (count == 0)
                    {
                        _files.Trim();
                    }

                    (file, holeEnd, dataEnd) = (_files.Of(key), 0, 0);
                }

                long offset = OffsetOf(key);
                if (file is null || key.Fork != Fork.Main || offset + Size > file.Length)
                {
                    continue;
                }

                int entry = cache.Page.EntryOf(file.Inode, offset / CachePage.ChunkLength), punched = cache.Page.Punched(entry);
                if (offset >= Math.Max(holeEnd, dataEnd))
                {
                    holeEnd = NativeFile.SeekData(file.Handle, offset) ?? file.Length;
                    bool runGoesOn = i + 1 < sorted.Length && sorted[i + 1] == key with { Block = key.Block + 1 };
                    dataEnd = holeEnd == offset && runGoesOn ? NativeFile.SeekHole(file.Handle, offset) : 0;
                }

                if (offset < holeEnd)
                {
                    _keys[count] = key;
                    _holes[count++] = new Hole(file, entry, punched, cache.Marks?.MarkOf(key) ?? 0);
                }
                else
                {
                    IsLocal?.Invoke(key, entry, punched);
                }
            }

            sorted = sorted[i..];
            return count;
        }
        finally
        {
            cache.Exit();
        }
    }

    private static bool IsSameFile(in PageKey a, in PageKey b) =>
        a.Rel == b.Rel && a.Fork == b.Fork && a.Block / RelPath.SegmentBlocks == b.Block / RelPath.SegmentBlocks;

    /// <summary>Gives the evictor a moment: a page that finds no room was fetched in vain.</summary>
    private bool WaitForRoom()
    {
        for (int waited = 0; cache.TryEnter(); waited++)
        {
            bool hasRoom = cache.Page.HasRoomToPrefetch;
            cache.Exit();
            if (hasRoom || waited == RoomWaitMs)
            {
                return hasRoom;
            }

            Thread.Sleep(1);
        }

        return false;
    }

    private int Place(int count, Span<byte> pages)
    {
        if (!cache.TryEnter())
        {
            return 0;
        }

        try
        {
            int placed = 0;
            for (int begin = 0, end = 1; begin < count; begin = end++)
            {
                while (end < count && _holes[end].File == _holes[begin].File && _keys[end].Block == _keys[end - 1].Block + 1)
                {
                    end++;
                }

                placed += cache.Page.Room > 0 ? PlaceRun(begin, end, pages) : 0;
            }

            return placed;
        }
        finally
        {
            cache.Exit();
        }
    }

    /// <summary>Puts consecutive pages into their file: with one write, unless some of them must be left out.</summary>
    private int PlaceRun(int begin, int end, Span<byte> pages)
    {
        var file = _holes[begin].File;
        cache.Locks.Enter(file.Inode, OffsetOf(_keys[begin]), (end - begin) * (long)Size);
        try
        {
            long length = RandomAccess.GetLength(file.Handle), holeEnd = 0;
            int placed = 0, from = begin;
            for (int i = begin; i < end; i++)
            {
                long offset = OffsetOf(_keys[i]);
                if (offset >= holeEnd && offset < length)
                {
                    holeEnd = NativeFile.SeekData(file.Handle, offset) ?? length;
                }

                if (offset + Size > holeEnd || !TryComplete(i, pages.Slice(i * Size, Size)))
                {
                    placed += Write(from, i, pages);
                    from = i + 1;
                }
            }

            return placed + Write(from, end, pages);
        }
        finally
        {
            cache.Locks.Exit(file.Inode);
        }
    }

    /// <summary>False if the fetched page may not go into its hole.</summary>
    private bool TryComplete(int i, Span<byte> page)
    {
        if (cache.Page.Punched(_holes[i].Entry) != _holes[i].Punched || (cache.Marks?.MarkOf(_keys[i]) ?? 0) != _holes[i].Mark)
        {
            return false;
        }

        // An evicted page can still be in shared buffers and change there. Its remembered all-visible flag is then outdated, and after
        // a crash a page with that flag and storage's LSN would be reused.
        byte flags = page[FlagsAt];
        cache.Evicted.Complete(_keys[i], page);
        return page[FlagsAt] == flags;
    }

    private int Write(int begin, int end, ReadOnlySpan<byte> pages)
    {
        if (begin == end)
        {
            return 0;
        }

        var (file, offset, length) = (_holes[begin].File.Handle, OffsetOf(_keys[begin]), (end - begin) * Size);
        ForEachChunk(begin, end, static (page, entry) => page.BeginPlacing(entry));
        try
        {
            RandomAccess.Write(file, pages.Slice(begin * Size, length), offset);
        }
        catch (IOException)
        {
            // A full disk, and perhaps half a page.
            if (!NativeFile.PunchHole(file, offset, length))
            {
                Environment.FailFast("half a page was written, and cannot be taken back");
            }

            return 0;
        }
        finally
        {
            ForEachChunk(begin, end, static (page, entry) => page.EndPlacing(entry));
        }

        ForEachChunk(begin, end, static (page, entry) => page.Touch(entry));
        cache.Page.TakeRoom(length);
        for (int i = begin; i < end; i++)
        {
            IsLocal?.Invoke(_keys[i], _holes[i].Entry, _holes[i].Punched);
        }

        return end - begin;
    }

    private void ForEachChunk(int begin, int end, Action<CachePage, int> act)
    {
        for (int i = begin; i < end; i++)
        {
            if (i == begin || _keys[i].Block % CachePage.ChunkPages == 0)
            {
                act(cache.Page, _holes[i].Entry);
            }
        }
    }

    /// <param name="File">Where it is.</param>
    /// <param name="Entry">Its chunk's, in <see cref="CachePage"/>.</param>
    /// <param name="Punched">That entry's count of evictions before the page was requested.</param>
    /// <param name="Mark">Its <see cref="IPageMarks.MarkOf"/> at that time.</param>
    private readonly record struct Hole(OpenFiles.OpenFile File, int Entry, int Punched, ulong Mark);
}
