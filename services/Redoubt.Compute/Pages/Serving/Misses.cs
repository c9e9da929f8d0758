using System.Buffers;
using System.Diagnostics;
using Redoubt.Compute.Cache;
using Redoubt.Compute.Pages.Shim;
using Redoubt.Protocol;
using Redoubt.Wal;

namespace Redoubt.Compute.Pages.Serving;

/// <summary>Answers PostgreSQL's reads of pages that are not in their files. Reads that arrive together share a request.</summary>
internal sealed class Misses(
    PageFetcher fetcher, SpilledFiles? spilled, Admission? admission, WorkerPool workers, PageMetrics metrics, ILogger logger)
{
    private const int Size = PageRedo.PageSize;
    private const int Header = ShimConnection.ReplyLength;

    /// <summary>A reply of this many pages fits its socket's buffer, so a stopped process keeps no other waiting.</summary>
    private const int MostShared = 8;

    /// <summary>Splits the requests into batches, and answers the last batch on this thread and the others on worker threads.</summary>
    public void Answer(List<ShimRequest> requests)
    {
        while (requests.Count > 0)
        {
            var batch = TakeBatch(requests);
            if (requests.Count == 0)
            {
                AnswerBatch(batch);
            }
            else
            {
                Start(batch);
            }
        }
    }

    private static bool CanShare(in ShimRequest request) =>
        request is { OtherPath: null, Count: > 0 and <= MostShared, First.Fork: not Fork.FreeSpaceMap }
            and ({ AtLeast: 0 } or { First.Fork: Fork.Main });

    /// <summary>Removes and returns the first read, along with those that can share a request to the same copy with it.</summary>
    private List<ShimRequest> TakeBatch(List<ShimRequest> requests)
    {
        var first = requests[0];
        var batch = new List<ShimRequest>(requests.Count) { first };
        var route = fetcher.RouteOf(first.First);
        int pages = first.Count, kept = 0;
        for (int i = 1; i < requests.Count; i++)
        {
            var next = requests[i];
            if (CanShare(first) && CanShare(next) && pages + next.Count <= PageStream.MaxPages
                && fetcher.RouteOf(next.First) == route)
            {
                batch.Add(next);
                pages += next.Count;
            }
            else
            {
                requests[kept++] = next;
            }
        }

        requests.RemoveRange(kept, requests.Count - kept);
        return batch;
    }

    private void Start(List<ShimRequest> batch)
    {
        if (!workers.TryRun(() => AnswerBatch(batch)))
        {
            AnswerBatch(batch);
        }
    }

    private void AnswerBatch(List<ShimRequest> batch)
    {
        int pages = 0;
        batch.ForEach(request => pages += request.Count);
        byte[] buffer = ArrayPool<byte>.Shared.Rent(Header + (pages * Size));
        using var activity = Tracing.Source.StartActivity("get pages", ActivityKind.Client);
        activity?.SetTag("redoubt.pages", pages);
        try
        {
            if (batch.Count == 1)
            {
                AnswerOne(batch[0], buffer, activity);
            }
            else if (!TryAnswerTogether(batch, pages, buffer))
            {
                // One page that no copy can serve must not fail the other reads.
                batch.ForEach(request => Start([request]));
            }
        }
        catch (Exception e)
        {
            // The processes see their connections end and ask again.
            batch.ForEach(request => request.Connection.Break());
            if (e is not (ObjectDisposedException or InvalidOperationException))
            {
                logger.PageServerFailed(e);
            }
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(buffer);
        }
    }

    private bool TryAnswerTogether(List<ShimRequest> batch, int pages, Span<byte> buffer)
    {
        Span<PageKey> keys = stackalloc PageKey[pages];
        Span<ulong> atLeast = stackalloc ulong[pages];
        int next = 0;
        ulong left;
        foreach (var request in batch)
        {
            for (uint i = 0; i < request.Count; i++)
            {
                atLeast[next] = request.AtLeast;
                keys[next++] = request.First with { Block = request.First.Block + i };
            }
        }

        try
        {
            left = fetcher.Get(keys, buffer.Slice(Header, pages * Size), waits: false, atLeast);
        }
        catch (PageUnavailableException)
        {
            return false;
        }

        metrics.Pages.Inc(pages);
        metrics.Shared.Inc(batch.Count);
        foreach (var request in batch)
        {
            // Each reply's header overwrites the end of the reply before it, which has been sent.
            request.Connection.SendPages(buffer[..(Header + (request.Count * Size))], Keeps(request, left));
            left >>= request.Count;
            buffer = buffer[(request.Count * Size)..];
            Observe(request);
        }

        return true;
    }

    private void AnswerOne(in ShimRequest request, byte[] buffer, Activity? activity)
    {
        var pages = buffer.AsMemory(Header, request.Count * Size);
        uint status = 0;
        ulong left = 0;
        try
        {
            if (request.Count > 0 && request.OtherPath is null)
            {
                left = fetcher.Get(request.First, request.Count, pages, request.AtLeast);
                metrics.Pages.Inc(request.Count);
            }
            else if (request.Count == 0 || spilled?.TryGet(request.OtherPath!, request.First.Block, request.Count, pages.Span) != true)
            {
                status = ShimConnection.Invalid;
            }
        }
        catch (PageUnavailableException e)
        {
            logger.PagesUnavailable(request.First, request.Count, e.Message);
            activity?.SetStatus(ActivityStatusCode.Error, e.Message);
            status = ShimConnection.Unavailable;
        }

        if (status == 0)
        {
            request.Connection.SendPages(buffer.AsSpan(0, Header + pages.Length), Keeps(request, left));
        }
        else
        {
            request.Connection.SendStatus(status);
        }

        Observe(request);
    }

    /// <summary>Whether pgshim should cache the reply. A page left by a crash was cached already, so it takes no more space.</summary>
    private bool Keeps(in ShimRequest request, ulong left) =>
        request is not { Count: 1, OtherPath: null } || (left & 1) != 0 || admission?.Admits(request.First) != false;

    private void Observe(in ShimRequest request) => metrics.Seconds.Observe(Stopwatch.GetElapsedTime(request.ReceivedAt).TotalSeconds);
}
