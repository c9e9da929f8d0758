using System.Text.Json.Serialization;

namespace Redoubt.Control.Status;

/// <summary>What one storage process has of a snapshot or a branch, over all its protection groups.</summary>
/// <param name="Kind"><see cref="HoldingKinds.Snapshot"/> or <see cref="HoldingKinds.Branch"/>.</param>
/// <param name="Id">The snapshot's id, or the branch's volume id.</param>
/// <param name="Lsn">The LSN of the cluster's volume that it reads.</param>
public sealed record HoldingReport(string Kind, string Id, string Name, string Lsn)
{
    /// <summary>The volume that it reads lacks page versions at its pin here.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool LacksPin { get; init; }

    /// <summary>The volume id of the branch that it reads; null: it reads the cluster's volume.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public string? Parent { get; init; }

    /// <summary>The branch is deleted or reset, and matters only to its children.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsHidden { get; init; }

    /// <summary>The branch has an archive of its own.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsBackedUp { get; init; }

    /// <summary>This copy has not seen yet that the branch's archive has all its WAL.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool AwaitsBackup { get; init; }

    /// <summary>This copy does not vote in the branch yet, has something to repair in it, or has not opened it since a crash.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsRepairing { get; init; }

    /// <summary>Why this copy does not get the pages that the branch still has only in the archive; null: nothing is stalled.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public string? Stall { get; init; }

    /// <summary>Null: this copy has never opened the branch, or not since a crash.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public BranchStoreReport? Store { get; init; }
}
