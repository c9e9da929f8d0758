using System.Numerics;
using Microsoft.Win32.SafeHandles;
using Redoubt.Processes;
using Redoubt.Processes.PageMaps;

namespace Redoubt.Compute.Cache;

/// <summary>
/// Evicts pages from one open file: it marks them absent in the page map, and then punches holes in the file. It works on chunks of 16
/// pages, with masks that have one bit for each page. Each call returns the bytes freed.
/// </summary>
/// <param name="file">The file as it was listed.</param>
/// <param name="handle">Owned by this object.</param>
/// <param name="serial">The serial number of the file's map entry, read before the file was opened.</param>
internal sealed class ChunkEviction(CacheFiles cache, LocalFiles.RelationFile file, SafeFileHandle handle, ulong serial) : IDisposable
{
    private const int Size = PageMap.PageSize;

    /// <summary>Returns null if the file was deleted or replaced since it was listed.</summary>
    public static ChunkEviction? Open(CacheFiles cache, in LocalFiles.RelationFile file)
    {
        try
        {
            ulong serial = cache.Map.Look(file.Id, MapEntry.OfFile).Serial;
            var handle = File.OpenHandle(file.Path, FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite | FileShare.Delete);
            if (LocalFiles.IsThere(file))
            {
                return new ChunkEviction(cache, file, handle, serial);
            }

            handle.Dispose();
        }
        catch (Exception e) when (e is FileNotFoundException or DirectoryNotFoundException)
        {
            // The relation was dropped since the listing.
        }

        return null;
    }

    /// <summary>Evicts a chunk of a relation whose WAL is in storage up to <paramref name="durable"/>. Reads no page.</summary>
    public long Evict(uint chunk, ulong durable) => Locked(() =>
    {
        ushort stay, go;
        using (var hold = cache.Map.Enter(file.Id, chunk))
        {
            if (!hold.Exists)
            {
                return 0;
            }

            ref var entry = ref hold.Entry;

            // Pinned pages must stay. All pages with contents must stay if the chunk's newest change is not yet durable in storage.
            ushort local = entry.PagesAbove(PageSum.Zeros);
            stay = entry.Newest <= durable ? (ushort)(local & entry.Pinned) : local;
            go = (ushort)(entry.Stored & ~stay);

            // Dropped is raised to the chunk's newest change if a page with contents goes.
            entry.Dropped = (go & local) == 0 ? entry.Dropped : Math.Max(entry.Dropped, entry.Newest);
            hold.Evict(go);
            entry.Used = 0;
            if (stay != 0)
            {
                entry.Touch(cache.Page.Tick); // not looked at again soon
            }
        }

        return Punch(chunk, go, stay);
    });

    /// <summary>Sends a temporary file's chunk to storage. Writers do not wait, and pages written meanwhile stay local.</summary>
    public long Spill(uint chunk, SpilledFiles spilled, byte[] buffer)
    {
        int pages = RandomAccess.Read(handle, buffer, chunk * (long)PageMap.ChunkLength) / Size;
        var sums = cache.Map.Look(file.Id, chunk).Sums;

        // A page is sent only if what was read matches its checksum in the map, so not while it is being written.
        uint sent = 0;
        for (int i = 0; i < pages; i++)
        {
            sent |= sums[i] > PageSum.Zeros && PageSum.Of(buffer.AsSpan(i * Size, Size)) == sums[i] ? 1u << i : 0;
        }

        sent = sent != 0 && spilled.Put(file.Temporary!, chunk, buffer, sent) ? sent : 0;
        return Locked(() =>
        {
            using (var hold = cache.Map.Enter(file.Id, chunk))
            {
                // A page whose checksum has changed since then was written meanwhile, and stays.
                for (int i = 0; i < pages; i++)
                {
                    sent &= hold.Entry.Sums[i] == sums[i] ? uint.MaxValue : ~(1u << i);
                }

                // Pages of zeros can go without being sent, because the map records that they are zeros.
                sent |= (uint)(hold.Entry.Stored & ~hold.Entry.PagesAbove(PageSum.Zeros));
                if (sent != 0)
                {
                    hold.Evict((ushort)sent);
                }
            }

            return Punch(chunk, (ushort)sent, stay: (ushort)~sent);
        });
    }

    /// <summary>Frees the space of chunks without a page, which XFS allocates for an extent size hint or a reflink.</summary>
    public long FreeGaps() => Locked(() =>
    {
        // `from` is the start of the current run of empty chunks. The loop goes one step past the file's end to close the last run.
        long from = 0;
        for (long at = 0; at < file.Length + PageMap.ChunkLength; at += PageMap.ChunkLength)
        {
            if (at < file.Length && cache.Map.Look(file.Id, (uint)(at / PageMap.ChunkLength)).Stored == 0)
            {
                continue;
            }

            if (at > from)
            {
                NativeFile.PunchHole(handle, from, at - from);
            }

            from = at + PageMap.ChunkLength;
        }

        return Math.Max(0, file.Allocated - LocalFiles.AllocatedOf(file.Path));
    });

    public void Dispose() => handle.Dispose();

    /// <summary>Runs the work under the file's lock. Returns 0 instead if the file's serial number shows that it was replaced.</summary>
    private long Locked(Func<long> work)
    {
        cache.Locks.Enter(file.Id.Low);
        try
        {
            return cache.Map.Look(file.Id, MapEntry.OfFile).Serial == serial ? work() : 0;
        }
        finally
        {
            cache.Locks.Exit(file.Id.Low);
        }
    }

    /// <summary>Punches holes for the pages in <paramref name="go"/>. One hole also spans pages that are in neither mask.</summary>
    private long Punch(uint chunk, ushort go, ushort stay)
    {
        long freed = 0;
        for (int first = 0; first < PageMap.ChunkPages; first++)
        {
            // Each round takes the run of pages from `first` up to the next page that stays, or to the chunk's end.
            int count = BitOperations.TrailingZeroCount((stay | (1 << PageMap.ChunkPages)) >> first);
            int going = BitOperations.PopCount((uint)((go >> first) & ((1 << count) - 1)));
            if (going > 0 && NativeFile.PunchHole(handle, (((long)chunk * PageMap.ChunkPages) + first) * Size, (long)count * Size))
            {
                freed += (long)going * Size;
            }

            first += count;
        }

        return freed;
    }
}
