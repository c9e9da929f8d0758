namespace Redoubt.Control.Gateway;

/// <summary>What a <see cref="SignalRequest"/> does to a session, as pgshim's identity/signals.c numbers it.</summary>
public enum SessionSignal
{
    /// <summary>Nothing: PostgreSQL needs the session's role to check the caller's privileges.</summary>
    None,

    /// <summary><c>pg_cancel_backend</c>.</summary>
    Cancel,

    /// <summary><c>pg_terminate_backend</c>.</summary>
    Terminate,
}
