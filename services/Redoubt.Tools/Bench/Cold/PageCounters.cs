using Redoubt.Wal;

namespace Redoubt.Tools.Bench.Cold;

/// <summary>An agent's counters of pages, since it started or between two readings.</summary>
/// <param name="Misses">Pages that PostgreSQL asked the agent for.</param>
/// <param name="Fetched">Pages that came from storage, asked for or not.</param>
/// <param name="Warmed">Those of them that self-warming fetched.</param>
/// <param name="Evicted">Pages that left the cache.</param>
internal readonly record struct PageCounters(double Misses, double Fetched, double Warmed, double Evicted)
{
    public static PageCounters operator -(PageCounters a, PageCounters b) =>
        new(a.Misses - b.Misses, a.Fetched - b.Fetched, a.Warmed - b.Warmed, a.Evicted - b.Evicted);

    public static PageCounters Of(IReadOnlyDictionary<string, double> metrics)
    {
        double Sum(string name) => MetricsText.Sum(metrics, name) ?? 0;
        double misses = Sum("redoubt_pages_served_total");
        double fetched = Sum("redoubt_page_bytes_received_total") / PageRedo.PageSize;
        return new PageCounters(misses, fetched, Sum("redoubt_cache_warmed_pages_total"), Sum("redoubt_cache_evicted"));
    }
}
