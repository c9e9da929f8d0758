namespace Redoubt.Storage.Snapshots;

/// <summary>The stages of a branch's creation. A branch never returns to an earlier one.</summary>
internal enum BranchStage
{
    /// <summary>Other copies may hold another proposal for its volume id or its name.</summary>
    Proposed,

    /// <summary>A write quorum has taken it, and the parent has its pin: it can be opened.</summary>
    Chosen,

    /// <summary>A write quorum has voted to keep it: it has its name.</summary>
    Confirmed,
}
