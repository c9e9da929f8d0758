using System.Text.Json.Serialization;
using Redoubt.Control.Resources;

namespace Redoubt.Local.Requests;

/// <summary>A branch as <c>./redoubt branch list -o json</c> prints it.</summary>
internal sealed record ListedBranch
{
    /// <summary>The state of a branch that is being copied into a cluster of its own. The others are those of a process.</summary>
    public const string Detaching = "detaching";

    /// <summary>The state of a branch of which no storage copy has all pages.</summary>
    public const string Lost = "lost";

    public required string Name { get; init; }

    /// <summary>The branch that it was made from, or the cluster's name.</summary>
    public required string Parent { get; init; }

    /// <summary>The branch point: the branch has its parent's changes up to this LSN.</summary>
    public required string Lsn { get; init; }

    public required string State { get; init; }

    public required string Uri { get; init; }

    /// <summary>The disk space that the branch adds to one storage copy.</summary>
    public required long Bytes { get; init; }

    /// <summary>When the branch expires; null means never.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.Never)]
    public string? Expires { get; init; }

    public required string Created { get; init; }

    /// <summary>The limit of <see cref="Bytes"/>.</summary>
    public required long MaxBytes { get; init; }

    /// <summary>The number of storage copies that can serve it.</summary>
    public required int Copies { get; init; }

    public required string Volume { get; init; }

    /// <summary>Its major version of PostgreSQL.</summary>
    public int? Postgres { get; init; }

    /// <summary>Null: it is not backed up.</summary>
    public BranchBackupStatus? Backup { get; init; }

    /// <summary>What is wrong with it.</summary>
    public string? Message { get; init; }
}
