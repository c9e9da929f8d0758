using System.Diagnostics;
using Redoubt.Protocol;
using Redoubt.Storage.Pages;
using Redoubt.Storage.Rocks;
using Redoubt.Storage.Snapshots;

namespace Redoubt.Storage.Restore;

/// <summary>Applies the log behind a base to the page store of a segment that is being made. Pages need not be there for that.</summary>
internal static class SeedingLog
{
    /// <summary>A crash loses no more work than this.</summary>
    private static readonly TimeSpan FlushEvery = TimeSpan.FromSeconds(5);

    /// <summary>Goes on behind the LSN that the store has applied.</summary>
    /// <returns>Where the segment begins then.</returns>
    public static async Task<SnapshotPin> ApplyAsync(
        StorageOptions options, int group, PageStore store, IVolumePages pages, SnapshotPin begin, SeedingProgress progress, CancellationToken cancellation)
    {
        if (pages.LogEnd <= begin.At)
        {
            return begin;
        }

        using var batch = new ApplyBatch(store, new GroupRouter(options.Shape.Groups), group, options.PgVersion, new PageHeat(options.CoalesceAfter))
        {
            AwaitPages = () => CopyAll(store, pages, begin.At, progress, cancellation),
        };
        var (end, start) = (batch.Applied, begin.RecordStart);
        long flushed = Stopwatch.GetTimestamp();
        progress.Applied(group, begin.At, end, pages.LogEnd);

        // The last entry that was applied is read again: it says where its record starts.
        await using var frames = pages.LogAsync(end > begin.GroupEnd ? end - 1 : 0, cancellation).GetAsyncEnumerator(cancellation);
        while (await NextAsync().ConfigureAwait(false))
        {
            (end, start) = Apply(batch, frames.Current.Span, pages.LogEnd, end, start);
            progress.Applied(group, begin.At, end, pages.LogEnd);
            if (Stopwatch.GetElapsedTime(flushed) > FlushEvery)
            {
                Flush();
            }
        }

        batch.Commit();
        return begin with { At = pages.LogEnd, GroupEnd = end, RecordStart = start };

        async ValueTask<bool> NextAsync()
        {
            try
            {
                cancellation.ThrowIfCancellationRequested();
                return await frames.MoveNextAsync().ConfigureAwait(false);
            }
            catch
            {
                Flush();
                throw;
            }
        }

        void Flush()
        {
            batch.Commit();
            store.Flush();
            flushed = Stopwatch.GetTimestamp();
        }
    }

    private static (ulong End, ulong Start) Apply(ApplyBatch batch, ReadOnlySpan<byte> frame, ulong limit, ulong end, ulong start)
    {
        foreach (var entry in LogFrame.Checked(frame).Entries)
        {
            if (entry.End.Value > end && entry.End.Value <= limit)
            {
                if (entry.PrevEnd.Value != end)
                {
                    throw new LogFrameException($"entry {entry.End} follows {entry.PrevEnd}, but {new Wal.Lsn(end)} is applied");
                }

                batch.Add(entry);
                end = entry.End.Value;
            }

            start = entry.End.Value == end ? entry.Start.Value : start;
        }

        return (end, start);
    }

    /// <summary>A database is copied, by files: all pages that it may have are needed now.</summary>
    private static void CopyAll(PageStore store, IVolumePages pages, ulong at, SeedingProgress progress, CancellationToken cancellation)
    {
        if (store.Get(StoreKeys.Hydrated) is null)
        {
            return;
        }

        using var batch = new WriteBatch();
        foreach (var chunk in pages.AllAsync(default, cancellation).ToBlockingEnumerable(cancellation))
        {
            StoreRows.PutImages(batch, at, chunk.Keys.Span, chunk.Pages.Span);
            store.Write(batch);
            batch.Clear();
            progress.Copied(chunk.Pages.Length);
        }

        batch.Delete(StoreKeys.Hydrated);
        store.Write(batch);
    }
}
