using System.Runtime.CompilerServices;
using Redoubt.Wal;

namespace Redoubt.Archive;

/// <summary>Follows a group's log through the pieces of an archive.</summary>
public static class LogChain
{
    /// <summary>Names by which a merged object may be listed behind the first piece that it replaces.</summary>
    internal const int Lookahead = 2 * LogMerger.DefaultRunLength;

    /// <summary>The pieces that continue the log from a position on, one after the other without a gap; of pieces that overlap as many as are needed.</summary>
    /// <param name="archive">Of the volume.</param>
    /// <param name="group">Protection group.</param>
    /// <param name="from">End of an entry of the group.</param>
    /// <param name="cancellation">Ends it.</param>
    /// <exception cref="ArchiveException">There is later log, but the one that follows is missing.</exception>
    public static IAsyncEnumerable<LogObject> FollowAsync(VolumeArchive archive, int group, ulong from, CancellationToken cancellation) =>
        ListAsync(archive, group, from, cancellation).Select(listed => listed.Piece);

    /// <summary>The same with their sizes. A merged object is taken in place of the small ones that are listed before it.</summary>
    /// <exception cref="ArchiveException">There is later log, but the one that follows is missing.</exception>
    public static async IAsyncEnumerable<ListedLog> ListAsync(
        VolumeArchive archive, int group, ulong from, [EnumeratorCancellation] CancellationToken cancellation)
    {
        var pending = new LinkedList<(ListedLog Listed, ulong After)>();
        ulong end = from, at = from;
        ulong? beyondGap = null;
        await foreach (var listed in LogListing.ListAsync(archive, group, from, cancellation).ConfigureAwait(false))
        {
            var piece = listed.Piece;
            if (piece.From > end)
            {
                // It is a gap only if no object with a later name begins before it.
                beyondGap = Math.Min(beyondGap ?? ulong.MaxValue, piece.From);
            }
            else if (piece.To > end || piece.At > at)
            {
                ulong after = end;
                while (pending.Last is { Value: var last } && piece.From <= last.After && piece.At >= last.Listed.Piece.At)
                {
                    after = last.After;
                    pending.RemoveLast();
                }

                pending.AddLast((listed, after));
                (end, at, beyondGap) = (piece.To, piece.At, null);
            }

            while (pending.Count > (beyondGap is null ? Lookahead : 0))
            {
                yield return pending.First!.Value.Listed;
                pending.RemoveFirst();
            }
        }

        foreach (var (listed, _) in pending)
        {
            yield return listed;
        }

        if (beyondGap is { } next)
        {
            throw new ArchiveException(
                $"the archive lacks the WAL of group {group} from {new Lsn(end)} to {new Lsn(next)}; points in time up to {new Lsn(end)} can be restored");
        }
    }
}
