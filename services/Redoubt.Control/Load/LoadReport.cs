namespace Redoubt.Control.Load;

/// <summary>The load of a range of time. Its unit is average active sessions.</summary>
public sealed record LoadReport
{
    /// <summary>The start of the first point.</summary>
    public required DateTimeOffset From { get; init; }

    /// <summary>The end of the last point.</summary>
    public required DateTimeOffset To { get; init; }

    /// <summary>The time that one point covers.</summary>
    public required int StepSeconds { get; init; }

    public required LoadDimension By { get; init; }

    /// <summary>The average over the seconds that were sampled.</summary>
    public required double Average { get; init; }

    /// <summary>The sum of the series at each point; null where nothing was sampled.</summary>
    public required IReadOnlyList<double?> Total { get; init; }

    /// <summary>The parts of the load, the largest first. A last series sums up all parts that are not listed.</summary>
    public required IReadOnlyList<LoadSeries> Series { get; init; }

    /// <summary>The statements with the most load, the largest first.</summary>
    public required IReadOnlyList<QueryLoad> Queries { get; init; }

    /// <summary>The sessions that kept others waiting for a lock, ordered by the time waited, the longest first.</summary>
    public required IReadOnlyList<LockBlocker> Blockers { get; init; }

    /// <summary>The times without samples of a primary, the oldest first.</summary>
    public required IReadOnlyList<LoadGap> Gaps { get; init; }

    /// <summary>The computes that have samples in the range.</summary>
    public required IReadOnlyList<string> Instances { get; init; }

    /// <summary>A sentence for each thing that the report lacks.</summary>
    public required IReadOnlyList<string> Warnings { get; init; }

    public LoadMetrics? Metrics { get; init; }

    /// <summary>What the computes are doing now; null when the query has given the range an end.</summary>
    public IReadOnlyList<LatestSample>? Latest { get; init; }
}
