using Prometheus;

namespace Redoubt.Compute.Sleep;

public sealed class SleepMetrics(IMetricFactory factory)
{
    public Gauge Sleeping { get; } = factory.CreateGauge("redoubt_compute_sleeping", "1 while the primary sleeps.");

    public Counter Wakes { get; } = factory.CreateCounter("redoubt_compute_wakes_total", "Wakes of the sleeping primary.");

    public Histogram WakeSeconds { get; } = factory.CreateHistogram(
        "redoubt_compute_wake_seconds",
        "Time from the request to wake until PostgreSQL accepts connections.",
        new HistogramConfiguration { Buckets = [0.05, 0.1, 0.15, 0.2, 0.3, 0.5, 1, 2, 5, 15] });
}
