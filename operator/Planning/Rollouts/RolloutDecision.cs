using k8s.Models;
using Redoubt.Control.Resources;
using Redoubt.Operator.Planning.Health;

namespace Redoubt.Operator.Planning.Rollouts;

/// <param name="Status">Null: no rollout waits or runs.</param>
/// <param name="Scope">What this plan may replace.</param>
internal sealed record RolloutDecision(RolloutStatus? Status, RolloutScope Scope)
{
    /// <summary>The conditions of a plan, with <see cref="ConditionTypes.RolloutPending"/> exactly while the rollout waits.</summary>
    public List<V1Condition> Conditions(IEnumerable<V1Condition>? others, ConditionBuilder builder)
    {
        var all = (others ?? []).Where(condition => condition.Type != ConditionTypes.RolloutPending).ToList();
        if (Status is { Phase: RolloutStatus.Pending })
        {
            all.Add(builder.Build(ConditionTypes.RolloutPending, true, Status.Reason!, Status.Message!));
        }

        return all;
    }

    /// <summary>The events of the step from the last status to this one.</summary>
    public PlannedEvent[] Events(RolloutStatus? old) => Status switch
    {
        null => [],
        _ when (Status.Id, Status.Phase, Status.Reason) == (old?.Id, old?.Phase, old?.Reason) => [],
        { Phase: RolloutStatus.Pending } => [new(false, ConditionTypes.RolloutPending, Status.Message!)],
        { Reason: { } reason } => [new(true, $"Rollout{reason}", Status.Message!)],
        _ when old?.Phase == RolloutStatus.Pending => [new(false, "RolloutStarted", Status.Message!)],
        _ => [],
    };
}
