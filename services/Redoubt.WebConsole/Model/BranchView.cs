namespace Redoubt.WebConsole.Model;

/// <summary>A branch, as the console shows it.</summary>
public sealed record BranchView
{
    public required string Name { get; init; }

    /// <summary>The branch that it was made from; null: the cluster.</summary>
    public string? Parent { get; init; }

    /// <summary>A process's state or a DatabaseBranch's phase, in any case.</summary>
    public required string State { get; init; }

    public string? Message { get; init; }

    /// <summary>The LSN at which it left its parent.</summary>
    public string? Lsn { get; init; }

    /// <summary>What it adds to one storage copy.</summary>
    public long? Bytes { get; init; }

    public int? Postgres { get; init; }

    public DateTimeOffset? Created { get; init; }

    /// <summary>Null: never.</summary>
    public DateTimeOffset? Expires { get; init; }

    /// <summary>Null: it is not backed up.</summary>
    public ArchiveView? Backup { get; init; }
}
