using k8s.Models;

namespace Redoubt.Operator.Planning;

/// <summary>
/// How far a drain may go. One copy at a time, as long as the copy that went can come back elsewhere; down to the write quorum where it
/// cannot, because its volume is on the node that is drained; and without limit when there is one copy only, or one node, or no node is left that takes pods:
/// nothing could be kept then, and a drain must end. With one node that is so beforehand: the operator goes with the node, and may go first.
/// </summary>
internal static class DrainPlan
{
    public static int MinAvailable(PlanDraft draft)
    {
        if (draft.Shape.Copies == 1 || draft.NothingTakesPods)
        {
            return 0;
        }

        var cannotReturn = draft.Copies.Any(c => c.Pod?.Trouble() is { Reason: "Unschedulable" } && draft.SomeNodeIsCordoned);

        // The last holder of a shard, a branch or a snapshot stays, even while the pods that copy from it are ready.
        bool hasLastHolder = (draft.OldStatus.PageLayout is not null && PageLayoutPlan.Placement(draft) is { IsDivided: true, FewestServing: 1 })
            || draft.Inventory.Incomplete.Any(holding => holding.Holders == 1);

        // The budget counts the pods of an earlier volume too, from which pages are still copied.
        return (hasLastHolder ? draft.Shape.Copies : cannotReturn ? draft.Shape.WriteQuorum : draft.Shape.Copies - 1) + draft.OtherStoragePods.Count(p => !p.IsTerminating());
    }
}
