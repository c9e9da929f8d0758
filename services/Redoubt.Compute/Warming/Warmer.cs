using System.Diagnostics;
using System.Numerics;
using Redoubt.Compute.Cache;
using Redoubt.Compute.Pages;
using Redoubt.Wal;

namespace Redoubt.Compute.Warming;

/// <summary>Fetches a working set into the holes of its files, hottest first, while the cache has spare room. It runs once.</summary>
internal sealed class Warmer(LocalCache cache, PageFetcher fetcher, WarmingMetrics metrics, ILogger logger)
{
    private const int Threads = 4;
    private const int BatchPages = 4 * ExtentKey.Pages;

    /// <summary>How long a batch gives way to clients' misses. They never end under load: warming is what ends them.</summary>
    private const int YieldMs = 2;

    /// <summary>Colder extents were scanned a few times or read long ago. There can be many, and they must not slow clients.</summary>
    private const int LukewarmHeat = 8;

    /// <summary>After a batch of such extents, a thread rests this many times as long as the batch took.</summary>
    private const int LukewarmRest = 9;
    private const int LongestRestMs = 1_000;

    /// <summary>A batch that storage does not serve in this many attempts (three seconds) is left to the clients' own reads.</summary>
    private const int MostAttempts = 6;
    private const int FirstRetryMs = 100;

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(10);

    private readonly Lock _gate = new();
    private Queue<HotExtent> _queue = [];
    private long _remaining;
    private long _warmed;
    private long _unavailable;

    /// <summary>Ends when all is cached, the cache is full or <paramref name="stop"/> says so. It throws nothing.</summary>
    public async Task RunAsync(WorkingSet list, CancellationToken stop)
    {
        if (list.Pages == 0)
        {
            return;
        }

        long began = Stopwatch.GetTimestamp();
        _queue = new Queue<HotExtent>(list.HottestFirst());
        _remaining = _queue.Sum(e => (long)BitOperations.PopCount(e.PagesToFetch));
        metrics.Remaining.Set(_remaining);
        try
        {
            while (!cache.IsMeasured)
            {
                await Task.Delay(Pause, stop).ConfigureAwait(false);
            }

            await Task.WhenAll(Enumerable.Range(0, Threads).Select(_ => Task.Factory.StartNew(
                () => Work(stop), stop, TaskCreationOptions.LongRunning, TaskScheduler.Default))).ConfigureAwait(false);
            stop.ThrowIfCancellationRequested();
            logger.Warmed(_warmed, (long)Stopwatch.GetElapsedTime(began).TotalMilliseconds, _remaining, _unavailable);
        }
        catch (Exception e)
        {
            // Any failure of warming costs only time, never data.
            if (!stop.IsCancellationRequested)
            {
                logger.WarmingFailed(e.Message);
            }
        }

        lock (_gate)
        {
            metrics.Remaining.Set(_remaining = 0);
        }
    }

    private void Work(CancellationToken stop)
    {
        using var filler = cache.NewFiller(fetcher);
        filler.WaitsForDisk = () => !stop.IsCancellationRequested && cache.KeepsPages;
        var batch = new PageKey[BatchPages];
        while (Take(batch) is ( > 0 and var count, var isLukewarm))
        {
            for (int waited = 0; waited < YieldMs && fetcher.Waiting > 0; waited++)
            {
                Thread.Sleep(1);
            }

            long began = Stopwatch.GetTimestamp();
            if (!TryFill(filler, batch.AsSpan(0, count), stop))
            {
                return;
            }

            lock (_gate)
            {
                metrics.Remaining.Set(_remaining -= count);
            }

            if (isLukewarm)
            {
                stop.WaitHandle.WaitOne((int)Math.Min(Stopwatch.GetElapsedTime(began).TotalMilliseconds * LukewarmRest, LongestRestMs));
            }
        }
    }

    /// <returns>False when warming has to end.</returns>
    private bool TryFill(HoleFiller filler, ReadOnlySpan<PageKey> pages, CancellationToken stop)
    {
        for (int attempt = 1; !stop.IsCancellationRequested && cache.HasSpareRoom; attempt++)
        {
            try
            {
                int put = filler.Fill(pages);
                Interlocked.Add(ref _warmed, put);
                metrics.Warmed.Inc(put);
                return true;
            }
            catch (PageUnavailableException) when (attempt < MostAttempts)
            {
                stop.WaitHandle.WaitOne(FirstRetryMs << (attempt - 1));
            }
            catch (PageUnavailableException)
            {
                Interlocked.Add(ref _unavailable, pages.Length);
                return true;
            }
        }

        return false;
    }

    /// <summary>Fills the batch with the pages of the next extents, in key order. The batch is lukewarm if all those extents are.</summary>
    private (int Count, bool IsLukewarm) Take(PageKey[] batch)
    {
        int count = 0;
        bool isLukewarm = true;
        lock (_gate)
        {
            while (_queue.TryPeek(out var extent) && count + BitOperations.PopCount(extent.PagesToFetch) <= batch.Length)
            {
                isLukewarm &= extent.Heat < LukewarmHeat;
                for (ulong pages = _queue.Dequeue().PagesToFetch; pages != 0; pages &= pages - 1)
                {
                    batch[count++] = extent.Key.Page(BitOperations.TrailingZeroCount(pages));
                }
            }
        }

        batch.AsSpan(0, count).Sort();
        return (count, isLukewarm);
    }
}
