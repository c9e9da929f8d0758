using k8s.Models;
using Redoubt.Control.Imports;
using Redoubt.Control.Resources;
using Redoubt.Operator.Planning.Builders;
using Redoubt.Operator.Planning.Failover;

namespace Redoubt.Operator.Planning.Disruptions;

/// <summary>Plans the PodDisruptionBudgets of computes and gateways (docs/decisions/0258). <see cref="DrainPlan"/> has storage's.</summary>
internal static class BudgetPlan
{
    /// <summary>How long a drain waits for the pod that replaces an evicted one. It covers a new node's start.</summary>
    private static readonly TimeSpan StartTimeout = TimeSpan.FromMinutes(5);

    /// <summary>Whether no pod may be evicted, because clients wait, or soon will, for a major upgrade or a cutover.</summary>
    public static bool IsPinned(PlanDraft draft) => draft.Upgrade?.Phase is UpgradePhases.Preparing or UpgradePhases.Pausing
        || draft.Import is { Status.Phase: ImportPhases.CuttingOver }
            or { Order.Goal: ImportGoal.Cutover, Status: { Phase: ImportPhases.Following, Refusal: null } };

    /// <summary>Lets one compute be evicted at a time, so a primary never goes together with the replica that would take over.</summary>
    public static V1PodDisruptionBudget Computes(PlanDraft draft)
    {
        var replicas = draft.Replicas.Where(pod => pod.IsLiving()).ToList();
        int all = draft.Spec.Replicas + draft.StandIns + 1;
        int hopeless = replicas.Count(pod => IsHopeless(draft, pod)) + (draft.IsRefused(Names.Replica) ? all - 1 - replicas.Count : 0);
        bool awaitsSwitchover = draft.ComputePods.Any(pod => pod.IsLiving() && StandInPlan.MustLeave(draft, pod)) && hopeless == 0;
        bool isReleased = draft.Primary is null && draft.OldStatus.Sleep?.Since is not null;
        bool isPinned = IsPinned(draft) && !draft.Drains.HasOneNode;
        int minAvailable = (draft.Drains.HasOneNode, isPinned, awaitsSwitchover) switch
        {
            (true, _, _) => 0,
            (_, true, _) or (_, _, true) => all,
            _ => Math.Clamp(all - 1 - hopeless - (isReleased ? 1 : 0), 0, draft.Spec.Replicas),
        };
        return PolicyBuilder.ComputeDisruptions(draft.Cluster, minAvailable, keepsUnready: isPinned);
    }

    /// <summary>The gateways' <c>minAvailable</c>. One may go at a time, and a single gateway first waits for its replacement.</summary>
    public static int MinGateways(PlanDraft draft, int instances)
    {
        if (draft.Drains.HasOneNode)
        {
            return 0;
        }

        var living = draft.Gateways.Where(pod => pod.IsLiving()).ToList();
        bool awaitsStandIn = living.Exists(draft.Drains.IsLeaving) && !living.Exists(pod => IsHopeless(draft, pod))
            && !draft.IsRefused(Names.Gateway);
        return IsPinned(draft) ? Math.Max(instances, living.Count) : Math.Max(instances - 1, awaitsStandIn ? 1 : 0);
    }

    /// <summary>Whether the pod keeps failing or has not started in time. A drain must not wait for it.</summary>
    public static bool IsHopeless(PlanDraft draft, V1Pod pod) => draft.IsDown(pod)
        && (pod.Metadata.Annotation(Names.AttemptAnnotation) is not (null or "0" or "1")
            || !draft.Waits((pod.CreationTimestamp() ?? draft.Snapshot.Now) + StartTimeout - draft.Snapshot.Now));
}
