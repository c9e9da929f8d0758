using System.Runtime.CompilerServices;
using System.Threading.Channels;
using Redoubt.Protocol;
using Redoubt.Wal;

namespace Redoubt.Storage.Pages.Bases;

/// <summary>Scans pages over any base. Pages of a remote base pass through memory, and are not stored.</summary>
internal static class BaseScan
{
    /// <summary>Whether a view can list and read a range without fetched pages.</summary>
    public static bool IsLocal(this IPageBase pages, KeyRange range) => pages.Remote?.Local.Covers(range) ?? true;

    /// <summary>Divides some keys, or all, into ascending ranges, each with what a view needs to list and read it.</summary>
    /// <exception cref="Chain.SegmentNotReadyException">The source does not answer.</exception>
    public static async IAsyncEnumerable<(KeyRange Range, FetchedPages? Fetched)> ScanAsync(
        this IPageBase pages, Partitions wanted, [EnumeratorCancellation] CancellationToken cancellation, KeyRange? within = null)
    {
        var rest = within ?? KeyRange.All;
        if (pages.Remote is { LocalBelow: var local } remote && !rest.NotBelow(local).IsEmpty)
        {
            yield return (rest.Below(local), null);
            rest = rest.NotBelow(local);

            var chunks = Channel.CreateBounded<FetchedPages>(1);
            using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
            var fetching = FetchAsync(remote, rest, wanted, chunks.Writer, stop.Token);
            try
            {
                await foreach (var fetched in chunks.Reader.ReadAllAsync(cancellation).ConfigureAwait(false))
                {
                    yield return (rest.Below(fetched.Range.End), fetched);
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

        // This is the rest, which is normally empty or local. If the source ended early and the base is still remote, the view refuses it.
        yield return (rest, null);
    }

    /// <summary>A key close below another, or one that no page has.</summary>
    private static byte[] CursorBefore(in PageKey key) => PageKeys.Encode(key switch
    {
        { Block: > 0 } => key with { Block = key.Block - 1 },
        { Fork: > Fork.Main } => key with { Fork = key.Fork - 1, Block = uint.MaxValue },
        { Rel.RelNumber: > 0 } => new PageKey(key.Rel with { RelNumber = key.Rel.RelNumber - 1 }, Fork.Init, uint.MaxValue),
        _ => key,
    });

    private static async Task FetchAsync(
        RemoteBase remote, KeyRange rest, Partitions wanted, ChannelWriter<FetchedPages> chunks, CancellationToken cancellation)
    {
        try
        {
            await remote.AskAsync("a part of the volume", async source =>
            {
                await foreach (var chunk in source.AllAsync(CursorBefore(rest.First), wanted, cancellation).ConfigureAwait(false))
                {
                    var fetched = new FetchedPages(rest.First, wanted, chunk);
                    await chunks.WriteAsync(fetched, cancellation).ConfigureAwait(false);
                    rest = rest.NotBelow(fetched.Range.End);
                    if (rest.IsEmpty)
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
