using Redoubt.Simulation.Volume;

namespace Redoubt.Simulation.Branches;

/// <summary>The client's model of a branch whose creation was answered.</summary>
internal sealed record ModelBranch(string Volume, string Name, string Parent, Truth Truth)
{
    public BranchFate Fate => IsGone ? BranchFate.Deleted : IsBeingDeleted || OpenResets > 0 ? BranchFate.Doubtful : BranchFate.Live;

    /// <summary>Its deletion or reset was answered.</summary>
    public bool IsGone { get; set; }

    /// <summary>Its deletion was asked for.</summary>
    public bool IsBeingDeleted { get; set; }

    /// <summary>Resets of it that are under way, or whose outcome is open.</summary>
    public int OpenResets { get; set; }

    /// <summary>Null while no client relies on it: what happens to its copies meanwhile is not followed.</summary>
    public Watch? Watch { get; set; }

    /// <summary>Oldest first.</summary>
    public List<Writer> Writers { get; } = [];

    public override string ToString() => $"branch {Name} ({Volume[..4]})";
}
