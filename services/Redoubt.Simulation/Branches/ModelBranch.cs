using Redoubt.Simulation.Volume;

namespace Redoubt.Simulation.Branches;

/// <summary>A branch whose creation was answered, as clients know it.</summary>
internal sealed record ModelBranch(string Volume, string Name, string Parent, Truth Truth, Watch Watch)
{
    public BranchFate Fate { get; set; }

    /// <summary>Oldest first.</summary>
    public List<Writer> Writers { get; } = [];

    public override string ToString() => $"branch {Name} ({Volume[..4]})";
}
