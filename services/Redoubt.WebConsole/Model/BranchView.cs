namespace Redoubt.WebConsole.Model;

/// <summary>A branch.</summary>
public sealed record BranchView
{
    /// <summary>Its name.</summary>
    public required string Name { get; init; }

    /// <summary>The branch that it was made from; null: the cluster.</summary>
    public string? Parent { get; init; }

    /// <summary>A process's state or a DatabaseBranch's phase, in any case.</summary>
    public required string State { get; init; }

    /// <summary>What is wrong with it.</summary>
    public string? Message { get; init; }

    /// <summary>Where it left its parent.</summary>
    public string? Lsn { get; init; }

    /// <summary>What it adds to one copy.</summary>
    public long? Bytes { get; init; }

    /// <summary>Its major version of PostgreSQL.</summary>
    public int? Postgres { get; init; }

    /// <summary>When it was made.</summary>
    public DateTimeOffset? Created { get; init; }

    /// <summary>Null: never.</summary>
    public DateTimeOffset? Expires { get; init; }

    /// <summary>Null: it is not backed up.</summary>
    public ArchiveView? Backup { get; init; }
}
