using Redoubt.Archive;
using Redoubt.Wal;

namespace Redoubt.Tools.Bench.Archiving;

/// <summary>How far an archive was behind, told by its objects alone: each piece of log says in its name when the newest transaction in it ended, and the store when it was there.</summary>
internal static class ArchiveLag
{
    private static readonly TimeSpan Step = TimeSpan.FromMilliseconds(50);

    /// <summary>At each moment between two: how old the newest transaction in the archive was, ms. So much would have been lost with all disks then.</summary>
    /// <param name="pieces">Log of group 0 with the time at which each piece was there, in the order of the log.</param>
    /// <param name="from">Transactions end all the time from then on.</param>
    /// <param name="to">Until then.</param>
    public static IReadOnlyList<double> Between(IReadOnlyList<(LogObject Piece, DateTimeOffset Written)> pieces, DateTimeOffset from, DateTimeOffset to)
    {
        var lags = new List<double>();
        int next = 0;
        long newest = 0;
        for (var at = from; at < to; at += Step)
        {
            for (; next < pieces.Count && pieces[next].Written <= at; next++)
            {
                newest = Math.Max(newest, pieces[next].Piece.Time);
            }

            lags.Add(Math.Max(0, (at - TransactionTime.ToMoment(newest)).TotalMilliseconds));
        }

        return lags;
    }
}
