using System.Diagnostics;
using System.Numerics;
using Redoubt.Processes;
using Redoubt.Processes.PageMaps;

namespace Redoubt.Compute.Cache;

/// <summary>
/// Writes the cache's dirty pages to the disk, in short batches, once they reach half of their <see cref="DirtyLimit"/>. Only this thread
/// waits for the disk. pgshim drops what would exceed the limit (disk.c).
/// </summary>
internal sealed class Writeback : IDisposable
{
    private const int IdleMs = 2_000;

    /// <summary>Finding the dirty chunks takes at most this share of the time.</summary>
    private const int ScanShare = 20;

    /// <summary>A killed process can leave bytes counted that no chunk has.</summary>
    private static readonly TimeSpan EmptyPause = TimeSpan.FromMilliseconds(5);

    private readonly CacheFiles _cache;
    private readonly DirtyLimit _limit = new();
    private readonly Func<long> _fileCache;
    private readonly bool _keepsPages;
    private readonly Thread _thread;
    private volatile bool _stopping;
    private volatile bool _isSaturated;
    private long _measuredAt;

    /// <param name="cache">The thread ends when this cache is closed.</param>
    /// <param name="fileCache">Measures <see cref="DirtyLimit.FileCache"/>.</param>
    /// <param name="keepsPages">If false, the limit is 0, so pgshim drops every write that it may drop.</param>
    public Writeback(CacheFiles cache, Func<long> fileCache, bool keepsPages)
    {
        _cache = cache;
        _fileCache = fileCache;
        _keepsPages = keepsPages;
        Publish();
        _thread = new Thread(Run) { Name = "writeback", IsBackground = true };
        _thread.Start();
    }

    /// <summary>True while more pages come than the disk can write.</summary>
    public bool IsSaturated => _isSaturated || !_keepsPages;

    /// <summary>Call it before the cache is closed. It does not wait for the disk.</summary>
    public void Dispose()
    {
        _stopping = true;
        if (_cache.TryEnter())
        {
            _cache.Page.WakeWriteback();
            _cache.Exit();
        }
    }

    private void Run()
    {
        long dirtyBefore = 0;
        while (_cache.TryEnter())
        {
            long began = Stopwatch.GetTimestamp();
            List<(FileId File, uint Chunk)> chunks = [];
            try
            {
                _cache.Page.WaitForBacklog(() => _stopping || HasBacklog(), IdleMs);
                _limit.NoteIdle(Stopwatch.GetElapsedTime(began));
                if (_stopping)
                {
                    return;
                }

                if (_isSaturated || _cache.Map.Dirty != dirtyBefore)
                {
                    Publish();
                }

                dirtyBefore = _cache.Map.Dirty;
                began = Stopwatch.GetTimestamp();
                chunks = HasBacklog() ? FindDirty() : chunks;
            }
            finally
            {
                _cache.Exit();
            }

            var pause = Stopwatch.GetElapsedTime(began) * ScanShare;
            WriteAll(chunks);
            pause = chunks.Count == 0 ? EmptyPause : pause - Stopwatch.GetElapsedTime(began);
            if (pause.TotalMilliseconds >= 1)
            {
                Thread.Sleep(pause);
                _limit.NoteIdle(pause);
            }
        }
    }

    private bool HasBacklog() => _cache.Map.Dirty > _limit.Most / 2;

    private void Publish()
    {
        try
        {
            if (_limit.FileCache == 0 || Environment.TickCount64 - _measuredAt >= IdleMs)
            {
                _measuredAt = Environment.TickCount64;
                _limit.FileCache = _fileCache();
            }

            _limit.FreeSpace = NativeFile.Room(_cache.Root).Free;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // No file descriptor is left, or the cgroup has just changed. The previous measurements stay in use.
        }

        _isSaturated = _limit.IsSaturated;
        _cache.Page.SetDirtyLimits(_keepsPages ? _limit.Most : 0, _limit.MostForced);
    }

    private List<(FileId File, uint Chunk)> FindDirty()
    {
        var chunks = _cache.Map.Scan().Where(entry => entry.Number != MapEntry.OfFile && entry.Dirty != 0)
            .Select(entry => (entry.File, Chunk: entry.Number)).ToList();
        chunks.Sort((a, b) => (a.File.Low, a.Chunk).CompareTo((b.File.Low, b.Chunk)));
        return chunks;
    }

    private void WriteAll(List<(FileId File, uint Chunk)> chunks)
    {
        for (int next = 0; next < chunks.Count && !_stopping && _cache.TryEnter();)
        {
            var (file, first) = chunks[next];
            int pages = 0;
            for (; next < chunks.Count && chunks[next].File == file && pages < _limit.Batch / PageMap.PageSize; next++)
            {
                pages += TakeDirty(file, chunks[next].Chunk);
            }

            string? name = _cache.Map.NameOf(file);
            _cache.Exit();

            long began = Stopwatch.GetTimestamp();
            if (name is not null)
            {
                Write(Path.Combine(_cache.Root, name), first, chunks[next - 1].Chunk);
            }

            if (_cache.TryEnter())
            {
                _limit.NoteBatch((long)pages * PageMap.PageSize, Stopwatch.GetElapsedTime(began), _cache.Map.Dirty);
                _cache.Map.AddDirty(-pages);
                Publish();
                _cache.Exit();
            }
        }
    }

    /// <summary>Clears a chunk's dirty bits. Its pages still count as dirty bytes, and one that is written again counts twice.</summary>
    private int TakeDirty(FileId file, uint chunk)
    {
        using var hold = _cache.Map.Enter(file, chunk);
        int pages = BitOperations.PopCount(hold.Entry.Dirty);
        if (pages > 0)
        {
            hold.Entry.Dirty = 0;
        }

        return pages;
    }

    private static void Write(string path, uint firstChunk, uint lastChunk)
    {
        try
        {
            using var handle = File.OpenHandle(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete);
            NativeFile.WriteBack(handle, firstChunk * (long)PageMap.ChunkLength, (lastChunk - firstChunk + 1L) * PageMap.ChunkLength);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // The file was dropped. An I/O error can be ignored too, because a page that the disk loses fails its checksum when it is read.
        }
    }
}
