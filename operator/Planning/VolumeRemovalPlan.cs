using k8s.Models;
using Redoubt.Control.Resources;
using Redoubt.Operator.Runtime;

namespace Redoubt.Operator.Planning;

/// <summary>Deletes the volumes that a cluster had before.</summary>
internal static class VolumeRemovalPlan
{
    public static void Plan(PlanDraft draft, IReadOnlyList<DatabaseSnapshot> snapshots, List<DatabaseCluster> sources)
    {
        if (draft.Restore is { Groups: not null, Before: { } before } && snapshots.FirstOrDefault(s => s.Name() == before) is { } needless)
        {
            draft.Steps.Add(new PlanStep.Delete(
                ResourceType.DatabaseSnapshots, ObjectKey.Of(needless), needless.Uid(), null, "all of it is in the new protection groups"));
        }

        var unused = draft.Snapshot.Claims.Where(c => c.Metadata.DeletionTimestamp is null)
            .Where(c => Names.StorageGeneration(draft.Name, c.Name()) is > 0 and var g && g < draft.StorageGeneration)
            .GroupBy(c => c.Metadata.Label(Names.VolumeLabel))
            .Where(v => !snapshots.Any(s => s.Status?.VolumeId == v.Key) && !sources.Any(s => s.Status!.VolumeId == v.Key));
        foreach (var volume in unused)
        {
            var told = new PlannedEvent(
                false, "EarlierVolumeDeleted",
                $"Volume {volume.Key}, which the cluster had before an in-place restore or an upgrade, is deleted, "
                + "because no DatabaseSnapshot refers to it any more");
            foreach (var claim in volume)
            {
                const string Why = "no snapshot of its volume is left";
                draft.Steps.Add(new PlanStep.Delete(ResourceType.Claims, ObjectKey.Of(claim), claim.Uid(), null, Why)
                {
                    Told = claim == volume.First() ? [told] : [],
                });
            }
        }
    }
}
