using k8s.Models;
using Redoubt.Control.Resources;
using Redoubt.Operator.Planning.Adoption;
using Redoubt.Operator.Runtime;

namespace Redoubt.Operator.Planning;

/// <summary>Deletes a kept volume once an order names it, or each of its snapshots. A missing object is no such order.</summary>
internal static class VolumeRemovalPlan
{
    public static void Plan(PlanDraft draft, IReadOnlyList<DatabaseSnapshot> snapshots, List<DatabaseCluster> sources)
    {
        if (draft.Restore is { Groups: not null, Before: { } before } && snapshots.FirstOrDefault(s => s.Name() == before) is { } needless)
        {
            draft.Steps.Add(new PlanStep.Delete(
                ResourceType.DatabaseSnapshots, ObjectKey.Of(needless), needless.Uid(), null, "all of it is in the new protection groups"));
        }

        var unused = VolumeLedger.Of(draft.Name, draft.Snapshot.Claims)
            .Where(v => v.Generation < draft.StorageGeneration && (v.IsReleased || v.IsDiscardedBy(draft.Cluster)))
            .Where(v => v.Snapshots?.Any(s => v.AwaitsReader(s, draft.Cluster)) != true)
            .Where(v => !snapshots.Any(s => ObjectRecord.For(s).Snapshot?.VolumeId == v.Id)
                && !sources.Any(s => s.Status!.VolumeId == v.Id) && !draft.Snapshot.AwaitedVolumes.Contains(v.Id));
        foreach (var volume in unused)
        {
            var deleted = new PlannedEvent(
                false, "EarlierVolumeDeleted",
                $"Volume {volume.Id}, which the cluster had before an in-place restore or an upgrade, is deleted, "
                + "because its snapshots were deleted");
            foreach (var claim in volume.Claims)
            {
                const string Why = "no snapshot of its volume is left";
                draft.Steps.Add(new PlanStep.Delete(ResourceType.Claims, ObjectKey.Of(claim), claim.Uid(), null, Why)
                {
                    Told = claim == volume.Claims[0] ? [deleted] : [],
                });
            }
        }
    }
}
