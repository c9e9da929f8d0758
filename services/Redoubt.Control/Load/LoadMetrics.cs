namespace Redoubt.Control.Load;

/// <summary>
/// PostgreSQL's counters over a range of time, summed over the computes. A value is null where nothing was measured, or a counter was
/// reset.
/// </summary>
public sealed record LoadMetrics
{
    /// <summary>The start of the first point.</summary>
    public required DateTimeOffset From { get; init; }

    /// <summary>The time that one point covers; at least 10 s.</summary>
    public required int StepSeconds { get; init; }

    /// <summary>Read-only transactions count too.</summary>
    public required IReadOnlyList<double?> CommitsPerSecond { get; init; }

    /// <summary>The most client backends that were seen.</summary>
    public required IReadOnlyList<double?> Connections { get; init; }

    /// <summary>CPU time of PostgreSQL's processes, in seconds a second.</summary>
    public required IReadOnlyList<double?> CpuCores { get; init; }

    /// <summary>The share of page accesses that <c>shared_buffers</c> served, 0 to 1; also null where there was none.</summary>
    public required IReadOnlyList<double?> CacheHitRatio { get; init; }

    /// <summary>A sentence that says how to get <see cref="QueryLoad.Calls"/>; null when nothing is missing for them.</summary>
    public string? CallsHint { get; init; }
}
