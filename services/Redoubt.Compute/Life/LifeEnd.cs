namespace Redoubt.Compute.Life;

/// <summary>How one life of PostgreSQL ended.</summary>
public enum LifeEnd
{
    /// <summary>Stopped on request.</summary>
    Stopped,

    /// <summary>A newer writer has the volume.</summary>
    Fenced,

    /// <summary>PostgreSQL ended by itself.</summary>
    Died,

    /// <summary>PostgreSQL wrote log that cannot be stored, or the agent itself failed.</summary>
    Broken,

    /// <summary>Storage has not confirmed the epoch for too long.</summary>
    Isolated,

    /// <summary>The subscriptions of a copy were disabled, or a branch's scripts have run; the next start records it. Or an import or upgrade comes first, or the cluster may be demoted.</summary>
    Held,

    /// <summary>A branch's script has failed.</summary>
    ScriptFailed,

    /// <summary>PostgreSQL was idle and has stopped cleanly.</summary>
    Slept,
}
