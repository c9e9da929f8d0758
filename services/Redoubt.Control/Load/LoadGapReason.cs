namespace Redoubt.Control.Load;

/// <summary>Why a time has no samples.</summary>
public enum LoadGapReason
{
    /// <summary>It is before the history's start, or sampling was off.</summary>
    NotRecorded,

    Asleep,

    /// <summary>One primary ended, and another took over.</summary>
    Failover,

    /// <summary>PostgreSQL was shut down.</summary>
    Stopped,
}
