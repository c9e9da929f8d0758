using k8s.Models;
using Redoubt.Control.Origins;
using Redoubt.Control.Resources;
using Redoubt.Operator.Runtime;

namespace Redoubt.Operator.Planning;

/// <summary>The volumes that a cluster had before. Those that pages are copied from run, and one without a snapshot is deleted.</summary>
internal static class EarlierVolumesPlan
{
    public static void Plan(PlanDraft draft)
    {
        RestoreStatus[] own = draft is { Origin: VolumeOrigin.Snapshot { IsInPlace: true }, Restore: { } restore }
            && (!restore.Copied || draft.Upgrade?.Phase == UpgradePhases.Switched) ? [restore] : [];
        var sources = draft.Snapshot.CopiedByOthers.Concat(own)
            .Select(r => (Id: r.RootVolumeId ?? r.VolumeId, r.StorageGeneration)).Where(v => v.Id != draft.VolumeId).DistinctBy(v => v.Id)
            .Select(v => VolumeView.Earlier(draft.Snapshot, v.Id, v.StorageGeneration)).ToList();
        var running = sources.Select(s => Names.StorageGeneration(s)).ToHashSet();
        foreach (var pod in draft.OtherStoragePods.Where(p => !running.Contains(Generation(draft, p.Metadata))))
        {
            draft.DeletePod(pod, "the cluster has another volume now, and nothing is copied from this one");
        }

        foreach (var source in sources)
        {
            var earlier = new PlanDraft(draft.Snapshot with { Cluster = source });
            if (earlier.VolumeId != draft.GatewayVolumeId)
            {
                TlsPlan.Plan(earlier);
            }

            StoragePlan.Keep(earlier);
            draft.Steps.AddRange(earlier.Steps);
            draft.Problems.AddRange(earlier.Problems);
        }

        // Storage is asked too, because the status may have been lost while pages were copied.
        if (draft is { Snapshot.Snapshots: { } snapshots, Restoring: null, OldStatus.Restoring: null, WasOpened: true }
            && draft.Restore is not { Copied: false } && !draft.Copies.Any(c => c.View(draft.Groups).IsHydrating))
        {
            DeleteUnused(draft, snapshots, sources);
        }
    }

    private static void DeleteUnused(PlanDraft draft, IReadOnlyList<DatabaseSnapshot> snapshots, List<DatabaseCluster> sources)
    {
        if (draft.Restore is { Groups: not null, Before: { } before } && snapshots.FirstOrDefault(s => s.Name() == before) is { } needless)
        {
            draft.Steps.Add(new PlanStep.Delete(
                ResourceType.DatabaseSnapshots, ObjectKey.Of(needless), needless.Uid(), null, "all of it is in the new protection groups"));
        }

        var unused = draft.Snapshot.Claims.Where(c => c.Metadata.DeletionTimestamp is null)
            .Where(c => Generation(draft, c.Metadata) is > 0 and var g && g < draft.StorageGeneration)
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

    private static int Generation(PlanDraft draft, V1ObjectMeta metadata) => Names.StorageGeneration(draft.Name, metadata.Name);
}
