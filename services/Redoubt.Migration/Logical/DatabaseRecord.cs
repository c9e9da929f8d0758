using Redoubt.Migration.Fencing;
using Redoubt.Migration.Servers;
using static Redoubt.Orchestration.Imports.LogicalImport;

namespace Redoubt.Migration.Logical;

/// <summary>One database in an <see cref="ImportRecord"/>.</summary>
internal sealed class DatabaseRecord
{
    public required string Name { get; set; }

    /// <summary>The prefix of the names of its slots, publications, subscriptions and replication roles, in both directions.</summary>
    public required string Prefix { get; set; }

    /// <summary>
    /// The name of the database's slot, publication, subscription and role; empty before the first copy. Each copy of the rows gets a new
    /// name, so that a slot is never used with the rows of another copy.
    /// </summary>
    public string Slot { get; set; } = "";

    public Copy Copy { get; set; }

    /// <summary>The statement that recreates the empty database that the target had under this name; null when it had none.</summary>
    public string? Original { get; set; }

    /// <summary>The statements that reset the <c>search_path</c> which functions were given for the copy.</summary>
    public List<string> Unpin { get; set; } = [];

    /// <summary>The temporary changes that the target needs while it follows the source; null until they are known.</summary>
    public List<Hold>? Holds { get; set; }

    /// <summary>The temporary changes that keep writers out of the target.</summary>
    public List<Hold> TargetLock { get; set; } = [];

    /// <summary>The temporary changes that keep writers out of the source, from the cutover on.</summary>
    public List<Hold> SourceLock { get; set; } = [];

    /// <summary>The tables whose rows the cutover compares in its pause.</summary>
    public List<string>? UnprovedTables { get; set; }

    /// <summary>The source's LSN up to which the target has every commit, from the cutover on.</summary>
    public string? Marker { get; set; }

    /// <summary><see cref="SourceWrites.CountUnreplicatedAsync"/> just before the marker.</summary>
    public long? UnreplicatedWrites { get; set; }

    /// <summary>The old server's count of written rows at the last look after the cutover; null while it is not watched.</summary>
    public long? Writes { get; set; }

    /// <summary><see cref="SourceWrites.FilesAsync"/> at the same look.</summary>
    public long? Files { get; set; }

    /// <summary>True once the old server took a write after the cutover, to a large object or to a table that is not known.</summary>
    public bool? HasLateWrite { get; set; }

    /// <summary>The old server's tables that took a write after the cutover. The list is replaced, never changed.</summary>
    public List<string>? LateTables { get; set; }
}
