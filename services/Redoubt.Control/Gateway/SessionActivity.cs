namespace Redoubt.Control.Gateway;

/// <summary>What a session does apart from the primary, as pgshim's identity/activity.c numbers it.</summary>
public enum SessionActivity
{
    Idle,

    /// <summary>Its transaction has begun on a replica.</summary>
    InTransaction,

    /// <summary>Its request waits for a backend.</summary>
    Queued,

    /// <summary>A replica has its request.</summary>
    Reading,
}
