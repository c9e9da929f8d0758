namespace Redoubt.Control.Status;

/// <summary>The history window of one storage process, over all its protection groups.</summary>
public sealed record HistoryReport
{
    /// <summary>The length that the process was started with.</summary>
    public long WindowMs { get; init; }

    /// <summary>Earliest LSN with versions, WAL and counters; null while the copy does not count, or has not looked yet.</summary>
    public string? FromLsn { get; init; }

    /// <summary>Earliest time that leads to such an LSN; null while no commit is known.</summary>
    public DateTimeOffset? FromTime { get; init; }

    /// <summary>Bytes of WAL and old page versions. The versions are estimated.</summary>
    public long Bytes { get; init; }

    /// <summary>The size limit in force.</summary>
    public long MaxBytes { get; init; }

    /// <summary>One of <see cref="HistoryLimits"/>; null: nothing has shortened it.</summary>
    public string? LimitedBy { get; init; }
}
