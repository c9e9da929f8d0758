using System.Runtime.CompilerServices;

namespace Redoubt.Archive;

/// <summary>
/// Lists a group's log. A store returns a long listing in pages, each of which needs the answer before it. Names begin with an LSN,
/// so from the third page on several LSN ranges are listed concurrently.
/// </summary>
public static class LogListing
{
    private const int Ranges = 8;

    /// <summary>A wait for the store before this many names is not taken for the end of a page.</summary>
    private const int ShortestPage = 100;

    /// <summary>A range that turns out denser than expected ends after so many pages, which bounds memory.</summary>
    private const int MostPagesInRange = 4;

    /// <summary>The objects that end at or after an LSN, in the order of their names.</summary>
    public static async IAsyncEnumerable<ListedLog> ListAsync(
        VolumeArchive archive, int group, ulong from, [EnumeratorCancellation] CancellationToken cancellation)
    {
        int count = 0, page = 0;
        ulong first = 0;
        LogObject last = default;
        await using (var names = archive.ListLogAsync(group, LogObject.Before(group, from), cancellation).GetAsyncEnumerator(cancellation))
        {
            while (page == 0 || count < 2 * page)
            {
                // The page size is the number of names after which the enumerator first has to wait for the store.
                var next = names.MoveNextAsync();
                page = page == 0 && count >= ShortestPage && !next.IsCompleted ? count : page;
                if (!await next.ConfigureAwait(false))
                {
                    yield break;
                }

                last = names.Current.Piece;
                first = count++ == 0 ? last.To : first;
                yield return names.Current;
            }
        }

        while (true)
        {
            // A little less than a page, so that most ranges take one request. The last range has no upper bound.
            ulong span = 1 + (ulong)(0.9 * page * (last.To - first) / count);
            ulong start = last.To;
            ulong Bound(int i) => i == Ranges ? ulong.MaxValue : ulong.CreateSaturating(start + ((UInt128)span * (uint)i));
            var ranges = await Task.WhenAll(Enumerable.Range(0, Ranges).Select(i => RangeAsync(
                archive,
                group,
                i == 0 ? last.Name : LogObject.Before(group, Bound(i)),
                Bound(i + 1),
                i == Ranges - 1 ? page : MostPagesInRange * page,
                cancellation))).ConfigureAwait(false);
            count = 0;
            first = start;
            foreach (var (pieces, end) in ranges)
            {
                foreach (var listed in pieces)
                {
                    last = listed.Piece;
                    count++;
                    yield return listed;
                }

                // The later ranges are dropped if this one did not reach its bound. They may have been listed after more log was stored,
                // and would leave a hole.
                if (end == RangeEnd.Listing)
                {
                    yield break;
                }

                if (end == RangeEnd.Count)
                {
                    break;
                }
            }
        }
    }

    private static async Task<(List<ListedLog> Pieces, RangeEnd End)> RangeAsync(
        VolumeArchive archive, int group, string after, ulong below, int most, CancellationToken cancellation)
    {
        var pieces = new List<ListedLog>();
        await foreach (var listed in archive.ListLogAsync(group, after, cancellation).ConfigureAwait(false))
        {
            if (listed.Piece.To >= below && below != ulong.MaxValue)
            {
                return (pieces, RangeEnd.Bound);
            }

            pieces.Add(listed);
            if (pieces.Count == most)
            {
                return (pieces, RangeEnd.Count);
            }
        }

        return (pieces, RangeEnd.Listing);
    }

    private enum RangeEnd
    {
        /// <summary>The range was listed up to its upper bound.</summary>
        Bound,
        /// <summary>The limit on the number of names was reached first.</summary>
        Count,
        /// <summary>The store has no more names.</summary>
        Listing,
    }
}
