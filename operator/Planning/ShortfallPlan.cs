using k8s.Models;
using Redoubt.Control.Resources;
using Redoubt.Control.Status;
using Redoubt.Operator.Planning.Failover;
using Redoubt.Operator.Planning.Health;
using Redoubt.Operator.Runtime;

namespace Redoubt.Operator.Planning;

/// <summary>Decides whether a cluster has reached its spec. One that sleeps, or wakes for a client, has.</summary>
internal static class ShortfallPlan
{
    /// <returns>What is missing, or null if the cluster has reached its spec or is being deleted.</returns>
    public static Shortfall? Of(PlanDraft draft, IReadOnlyList<V1Condition> conditions)
    {
        if (draft.Cluster.Metadata.DeletionTimestamp is not null)
        {
            return null;
        }

        var ready = conditions.Single(c => c.Type == ConditionTypes.Ready);
        var notReady = ready.Status == "True" ? null : Shortfall.Reconciling(ready.Reason, ready.Message);
        if (draft.Spec.Paused)
        {
            return draft.HeldByPause ?? notReady;
        }

        var problems = draft.Problems.Select(
            p => p.IsTransient ? Shortfall.Reconciling(p.Reason, p.Message) : Shortfall.Of(p.Reason, p.Message));
        var work = Work(draft, conditions.Single(c => c.Type == ConditionTypes.ParametersValid), ready.Reason);
        return Shortfall.Worst([.. problems, notReady, work is null ? null : Shortfall.Reconciling(ConditionTypes.Progressing, work)]);
    }

    /// <summary>The shortfall of a paused cluster, taken from the plan that the cluster would have if it were not paused.</summary>
    public static Shortfall? HeldByPause(ClusterPlan resumed) =>
        resumed.Status?.Conditions?.FirstOrDefault(c => c.Type is ConditionTypes.Reconciling or ConditionTypes.Stalled) is { } held
            ? new Shortfall(held.Type, "Paused", $"The cluster is paused short of its spec; set spec.paused to false. {held.Message}")
            : null;

    /// <summary>The first plan of a change counts too, or the cluster would look finished for one write of its status.</summary>
    private static string? Work(PlanDraft draft, V1Condition parameters, string state)
    {
        if (draft.Activities.Count > 0 && state != ClusterPhases.Waking)
        {
            return string.Join("; ", draft.Activities);
        }

        bool isAwake = state is not (ClusterPhases.Sleeping or ClusterPhases.Waking);
        bool isJudged = parameters.ObservedGeneration == draft.Cluster.Metadata.Generation && parameters.Status != "Unknown";
        return draft switch
        {
            { Restoring: not null } => "Switching to another volume",
            { IsFollowing: true } when PeerPlan.WantsPromotion(draft) => "Promoting the standby cluster",
            _ when PeerPlan.WantsDemotion(draft) => "Demoting the cluster",
            { Primary: not null } when !isJudged => "Waiting until PostgreSQL has the spec's parameters",
            { RestartFor: { } pending } => $"Restarting PostgreSQL to change {string.Join(", ", pending)}",
            _ when draft.Copies.FirstOrDefault(c => IsTooSmall(draft, c)) is { } small =>
                $"Waiting until the volume of {small.Name} has grown",
            _ when draft.Replicas.FirstOrDefault(p => p.IsLiving() && draft.IsAway(p)) is { } away =>
                $"Waiting until {away.Name()} answers",
            _ when isAwake && draft.Steps.Exists(ChangesPods) => "Updating pods",
            _ => null,
        };
    }

    private static bool IsTooSmall(PlanDraft draft, CopyState copy) =>
        copy.Claim?.Status?.Capacity?.TryGetValue("storage", out var capacity) == true
        && capacity.ToDecimal() < new ResourceQuantity(draft.Spec.Storage.Size).ToDecimal();

    private static bool ChangesPods(PlanStep step) => step is PlanStep.Create { Object: V1Pod } or PlanStep.CheckPod or PlanStep.AnnotatePod
        || (step as PlanStep.Delete)?.Type == ResourceType.Pods;
}
