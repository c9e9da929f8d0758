using Redoubt.Control.Resources;

namespace Redoubt.Operator.Planning;

/// <summary>What the planner wants.</summary>
/// <param name="Steps">In order.</param>
/// <param name="Status">The status to show; null when the cluster is about to vanish.</param>
/// <param name="Events">To record once the steps are done.</param>
/// <param name="CheckAgainAfter">When to plan again though nothing has changed; null: only on a change.</param>
public sealed record ClusterPlan(
    IReadOnlyList<PlanStep> Steps, DatabaseClusterStatus? Status, IReadOnlyList<PlannedEvent> Events, TimeSpan? CheckAgainAfter)
{
    /// <summary>The terminating primary for whose drain its successor waits; null: there is none.</summary>
    public string? Draining { get; init; }

    /// <summary>Whether the next plans need to know at once when a client waits at a gateway.</summary>
    public bool WatchesGateways { get; init; }

    /// <summary>To be made after the status is written; null: none.</summary>
    public UpgradeCall? Call { get; init; }
}
