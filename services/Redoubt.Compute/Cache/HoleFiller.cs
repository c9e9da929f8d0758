using System.Buffers;
using Redoubt.Processes.PageMaps;
using Redoubt.Protocol;
using Redoubt.Wal;

namespace Redoubt.Compute.Cache;

/// <summary>Puts absent pages of main forks into their files before PostgreSQL reads them. For one thread at a time.</summary>
/// <remarks>The rules are those by which pgshim keeps a fetched page (store.c). A page that is left out is fetched at its read.</remarks>
internal sealed class HoleFiller(CacheFiles cache, PageFetcher fetcher) : IDisposable
{
    private const int Size = PageRedo.PageSize;
    private const int RoomWaitMs = 20;
    private const int FlagsAt = 10; // pd_flags
    private const int AllVisible = 4; // PD_ALL_VISIBLE, storage/bufpage.h

    private readonly OpenFiles _files = new(cache);
    private readonly Hole[] _holes = new Hole[PageStream.MaxPages];
    private readonly PageKey[] _keys = new PageKey[PageStream.MaxPages];
    private readonly ulong[] _atLeast = new ulong[PageStream.MaxPages];

    /// <summary>While the disk has a backlog, <see cref="Fill"/> waits as long as this returns true. If null, it never waits.</summary>
    public Func<bool>? WaitsForDisk { get; set; }

    /// <summary>Fetches those of the pages that are absent. Stops when the cache is full or closed.</summary>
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
                fetcher.Prefetch(_keys.AsSpan(0, count), buffer.AsSpan(0, count * Size), _atLeast);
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

    private static uint ChunkOf(in PageKey key) => key.Block % RelPath.SegmentBlocks / PageMap.ChunkPages;

    private static int PageOf(in PageKey key) => (int)(key.Block % PageMap.ChunkPages);

    private static bool IsSameFile(in PageKey a, in PageKey b) =>
        a.Rel == b.Rel && a.Fork == b.Fork && a.Block / RelPath.SegmentBlocks == b.Block / RelPath.SegmentBlocks;

    /// <summary>Takes keys from the front until there are enough absent pages for a request.</summary>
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
            int count = 0, i = 0;
            for (; i < sorted.Length && count < _holes.Length; i++)
            {
                var key = sorted[i];
                if (i == 0 || !IsSameFile(key, sorted[i - 1]))
                {
                    if (count == 0)
                    {
                        _files.Trim();
                    }

                    file = _files.Of(key);
                }

                if (file is null || key.Fork != Fork.Main || OffsetOf(key) + Size > file.Length || (i > 0 && key == sorted[i - 1]))
                {
                    continue;
                }

                ulong mark = cache.Marks?.MarkOf(key) ?? 0;
                using var hold = cache.Map.Enter(file.Id, ChunkOf(key));
                if (hold.Entry.Sums[PageOf(key)] != PageSum.Absent)
                {
                    continue;
                }

                _atLeast[count] = hold.Entry.Dropped;
                _keys[count] = key;
                _holes[count++] = new Hole(file, hold.Changes, mark, ((hold.Entry.Visible >> PageOf(key)) & 1) != 0);
            }

            sorted = sorted[i..];
            return count;
        }
        finally
        {
            cache.Exit();
        }
    }

    /// <summary>Waits briefly for the evictor, because a page that finds no free space was fetched in vain.</summary>
    private bool WaitForRoom()
    {
        for (int waited = 0; cache.TryEnter(); Thread.Sleep(1))
        {
            bool hasRoom = cache.Page.HasRoomToPrefetch, hasBacklog = cache.Map.Dirty >= cache.Page.MostDirty;
            cache.Exit();
            bool stopsWaiting = hasBacklog ? WaitsForDisk?.Invoke() != true : hasRoom || waited++ == RoomWaitMs;
            if (stopsWaiting)
            {
                return hasRoom && !hasBacklog;
            }
        }

        return false;
    }

    private int Place(int count, ReadOnlySpan<byte> pages)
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

            if (cache.Map.Dirty > cache.Page.MostDirty / 2)
            {
                cache.Page.WakeWriteback();
            }

            return placed;
        }
        finally
        {
            cache.Exit();
        }
    }

    /// <summary>Puts consecutive pages into their file: with one write, unless some of them must be left out.</summary>
    private int PlaceRun(int begin, int end, ReadOnlySpan<byte> pages)
    {
        var file = _holes[begin].File;
        cache.Locks.Enter(file.Id.Low);
        try
        {
            var now = cache.Map.Look(file.Id, MapEntry.OfFile);
            int placed = 0, from = begin;
            for (int i = begin; i < end; i++)
            {
                if (now.Serial != file.Serial || OffsetOf(_keys[i]) + Size > now.Length || !MayPlace(i, pages.Slice(i * Size, Size)))
                {
                    placed += Write(from, i, pages);
                    from = i + 1;
                }
            }

            return placed + Write(from, end, pages);
        }
        finally
        {
            cache.Locks.Exit(file.Id.Low);
        }
    }

    private bool MayPlace(int i, ReadOnlySpan<byte> page)
    {
        // The run after a crash would reuse the page without its flag.
        if ((_holes[i].IsVisible && (page[FlagsAt] & AllVisible) == 0) || (cache.Marks?.MarkOf(_keys[i]) ?? 0) != _holes[i].Mark)
        {
            return false;
        }

        using var hold = cache.Map.Enter(_holes[i].File.Id, ChunkOf(_keys[i]));
        return hold.Changes == _holes[i].Changes && hold.Entry.Sums[PageOf(_keys[i])] == PageSum.Absent;
    }

    private int Write(int begin, int end, ReadOnlySpan<byte> pages)
    {
        int placed = 0;
        try
        {
            if (end > begin)
            {
                RandomAccess.Write(_holes[begin].File.Handle, pages[(begin * Size)..(end * Size)], OffsetOf(_keys[begin]));
            }

            for (int i = begin; i < end; i++)
            {
                placed += Enter(i, PageSum.Of(pages.Slice(i * Size, Size))) ? 1 : 0;
            }
        }
        catch (IOException)
        {
            // The disk or the map is full. The remaining pages stay absent in the map, so any bytes that were written for them are ignored.
        }

        return placed;
    }

    /// <summary>Enters a written page into the map. A drop takes no file lock, so the page is checked again.</summary>
    private bool Enter(int i, uint sum)
    {
        ushort page = (ushort)(1 << PageOf(_keys[i]));
        using var hold = cache.Map.Enter(_holes[i].File.Id, ChunkOf(_keys[i]));
        ref var entry = ref hold.Create();
        if ((entry.Stored & page) == 0)
        {
            cache.Page.TakeRoom(Size);
        }

        hold.NoteStored(page);
        entry.Touch(cache.Page.Tick);
        if (hold.Changes != _holes[i].Changes)
        {
            return false;
        }

        entry.Sums[PageOf(_keys[i])] = sum;
        entry.Pinned &= (ushort)~page;
        entry.Only &= (ushort)~page;
        return true;
    }

    /// <summary>An absent page, with what was known of it before it was requested.</summary>
    private readonly record struct Hole(OpenFiles.OpenFile File, uint Changes, ulong Mark, bool IsVisible);
}
