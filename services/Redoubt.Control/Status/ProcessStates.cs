namespace Redoubt.Control.Status;

/// <summary>
/// States of a process. They are strings and not an enum, so that a program can pass on an unknown state from another release. A storage
/// process reports <see cref="Ready"/>, or the state of a segment that is not complete (<see cref="SegmentStates"/>).
/// </summary>
public static class ProcessStates
{
    /// <summary>The process does not answer yet, or has only just begun to answer.</summary>
    public const string Starting = "starting";

    /// <summary>The compute opens the volume or starts PostgreSQL.</summary>
    public const string Recovering = "recovering";

    /// <summary>The compute runs initdb for a new volume.</summary>
    public const string Importing = "importing";

    /// <summary>The compute runs no PostgreSQL, because a physical import of its volume has not been cut over.</summary>
    public const string AwaitingCutover = "awaiting-cutover";

    /// <summary>Storage applies the WAL of an archive, or reads a snapshot, before it serves.</summary>
    public const string Restoring = "restoring";

    public const string Ready = "ready";

    /// <summary>The primary's agent has stopped an idle PostgreSQL, and starts it when a client needs it.</summary>
    public const string Sleeping = "sleeping";

    /// <summary>Too few storage copies answer, so the primary has lost its lease or cannot open its volume again.</summary>
    public const string Isolated = "isolated";

    /// <summary>One of the processes that PostgreSQL needs is suspended or hangs. The agent resumes it, or restarts PostgreSQL.</summary>
    public const string Unresponsive = "unresponsive";

    /// <summary>A newer primary has opened the volume, so this one may no longer write.</summary>
    public const string Fenced = "fenced";

    /// <summary>The compute shuts PostgreSQL down.</summary>
    public const string Stopping = "stopping";

    /// <summary>PostgreSQL has shut down, or the process was stopped on request.</summary>
    public const string Stopped = "stopped";

    /// <summary>The process cannot do its job; its message says why.</summary>
    public const string Failed = "failed";

    /// <summary>Reported by the local supervisor: the process has exited and is started again.</summary>
    public const string Restarting = "restarting";

    /// <summary>Reported by the operator: the replica is too far behind to get reads.</summary>
    public const string Lagging = "lagging";

    /// <summary>Reported by the operator: the replica does not answer.</summary>
    public const string Unreachable = "unreachable";
}
