namespace Redoubt.Control.Status;

/// <summary>A session that keeps its backend although pooling is on. Its names may have control characters.</summary>
public sealed record PinnedSession
{
    /// <summary>As in <c>pg_stat_activity</c>.</summary>
    public int ProcessId { get; init; }

    /// <summary>Name of the branch; null for the cluster itself.</summary>
    public string? Branch { get; init; }

    /// <summary>Name of the database.</summary>
    public string? Database { get; init; }

    /// <summary>The role that logged in.</summary>
    public string? Role { get; init; }

    /// <summary>Its <c>application_name</c>.</summary>
    public string? Application { get; init; }

    /// <summary>Completes the sentence "The session is pinned because".</summary>
    public string? Reason { get; init; }

    /// <summary>When it was pinned.</summary>
    public DateTimeOffset Since { get; init; }
}
