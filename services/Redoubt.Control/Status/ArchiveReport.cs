using System.Text.Json.Serialization;

namespace Redoubt.Control.Status;

/// <summary>A group's archive as one copy knows it. Only the copy that writes it knows more than <see cref="End"/> and the lag.</summary>
public sealed record ArchiveReport
{
    /// <summary>End of the group's archived WAL.</summary>
    public string? End { get; init; }

    /// <summary>Volume LSN up to which the archive is complete.</summary>
    public string? At { get; init; }

    /// <summary>Commit time of the newest archived transaction; group 0 only.</summary>
    public DateTimeOffset? LastCommit { get; init; }

    public bool IsWriter { get; init; }

    /// <summary>For how many milliseconds durable WAL has waited to be archived.</summary>
    public long LagMs { get; init; }

    public long Bytes { get; init; }

    /// <summary>LSN of the newest base backup, without which nothing can be restored.</summary>
    public string? Base { get; init; }

    /// <summary>Estimated seconds until a restore to the end of the archive answers queries; null when it is not known.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public long? EstimatedRestoreSeconds { get; init; }

    /// <summary>Why archiving is stalled; null when it is not.</summary>
    public string? Problem { get; init; }

    /// <summary>Whether the problem is that the archive is not this copy's own: another key, database or log.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsMismatch { get; init; }

    /// <summary>The range that can be restored; null unless this copy is the writer and has audited the archive.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public WindowReport? Window { get; init; }
}
