using System.Buffers;
using Redoubt.Compute.Cache;
using Redoubt.Compute.Postgres;
using Redoubt.Processes;
using Redoubt.Processes.PageMaps;
using Redoubt.Wal;

namespace Redoubt.Compute.Unlogged;

/// <summary>Writes the unlogged relations of a clean stop into a new data directory: all of them, or none.</summary>
internal sealed class UnloggedRestore(DataDirectory directory, UnloggedFiles files, PageFetcher fetcher)
{
    private const int ChunksAtOnce = 8;

    /// <summary>Records that free the stored pages of unlogged relations. Each is made when the one before is applied.</summary>
    public static IEnumerable<MadeRecord> Discard(ForkSizes forks, ControlState control) => forks
        .Where(fork => fork is { Fork: < Fork.Init, Blocks: > 0 } && forks.IsUnlogged(fork.Rel)).All.ToArray()
        .Select(fork => KeptPages.Truncate(control, fork.Rel, fork.Fork, 0));

    /// <returns>False if the pages in storage do not match the list's hashes. All files are then deleted again.</returns>
    /// <exception cref="IOException">The relations do not fit on the disk.</exception>
    public async Task<bool> RunAsync(UnloggedList list, CancellationToken stop)
    {
        EnsureFreeSpace(list.Forks.Values.Sum(fork => (long)fork.Blocks) * PageRedo.PageSize);
        var segments = list.Forks
            .SelectMany(fork => Enumerable.Range(0, (int)StoredFork.SegmentOf(Math.Max(0, fork.Value.Hashes.Length - 1)) + 1)
                .Select(segment => (Fork: fork.Key, Number: (uint)segment)))
            .ToList();
        segments.ForEach(segment => directory.WriteFile(files.NameOf(segment.Fork, segment.Number), []));

        bool isIntact = true;
        var chunks = list.Forks.SelectMany(fork => Enumerable.Range(0, fork.Value.Hashes.Length).Select(i => (fork.Key, fork.Value, i)));
        var parallel = new ParallelOptions { MaxDegreeOfParallelism = ChunksAtOnce, CancellationToken = stop };
        await Parallel.ForEachAsync(chunks, parallel, (chunk, _) =>
        {
            if (Volatile.Read(ref isIntact) && !TryFetch(chunk.Key, chunk.Value, chunk.i))
            {
                Volatile.Write(ref isIntact, false);
            }

            return ValueTask.CompletedTask;
        }).ConfigureAwait(false);

        foreach (string name in segments.Select(segment => files.NameOf(segment.Fork, segment.Number)))
        {
            directory.Map!.SetLength(name, new FileInfo(Path.Combine(directory.Root, name)).Length);
            if (!isIntact)
            {
                directory.Map.Forget(name);
            }
        }

        if (!isIntact)
        {
            segments.ForEach(segment => File.Delete(files.PathOf(segment.Fork, segment.Number)));
            return false;
        }

        if (list.Generation.Length > 0)
        {
            directory.WriteFile(UnloggedFiles.GenerationPath, list.Generation);
        }

        return true;
    }

    private void EnsureFreeSpace(long bytes)
    {
        if (FreeBytes() < 2 * bytes)
        {
            directory.DeleteDiscarded(TimeSpan.Zero);
        }

        if (FreeBytes() < bytes)
        {
            throw new IOException($"The unlogged tables need {bytes >> 20} MiB, more than the compute's disk has free; enlarge the cache.");
        }
    }

    private long FreeBytes() => NativeFile.Room(directory.Root).Free;

    private bool TryFetch(PageKey key, StoredFork fork, int chunk)
    {
        Span<PageKey> keys = stackalloc PageKey[fork.PagesOf(chunk)];
        for (int i = 0; i < keys.Length; i++)
        {
            keys[i] = key with { Block = ((uint)chunk * StoredFork.ChunkPages) + (uint)i };
        }

        byte[] buffer = ArrayPool<byte>.Shared.Rent(StoredFork.ChunkLength);
        var pages = buffer.AsSpan(0, keys.Length * PageRedo.PageSize);
        fetcher.Get(keys, pages, waits: true);
        string path = files.PathOf(key, StoredFork.SegmentOf(chunk));
        using (var file = File.OpenHandle(path, FileMode.Open, FileAccess.Write, FileShare.ReadWrite))
        {
            RandomAccess.Write(file, pages, StoredFork.OffsetOf(chunk));
        }

        var id = FileId.Of(files.NameOf(key, StoredFork.SegmentOf(chunk)));
        directory.Map!.Pin(id, StoredFork.OffsetOf(chunk) / PageRedo.PageSize, pages);
        bool isIntact = StoredFork.Hash(pages) == fork.Hashes[chunk];
        ArrayPool<byte>.Shared.Return(buffer);
        return isIntact;
    }
}
