using System.Text.Json.Serialization;

namespace Redoubt.Control.Resources;

/// <summary>The initial data of a new cluster: an empty database, a restore, a snapshot, a branch or an import.</summary>
public sealed class BootstrapSpec
{
    [JsonPropertyName("initdb")] public InitDbSpec InitDb { get; set; } = new();

    /// <summary>A recovery target in an archive, in place of an empty database.</summary>
    [JsonPropertyName("restore")] public RestoreSpec? Restore { get; set; }

    /// <summary>A snapshot of another cluster, in place of an empty database.</summary>
    [JsonPropertyName("snapshot")] public SnapshotSourceSpec? Snapshot { get; set; }

    /// <summary>A branch of another cluster, which this one takes the place of.</summary>
    [JsonPropertyName("branch")] public BranchSourceSpec? Branch { get; set; }

    /// <summary>A running PostgreSQL server, which is copied into the empty cluster. Unlike the others, it can change.</summary>
    [JsonPropertyName("import")] public ImportSpec? Import { get; set; }
}
