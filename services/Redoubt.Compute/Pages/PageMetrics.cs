using Prometheus;

namespace Redoubt.Compute.Pages;

/// <summary>Counters of the page path.</summary>
public sealed class PageMetrics(IMetricFactory metrics)
{
    public Counter Pages { get; } = metrics.CreateCounter("redoubt_pages_served_total", "Pages that the agent served to PostgreSQL on cache misses.");

    public Counter CacheHits { get; } = metrics.CreateCounter("redoubt_page_cache_hits_total", "Requested pages that were being prefetched, and were not fetched again.");

    public Counter Shared { get; } = metrics.CreateCounter("redoubt_page_misses_shared_total", "Cache misses that shared a request to storage with others.");

    public Counter Left { get; } = metrics.CreateCounter("redoubt_pages_left_total", "Cached pages reused after a crash.");

    public Counter Prefetched { get; } = metrics.CreateCounter("redoubt_pages_prefetched_total", "Pages prefetched from storage.");

    public Counter Bytes { get; } = metrics.CreateCounter("redoubt_page_bytes_received_total", "Bytes of pages received from storage, after decompression.");

    public Counter Hedges { get; } = metrics.CreateCounter("redoubt_page_hedges_total", "Page requests sent to a second segment because the first was slow.");

    public Counter Retries { get; } = metrics.CreateCounter("redoubt_page_retries_total", "Page request attempts that no segment could serve.");

    public Counter Refused { get; } = metrics.CreateCounter("redoubt_page_connections_refused_total", "Connections from PostgreSQL processes that the page server refused.");

    public Histogram Seconds { get; } = metrics.CreateHistogram(
        "redoubt_page_request_seconds",
        "Duration of a page request from PostgreSQL.",
        new HistogramConfiguration { Buckets = Histogram.ExponentialBuckets(0.000_1, 2, 18) });
}
