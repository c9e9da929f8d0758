namespace Redoubt.Storage.Snapshots;

/// <summary>What a ballot wants done with an entry. It takes effect only when a write quorum has voted for it.</summary>
internal enum BranchVerdict
{
    None,

    /// <summary>Confirm it, and hide the branch that it replaces.</summary>
    Keep,

    /// <summary>Hide it.</summary>
    GiveUp,
}
