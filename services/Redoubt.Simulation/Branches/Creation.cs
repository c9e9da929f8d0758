using Redoubt.Protocol.V1;
using Redoubt.Simulation.Volume;

namespace Redoubt.Simulation.Branches;

/// <summary>A request to create or reset a branch, and what its client expects.</summary>
/// <param name="Replaces">The branch to reset; null: none.</param>
/// <param name="Lowest">The branch begins here or later.</param>
/// <param name="Highest">It begins here or earlier.</param>
internal sealed record Creation(CreateBranchRequest Request, Truth Parent, ModelBranch? Replaces, ulong Lowest, ulong Highest);
