using k8s.Models;
using Redoubt.Control.Status;
using Redoubt.Operator.Planning.Failover;

namespace Redoubt.Operator.Planning.Disruptions;

/// <summary>
/// Plans a stand-in: an extra replica for a primary whose node is being drained, or whose new spec fits no node. The primary serves while
/// the stand-in is pending, and the pending pod makes a node autoscaler add a node.
/// </summary>
internal static class StandInPlan
{
    /// <summary>Whether the primary needs a switchover off a drained node. One that sleeps has no clients, and needs none.</summary>
    public static bool MustLeave(PlanDraft draft, V1Pod primary) => draft.Drains.IsLeaving(primary) && CanBeRelieved(draft, primary)
        && draft.ReportOf(primary)?.Compute?.State != ProcessStates.Sleeping && !NeedsCleanStop(draft, primary);

    /// <summary>Whether the primary is leaving a drained node now, or will as soon as a replica that has a node has started.</summary>
    public static bool IsSwitchingOver(PlanDraft draft)
    {
        bool getsSuccessor = draft.Drains.OpenNodes(zone: null, Names.Compute).Any() && !draft.IsRefused(Names.Replica)
            && !draft.Replicas.Any(pod => pod.IsLiving() && (pod.Trouble() is not null || BudgetPlan.IsHopeless(draft, pod)));
        return draft.ComputePods.Any(pod => pod.IsTerminating()
            ? draft.Drains.IsLeaving(pod) && draft.Waits(pod.DeletionTimestamp()!.Value - draft.Snapshot.Now)
            : getsSuccessor && MustLeave(draft, pod));
    }

    /// <summary>Asks for a replica on a node that is not being drained.</summary>
    /// <returns>Whether such a replica can take over now.</returns>
    public static bool Evacuates(PlanDraft draft, V1Pod primary)
    {
        if (!MustLeave(draft, primary))
        {
            return false;
        }

        int leaving = draft.Replicas.Count(pod => pod.IsLiving() && draft.Drains.IsLeaving(pod));
        draft.StandIns = Math.Max(draft.StandIns, leaving + 1 - draft.Spec.Replicas);
        draft.Activities.Add($"Moving the primary off node {primary.Spec.NodeName}, which is being drained");
        return ReplicaPlan.Successor(draft) is { } next && !draft.Drains.IsLeaving(next) && draft.ReportOf(primary) is not null;
    }

    /// <summary>Whether a primary that differs from the spec waits for a stand-in that has got its node.</summary>
    public static bool IsAwaited(PlanDraft draft, V1Pod primary, V1Pod wanted)
    {
        var replicas = draft.Replicas.Where(pod => pod.IsLiving()).ToList();
        var current = replicas.FindAll(pod => draft.IsCurrentCompute(pod, wanted));
        bool lacksNode = FitPlan.LacksNode(draft, wanted);
        bool hasStandIn = replicas.Count > draft.Spec.Replicas && current.Count > 0;
        if (!CanBeRelieved(draft, primary) || !(lacksNode || hasStandIn))
        {
            return false;
        }

        // The stand-in has made the autoscaler add a node. It is removed before the primary stops, so that it cannot be promoted.
        if (!lacksNode && NeedsCleanStop(draft, primary))
        {
            return true;
        }

        draft.StandIns = Math.Max(draft.StandIns, 1);
        foreach (var pod in replicas.Except(current).Where(pod => pod.Spec.NodeName is null))
        {
            draft.DeletePod(pod, "it waits for a node that the spec does not ask for any more");
        }

        return !lacksNode && !current.Exists(draft.IsUp);
    }

    /// <summary>Whether a stand-in is wanted, and an autoscaler may still be adding its node.</summary>
    public static bool MayGetNode(PlanDraft draft) =>
        draft.StandIns > 0 && !draft.Replicas.Any(pod => pod.IsLiving() && BudgetPlan.IsHopeless(draft, pod));

    /// <summary>A promotion empties unlogged tables. Only a user who has asked for replicas has accepted that.</summary>
    private static bool NeedsCleanStop(PlanDraft draft, V1Pod primary) =>
        draft.Spec.Replicas == 0 && CleanStopWait.HasUnsavedTables(draft.ReportOf(primary));

    private static bool CanBeRelieved(PlanDraft draft, V1Pod primary) =>
        draft.Serves(primary) && !draft.IsFollowing && !Imports.ImportHealth.IsImporting(draft) && !BudgetPlan.IsPinned(draft);
}
