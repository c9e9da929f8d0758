namespace Redoubt.Control.Status;

/// <summary>The backends that the sessions of one database and role share at one gateway.</summary>
public sealed record PoolReport
{
    /// <summary>Name of the branch; null for the cluster itself.</summary>
    public string? Branch { get; init; }

    /// <summary>Name of the database.</summary>
    public string? Database { get; init; }

    /// <summary>The role that logged in.</summary>
    public string? Role { get; init; }

    /// <summary>Clients that have logged in, with or without a backend.</summary>
    public int Sessions { get; init; }

    /// <summary>Shared backends; those of pinned sessions do not count.</summary>
    public int Backends { get; init; }

    /// <summary>Those of them that are in a transaction or a statement.</summary>
    public int Busy { get; init; }

    /// <summary>Sessions that wait for a backend.</summary>
    public int Waiting { get; init; }

    /// <summary>How long the first of them has waited, ms.</summary>
    public long LongestWaitMs { get; init; }

    /// <summary>Sessions that keep a backend to themselves.</summary>
    public int Pinned { get; init; }
}
