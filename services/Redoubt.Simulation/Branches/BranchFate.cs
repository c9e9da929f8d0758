namespace Redoubt.Simulation.Branches;

/// <summary>What a client knows of a branch.</summary>
internal enum BranchFate
{
    /// <summary>Its creation was answered, and nobody has asked to delete or reset it.</summary>
    Live,

    /// <summary>A request to delete or reset it is under way, or ended without an answer.</summary>
    Doubtful,

    /// <summary>Its deletion or reset was answered.</summary>
    Deleted,
}
