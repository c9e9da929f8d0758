using System.Text.Json.Serialization;

namespace Redoubt.Control.Status;

/// <summary>What one storage process has of a snapshot or a branch, over all its protection groups.</summary>
/// <param name="Kind"><see cref="HoldingKinds.Snapshot"/> or <see cref="HoldingKinds.Branch"/>.</param>
/// <param name="Id">The snapshot's id, or the branch's volume id.</param>
/// <param name="Lsn">The LSN at which the snapshot or branch reads the cluster's volume.</param>
public sealed record HoldingReport(string Kind, string Id, string Name, string Lsn)
{
    /// <summary>On this copy, the volume that the snapshot or branch reads lacks some page versions at the pin.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool LacksPin { get; init; }

    /// <summary>The volume id of the branch that this snapshot or branch reads; null: it reads the cluster's volume.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public string? Parent { get; init; }

    /// <summary>The branch has been deleted or reset, and is kept only for the branches that were made from it.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsHidden { get; init; }

    /// <summary>The branch has an archive of its own.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsBackedUp { get; init; }

    /// <summary>This copy has not yet confirmed that the branch's archive has all of the branch's WAL.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool AwaitsBackup { get; init; }

    /// <summary>This copy does not vote in the branch yet, has something to repair in it, or has not opened it since a crash.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsRepairing { get; init; }

    /// <summary>Why this copy does not get the pages that the branch still has only in the archive; null: nothing is stalled.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public string? Stall { get; init; }

    /// <summary>The branch's store on this copy; null if the copy has never opened the branch, or not since a crash.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public BranchStoreReport? Store { get; init; }
}
