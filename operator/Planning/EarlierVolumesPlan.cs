using k8s.Models;
using Redoubt.Control.Origins;
using Redoubt.Control.Resources;

namespace Redoubt.Operator.Planning;

/// <summary>The volumes that a cluster had before. Those that pages are copied from run, and one without a snapshot is deleted.</summary>
internal static class EarlierVolumesPlan
{
    public static void Plan(PlanDraft draft)
    {
        RestoreStatus[] own = draft is { Origin: VolumeOrigin.Snapshot { IsInPlace: true }, Restore: { } restore }
            && (!restore.Copied || draft.Upgrade?.Phase == UpgradePhases.Switched) ? [restore] : [];
        var sources = draft.Snapshot.CopiedByOthers.Concat(own)
            .Select(r => (Id: r.RootVolumeId ?? r.VolumeId, r.StorageGeneration)).Concat(draft.Snapshot.UnlistedVolumes)
            .Where(v => v.Id != draft.VolumeId).DistinctBy(v => v.Id)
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
            VolumeRemovalPlan.Plan(draft, snapshots, sources);
        }
    }

    private static int Generation(PlanDraft draft, V1ObjectMeta metadata) => Names.StorageGeneration(draft.Name, metadata.Name);
}
