namespace Redoubt.Local.Requests;

/// <summary>What the command line asks the supervisor to do with branches. A null member is not given.</summary>
/// <param name="Name">The branch; its volume for <see cref="BranchVerb.EndDetach"/> and <see cref="BranchVerb.AbortDetach"/>.</param>
internal sealed record BranchRequest(BranchVerb Verb, string? Name = null)
{
    /// <summary>The parent; null: the cluster.</summary>
    public string? From { get; init; }

    /// <summary>A newer major version than the parent's.</summary>
    public int? Postgres { get; init; }

    /// <summary>Where in the parent's history; null: now.</summary>
    public BranchPoint? At { get; init; }

    /// <summary>The branch's lifetime, counted from now; 0 means that it never expires.</summary>
    public long? ExpiresAfterMs { get; init; }

    public long? MaxBytes { get; init; }

    /// <summary>The idle time before the branch's compute sleeps; 0 means never.</summary>
    public long? SleepAfterMs { get; init; }

    /// <summary>Whether it is archived.</summary>
    public bool? Backup { get; init; }

    /// <summary>SQL that runs once before any client gets in.</summary>
    public string? Script { get; init; }

    /// <summary>The database in which the script runs; null means the application's, or else <c>postgres</c>.</summary>
    public string? ScriptDatabase { get; init; }

    /// <summary>The role in the URI of the answer; null: the branch's own choice.</summary>
    public string? User { get; init; }

    public DetachTarget? Target { get; init; }

    /// <summary>Name of the cluster that ends or aborts a detach.</summary>
    public string? Copy { get; init; }
}
