using System.Runtime.CompilerServices;
using Redoubt.Storage.Archiving;
using Redoubt.Wal;

namespace Redoubt.Storage.Shards;

/// <summary>Merges the pages of two shards in key order, without copying them.</summary>
internal static class PageMerge
{
    /// <summary>Merges two sequences of chunks. Each must be in key order, and they must have no key in common.</summary>
    public static async IAsyncEnumerable<BasePages> MergeAsync(
        IAsyncEnumerable<BasePages> first, IAsyncEnumerable<BasePages> second, [EnumeratorCancellation] CancellationToken cancellation)
    {
        await using var one = first.GetAsyncEnumerator(cancellation);
        await using var other = second.GetAsyncEnumerator(cancellation);
        IAsyncEnumerator<BasePages>[] sources = [one, other];
        BasePages?[] heads = [await NextAsync(one).ConfigureAwait(false), await NextAsync(other).ConfigureAwait(false)];
        while (heads is not [null, null])
        {
            int lower = heads is [null, _] || (heads is [{ } a, { } b] && KeyOf(b, 0).CompareTo(KeyOf(a, 0)) < 0) ? 1 : 0;
            var (head, limit) = (heads[lower]!.Value, heads[1 - lower]);
            int all = head.ChangedAt.Length, count = 1;
            while (count < all && (limit is null || KeyOf(head, count).CompareTo(KeyOf(limit.Value, 0)) < 0))
            {
                count++;
            }

            yield return Slice(head, 0, count);
            heads[lower] = count < all ? Slice(head, count, all - count) : await NextAsync(sources[lower]).ConfigureAwait(false);
        }
    }

    private static PageKey KeyOf(BasePages pages, int index) => PageKey.Read(pages.Keys.Span[(index * PageKey.EncodedLength)..]);

    private static BasePages Slice(BasePages pages, int first, int count) => new(
        pages.Keys.Slice(first * PageKey.EncodedLength, count * PageKey.EncodedLength),
        pages.Pages.Slice(first * PageRedo.PageSize, count * PageRedo.PageSize),
        pages.ChangedAt.Slice(first, count));

    private static async Task<BasePages?> NextAsync(IAsyncEnumerator<BasePages> source)
    {
        while (await source.MoveNextAsync().ConfigureAwait(false))
        {
            if (!source.Current.Keys.IsEmpty)
            {
                return source.Current;
            }
        }

        return null;
    }
}
