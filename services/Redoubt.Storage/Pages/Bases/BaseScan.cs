using System.Runtime.CompilerServices;
using System.Threading.Channels;
using Redoubt.Protocol;

namespace Redoubt.Storage.Pages.Bases;

/// <summary>Lists pages over any base. What a remote base has passes through memory, and is not stored.</summary>
internal static class BaseScan
{
    /// <summary>Whether a view can list and read a range without fetched pages.</summary>
    public static bool IsLocal(this IPageBase pages, KeyRange range) => pages.Remote?.Local.Covers(range) ?? true;

    /// <summary>Divides all keys into ascending ranges, each with what a view needs to list and read it.</summary>
    /// <exception cref="Chain.SegmentNotReadyException">The source does not answer.</exception>
    public static async IAsyncEnumerable<(KeyRange Range, FetchedPages? Fetched)> ScanAsync(
        this IPageBase pages, Partitions wanted, [EnumeratorCancellation] CancellationToken cancellation)
    {
        var rest = KeyRange.All;
        if (pages.Remote is { Mark: var mark } remote)
        {
            yield return (rest with { End = mark.LocalBelow }, null);
            rest = rest.NotBelow(mark.LocalBelow);

            var chunks = Channel.CreateBounded<FetchedPages>(1);
            using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
            var fetching = FetchAsync(remote, mark, wanted, chunks.Writer, stop.Token);
            try
            {
                await foreach (var fetched in chunks.Reader.ReadAllAsync(cancellation).ConfigureAwait(false))
                {
                    yield return (fetched.Range, fetched);
                    rest = rest.NotBelow(fetched.Range.End);
                }

                await fetching.ConfigureAwait(false);
            }
            finally
            {
                await stop.CancelAsync().ConfigureAwait(false);
                await fetching.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }

        // If the source ended early and the base is still remote, the view refuses this.
        yield return (rest, null);
    }

    private static async Task FetchAsync(
        RemoteBase remote, HydrationMark done, Partitions wanted, ChannelWriter<FetchedPages> chunks, CancellationToken cancellation)
    {
        try
        {
            await remote.AskAsync("a part of the volume", async source =>
            {
                await foreach (var chunk in source.AllAsync(done.Cursor, wanted, cancellation).ConfigureAwait(false))
                {
                    await chunks.WriteAsync(new FetchedPages(done.LocalBelow, wanted, chunk), cancellation).ConfigureAwait(false);
                    done = done.After(chunk);
                    if (chunk.IsLast)
                    {
                        break;
                    }
                }
            }, cancellation).ConfigureAwait(false);
        }
        finally
        {
            chunks.Complete();
        }
    }
}
