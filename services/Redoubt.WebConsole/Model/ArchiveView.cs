namespace Redoubt.WebConsole.Model;

/// <summary>An archive and its recovery window.</summary>
public sealed record ArchiveView
{
    /// <summary>Where it is, without credentials.</summary>
    public string? Url { get; init; }

    /// <summary>The file with its encryption key, for the local <c>restore</c>.</summary>
    public string? KeyFile { get; init; }

    /// <summary>Earliest time that can be restored.</summary>
    public DateTimeOffset? From { get; init; }

    /// <summary>Time of the newest commit that can be restored.</summary>
    public DateTimeOffset? To { get; init; }

    /// <summary>Earliest LSN that can be restored; null: the window is not known.</summary>
    public string? FromLsn { get; init; }

    /// <summary>Latest LSN that can be restored.</summary>
    public string? ToLsn { get; init; }

    /// <summary>For how long a commit has waited to be archived.</summary>
    public double? LagSeconds { get; init; }

    /// <summary>Estimated time until a restore answers queries.</summary>
    public long? EstimatedRestoreSeconds { get; init; }

    /// <summary>Why archiving is stalled, or what endangers a restore.</summary>
    public string? Problem { get; init => field = Reported.WithoutObjectKeys(value); }
}
