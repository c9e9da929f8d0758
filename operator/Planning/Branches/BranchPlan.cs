using Redoubt.Control.Resources;
using Redoubt.Orchestration.Storage;

namespace Redoubt.Operator.Planning.Branches;

/// <summary>The plan of a branch. The steps run first, in order; then the status is written; then the storage call is made.</summary>
/// <param name="Status">Null: it stays as it is.</param>
/// <param name="Call">It depends only on what the status has recorded before.</param>
/// <param name="Events">To record once the status is written.</param>
/// <param name="CheckAgainAfter">When to plan again though nothing has changed; null: only on a change.</param>
public sealed record BranchPlan(
    IReadOnlyList<PlanStep> Steps, DatabaseBranchStatus? Status, StorageCall? Call, IReadOnlyList<PlannedEvent> Events,
    TimeSpan? CheckAgainAfter)
{
    /// <summary>Whether to plan again with <see cref="BranchView.Script"/>, which no cache has.</summary>
    public bool NeedsScript { get; init; }

    /// <summary>A terminating pod whose successor waits for it.</summary>
    public string? Stopping { get; init; }
}
