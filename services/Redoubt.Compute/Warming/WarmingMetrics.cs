using Prometheus;

namespace Redoubt.Compute.Warming;

public sealed class WarmingMetrics(IMetricFactory metrics)
{
    public Counter Warmed { get; } = metrics.CreateCounter("redoubt_cache_warmed_pages_total", "Pages that cache warming has cached.");

    public Gauge Remaining { get; } = metrics.CreateGauge(
        "redoubt_cache_warming_pages", "Pages of the working set that cache warming has yet to visit. 0 when it has ended.");

    public Counter Saves { get; } = metrics.CreateCounter("redoubt_working_set_saves_total", "Working set lists saved to storage.");

    public Gauge Listed { get; } = metrics.CreateGauge("redoubt_working_set_pages", "Pages in the working set list last saved or loaded.");
}
