namespace Redoubt.Simulation.Branches;

/// <summary>What a client knows of a branch.</summary>
internal enum BranchFate
{
    /// <summary>Its creation was answered, nobody has asked to delete it, and every reset of it has failed for good.</summary>
    Live,

    /// <summary>A request to delete or reset it is under way, or ended without an answer.</summary>
    Doubtful,

    /// <summary>Its deletion or reset was answered.</summary>
    Deleted,
}
