namespace Redoubt.Compute.Pages;

/// <summary>When a read asks another segment as well, because those that were asked are slow. One rule for pages and for all else that is read.</summary>
public static class Hedging
{
    /// <summary>So many are waited for at a time: when all segments are slow because there is much to do, reads must not make it several times as much. When
    /// one more is asked, the one that was asked first is given up.</summary>
    public const int MostAtOnce = 2;

    /// <summary>Log that a segment applies in a millisecond, about (bytes).</summary>
    private const double AppliedPerMs = 64 << 10;

    /// <summary>Whatever their distribution, at most one in so many waits is so many times their mean. A busy disk adds no more hedges than that.</summary>
    private const double DiskWaits = 32;

    private static readonly TimeSpan Longest = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan Shortest = TimeSpan.FromMilliseconds(10);

    /// <summary>A segment reads a request's pages one after the other, so each further page lengthens the shortest wait.</summary>
    private static readonly TimeSpan PerPage = TimeSpan.FromMicroseconds(500);

    /// <summary>As many as are waited for at a time have been silent for so long: they may have died together, as the copies of a zone do.</summary>
    private static readonly TimeSpan Silence = TimeSpan.FromSeconds(1);

    /// <summary>How long to wait for those that were asked before another one is.</summary>
    /// <param name="last">The one that was asked last.</param>
    /// <param name="next">The one that would be: it is no help before it has applied what it is behind.</param>
    /// <param name="asked">How many are waited for.</param>
    /// <param name="pages">Of the request.</param>
    public static TimeSpan Patience(in ReadTarget last, in ReadTarget next, int asked, int pages = 1)
    {
        if (asked >= MostAtOnce)
        {
            return Silence;
        }

        var usual = (last.IsTrial ? next : last).Latency;
        var patience = TimeSpan.FromMilliseconds(Math.Max(usual.Milliseconds * 4, usual.DiskMs * DiskWaits) + (next.Behind / AppliedPerMs));
        var shortest = Shortest + (PerPage * (pages - 1));
        return patience < shortest ? shortest : patience > Longest ? Longest : patience;
    }
}
