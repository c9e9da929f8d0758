using k8s.Models;
using Redoubt.Control.Status;

namespace Redoubt.Operator.Planning;

/// <summary>
/// How far a drain of storage may go (docs/decisions/0258). One copy at a time; down to the write quorum where the copy that went waits for
/// its node; and without limit when there is one copy or one node: nothing could be kept then, and a drain must end.
/// </summary>
internal static class DrainPlan
{
    public static int MinAvailable(PlanDraft draft)
    {
        if (draft.Shape.Copies == 1 || draft.Drains.HasOneNode)
        {
            return 0;
        }

        // The budget counts the pods of an earlier volume too, from which pages are still copied.
        int others = draft.OtherStoragePods.Count(p => p.Role() == Names.Storage && !p.IsTerminating());
        if (HasLastHolder(draft) || draft.Moves.HoldsEvictions || HoldsForKept(draft))
        {
            // During a switch both pods of a copy count for a moment.
            return draft.Shape.Copies + others + draft.KeptVolumes.Append(draft).Count(volume => volume.Moves.IsUnderWay);
        }

        // A pod is ready before its copy votes, and a copy that moves loses its vote for a while.
        int voteless = draft.Copies.Count(c => c.Pod?.IsReady() == true && !Votes(draft, c)) + (draft.Moves.IsUnderWay ? 1 : 0);
        bool emptiesOneNode = AwaitedNode(draft) is { } node && Leaving(draft).All(c => c.Pod!.Spec.NodeName == node);
        return Math.Max(draft.Shape.WriteQuorum + voteless, emptiesOneNode ? 0 : draft.Shape.Copies - 1) + others;
    }

    /// <summary>Whether a kept volume's pods hold a drained node, until its local disks have moved.</summary>
    public static bool HoldsForKept(PlanDraft draft) => draft.KeptVolumes.Any(kept => kept.Moves.HoldsEvictions);

    /// <summary>
    /// Two drains that each evict one of six copies would wait for each other for good. So the budget lets only the first copy go, and
    /// the operator deletes its neighbour.
    /// </summary>
    public static void FinishFirst(PlanDraft draft)
    {
        if (AwaitedNode(draft) is not { } node || Leaving(draft).All(c => c.Pod!.Spec.NodeName == node)
            || draft.CopyGoes || HasLastHolder(draft) || draft.Moves.HoldsEvictions || draft.Moves.IsUnderWay)
        {
            return;
        }

        if (Leaving(draft).FirstOrDefault(c => c.Pod!.Spec.NodeName == node) is { } next && draft.Inventory.CanSpare(next.Index)
            && draft.Copies.Count(c => c != next && c.IsComplete(draft.Groups)) >= draft.Shape.WriteQuorum)
        {
            draft.DeletePod(next.Pod!, $"node {node} is drained before the others");
        }
    }

    private static IEnumerable<CopyState> Leaving(PlanDraft draft) => draft.Copies.Where(c => draft.Drains.IsLeaving(c.Pod));

    /// <summary>The drained node of a copy that has been evicted and finds no other; null: there is none.</summary>
    private static string? AwaitedNode(PlanDraft draft) => draft.Copies.Where(c => c.Pod?.Trouble() is { Reason: "Unschedulable" })
        .Select(RepairPlan.LastNode).FirstOrDefault(node => draft.Drains.IsLeaving(draft.Drains.Find(node)));

    private static bool Votes(PlanDraft draft, CopyState copy) => !draft.WasOpened || Enumerable.Range(0, draft.Groups)
        .All(group => copy.TakesLog(group, isNew: false) || draft.Remembered(copy, group) == SegmentStates.Complete);

    /// <summary>The last holder of a shard, a branch or a snapshot stays, even while the pods that copy from it are ready.</summary>
    private static bool HasLastHolder(PlanDraft draft) =>
        (draft.OldStatus.PageLayout is not null && PageLayoutPlan.Placement(draft) is { IsDivided: true, FewestServing: 1 })
        || draft.Inventory.Incomplete.Any(holding => holding.Holders == 1);
}
