using Redoubt.Protocol;
using Redoubt.Wal;

namespace Redoubt.Archive.Targets;

/// <summary>The result of a <see cref="TimeSearch"/> in the archived log after one base backup.</summary>
/// <param name="Point">The LSN that was found; invalid if it is not after the base backup.</param>
/// <param name="Time">Time of the transaction that ends there (<c>TimestampTz</c>); 0: there is none.</param>
internal sealed record ArchivedTime(Lsn Point, long Time)
{
    /// <summary>Searches group 0, which has the ends of all transactions.</summary>
    /// <param name="completeAt">An LSN below which all commits up to the target time lie; null if none is known.</param>
    /// <returns>Null when the log is not known to reach the time.</returns>
    /// <exception cref="ArchiveException">Log is missing or damaged.</exception>
    public static async Task<ArchivedTime?> FindAsync(
        VolumeArchive archive, BaseManifest start, DateTimeOffset target, ulong? completeAt, CancellationToken cancellation)
    {
        long wanted = TransactionTime.Of(target), newest = start.Time;
        ulong end = start.GroupEnd;
        var earlier = new Stack<LogObject>();
        var search = new TimeSearch(target);
        await foreach (var piece in LogChain.FollowAsync(archive, 0, start.GroupEnd, cancellation).ConfigureAwait(false))
        {
            newest = Math.Max(newest, piece.Time);
            end = piece.To;
            if (piece.Time > wanted && await SearchAsync(piece).ConfigureAwait(false) is { Next: not null } over)
            {
                search = over;
                break;
            }

            earlier.Push(piece);
        }

        if (search.Next is null && newest != wanted && !(end >= completeAt))
        {
            return null;
        }

        // Object names do not show prepared transactions, so the pieces since the last transaction are read.
        while (!search.Point.IsValid && earlier.TryPop(out var piece))
        {
            search = await SearchAsync(piece).ConfigureAwait(false);
        }

        return new ArchivedTime(search.Point, search.Time);

        async Task<TimeSearch> SearchAsync(LogObject piece) =>
            Search(await archive.ReadLogAsync(piece, cancellation).ConfigureAwait(false), start.GroupEnd, target);
    }

    private static TimeSearch Search(ReadOnlyMemory<byte> frames, ulong after, DateTimeOffset target)
    {
        var search = new TimeSearch(target);
        foreach (var frame in LogFrames.Split(frames))
        {
            foreach (var entry in LogFrame.Checked(frame.Span).Entries)
            {
                if (entry.End.Value > after && !search.Take(entry))
                {
                    return search;
                }
            }
        }

        return search;
    }
}
