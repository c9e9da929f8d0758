namespace Redoubt.Control.Load;

/// <summary>A session that others waited for.</summary>
public sealed record LockBlocker
{
    /// <summary>Its process ID; 0 for a prepared transaction, or for many sessions that ran the same.</summary>
    public required int Pid { get; init; }

    public required string User { get; init; }

    public required string Application { get; init; }

    /// <summary>As in <c>pg_stat_activity</c>, such as <c>idle in transaction</c>.</summary>
    public required string State { get; init; }

    /// <summary>Its current or last statement, without literals.</summary>
    public required string Query { get; init; }

    /// <summary>The statement that waited most, without literals.</summary>
    public required string BlockedQuery { get; init; }

    /// <summary>The other statements that waited, the longest first; at most ten. Null when there are none.</summary>
    public IReadOnlyList<string>? AlsoBlocked { get; init; }

    /// <summary>The time that sessions waited for it, added up.</summary>
    public required double WaitedSeconds { get; init; }

    /// <summary>The first sample that shows it.</summary>
    public required DateTimeOffset From { get; init; }

    /// <summary>The end of the last sample that shows it.</summary>
    public required DateTimeOffset To { get; init; }
}
