namespace Redoubt.Control.Gateway;

/// <summary>A gateway's session, for <c>pg_stat_activity</c>. Times are the gateway's <see cref="Values.PostgresClock"/>, or 0.</summary>
/// <param name="Database">Its name at the login.</param>
/// <param name="Application"><c>application_name</c>.</param>
/// <param name="Query">The beginning of its last statement, in the client's encoding.</param>
public sealed record ListedSession(
    int ProcessId, string Database, string Role, string Application, string Address, int Port, ReadOnlyMemory<byte> Query)
{
    /// <summary>The database's OID in the lower half, and the role's in the upper; 0 unless the session is pooled.</summary>
    public long Oids { get; init; }

    /// <summary>The operating system's PID of its backend on the primary; 0 without one.</summary>
    public int BackendPid { get; init; }

    public bool HasTls { get; init; }

    public SessionActivity Activity { get; init; }

    /// <summary>Whether a backend on the primary, if it has one, knows nothing of its last request.</summary>
    public bool IsElsewhere { get; init; }

    /// <summary><c>backend_start</c>.</summary>
    public long LoggedIn { get; init; }

    /// <summary><c>xact_start</c>.</summary>
    public long TransactionBegan { get; init; }

    /// <summary><c>query_start</c>.</summary>
    public long QueryBegan { get; init; }

    /// <summary><c>state_change</c>.</summary>
    public long Changed { get; init; }
}
