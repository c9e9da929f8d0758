using System.Diagnostics;
using Redoubt.Protocol;
using Redoubt.Storage.Pages;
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
        VolumeOptions options, int group, PageStore store, Source log, SnapshotPin begin, SeedingProgress progress, CancellationToken cancellation)
    {
        if (log.End <= begin.At)
        {
            return begin;
        }

        using var batch = new ApplyBatch(store, new GroupRouter(options.Shape.Groups), group, options.PgVersion, new PageHeat(options.Node.CoalesceAfter))
        {
            AwaitPages = log.AwaitPages,
        };
        var (end, start) = (batch.Applied, begin.RecordStart);
        long flushed = Stopwatch.GetTimestamp();
        progress.Applied(group, begin.At, end, log.End);

        // The last entry that was applied is read again: it says where its record starts.
        await using var frames = log.ReadAsync(end > begin.GroupEnd ? end - 1 : 0, cancellation).GetAsyncEnumerator(cancellation);
        while (await NextAsync().ConfigureAwait(false))
        {
            (end, start) = Apply(batch, frames.Current.Span, log.End, end, start);
            progress.Applied(group, begin.At, end, log.End);
            if (Stopwatch.GetElapsedTime(flushed) > FlushEvery)
            {
                Flush();
            }
        }

        batch.Commit();
        return begin with { At = log.End, GroupEnd = end, RecordStart = start };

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

    /// <summary>The log to apply.</summary>
    /// <param name="End">As <see cref="IVolumePages.LogEnd"/>.</param>
    /// <param name="ReadAsync">As <see cref="IVolumePages.LogAsync"/>.</param>
    /// <param name="AwaitPages">As <see cref="ApplyBatch.AwaitPages"/>.</param>
    internal sealed record Source(ulong End, Func<ulong, CancellationToken, IAsyncEnumerable<ReadOnlyMemory<byte>>> ReadAsync, Action<Wal.DatabaseId>? AwaitPages = null);
}
