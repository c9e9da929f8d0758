namespace Redoubt.Compute.CustomMetrics;

/// <summary>What becomes of a column. A file has the names in upper case.</summary>
internal enum ColumnUsage
{
    Discard,
    Label,
    Counter,
    Gauge,
    MappedMetric,
    Duration,
    Histogram,
}
