namespace Redoubt.Storage.Branches.Catalog;

/// <summary>What this process knows of its root's branches.</summary>
internal interface IBranchCatalog
{
    /// <summary>Raised after a change is durable, outside the ledger's locks.</summary>
    event Action? Changed;

    /// <summary>All that are in force, hidden ones included; parents before their children.</summary>
    IReadOnlyList<BranchEntry> Entries { get; }

    /// <summary>Null: it is unknown here, or gone.</summary>
    BranchEntry? Find(string volume);

    /// <summary>True when the branch is gone for good, so that its folder can be removed. Being unknown here is not enough.</summary>
    bool IsGone(string volume);

    /// <summary>As <see cref="Find"/>, but asks the other copies for a branch that is unknown here.</summary>
    Task<BranchEntry?> LearnAsync(string volume, CancellationToken cancellation);
}
