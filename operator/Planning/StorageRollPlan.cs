using k8s.Models;
using Redoubt.Control.Status;
using Redoubt.Operator.Planning.Branches;
using Redoubt.Operator.Planning.Failover;

namespace Redoubt.Operator.Planning;

/// <summary>
/// Brings storage pods to what the spec asks for (image, resources, placement), one at a time: the next goes only when all
/// others are complete, so that no group ever misses two segments through our doing. Pods that serve nothing go first and
/// without waiting, so that a wrong image can be put right.
/// </summary>
internal static class StorageRollPlan
{
    public static void Plan(PlanDraft draft, IReadOnlyDictionary<int, V1Pod> wanted)
    {
        var outdated = draft.Copies
            .Where(c => c.Pod is not null && !c.Pod.IsTerminal() && !PlanDraft.IsCurrent(c.Pod, wanted[c.Index])).ToList();
        draft.CopiesAreCurrent = outdated.Count == 0 && draft.Copies.All(c => c.IsComplete(draft.Groups));
        draft.StorageIsCurrent = draft.CopiesAreCurrent && draft.Tenancy.AreNodesCurrent;
        draft.PlannedStorageImage = draft.StorageImage;
        Rollouts.ClusterSurvey.NoteStorageImage(draft, outdated.Count > 0);
        if (draft.Rollout.HoldsStorage(outdated.ConvertAll(c => c.Pod!)))
        {
            outdated.RemoveAll(c => !draft.IsDown(c.Pod!));
        }

        if (outdated.Count == 0)
        {
            return;
        }

        var done = draft.Shape.Copies - outdated.Count;
        draft.Activities.Add($"Upgrading storage ({done} of {Processes.Plural.Of(draft.Shape.Copies, "pod")} done)");
        draft.UpgradedCopies = done;
        draft.UpgradeActivity ??= draft.Activities[^1];
        foreach (var copy in outdated.Where(c => draft.IsDown(c.Pod!)))
        {
            draft.DeletePod(copy.Pod!, $"{copy.Name} does not serve and is replaced to match the spec");
        }

        if (outdated.Any(c => !c.IsReady))
        {
            return;
        }

        // A deletion does not ask the disruption budget, so it must not meet an eviction or a move.
        if (draft.Moves.IsUnderWay || draft.Moves.IsDraining)
        {
            draft.Activities.Add("Waiting until no copy moves, and no node with a copy is cordoned or tainted");
            return;
        }

        var next = outdated.Find(c => draft.NodeTrouble(c.Pod!) is null && draft.Copies.Where(o => o != c).All(o => o.IsComplete(draft.Groups))
            && !BranchHostPlan.AwaitsOthers(draft, c) && PageLayoutPlan.MayRestart(draft, c));
        if (!draft.CopyGoes && next is not null && draft.WouldBeTaken(wanted[next.Index], next.Pod!))
        {
            draft.DeletePod(
                next.Pod!, $"{next.Name} is replaced to match the spec; all others are complete",
                new PlannedEvent(false, "StorageUpgrading", $"{next.Name} is replaced to match the spec"));
        }
    }
}
