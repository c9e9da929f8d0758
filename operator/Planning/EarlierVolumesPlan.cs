using k8s.Models;
using Redoubt.Control.Origins;
using Redoubt.Control.Resources;

namespace Redoubt.Operator.Planning;

/// <summary>Plans a cluster's earlier volumes: each has a <see cref="KeptVolumePlan"/> until it is deleted.</summary>
internal static class EarlierVolumesPlan
{
    public static void Plan(PlanDraft draft)
    {
        RestoreStatus[] own = draft is { Origin: VolumeOrigin.Snapshot { IsInPlace: true }, Restore: { } restore }
            && (!restore.Copied || draft.Upgrade?.Phase == UpgradePhases.Switched) ? [restore] : [];
        var sources = draft.Snapshot.CopiedByOthers.Concat(own)
            .Select(r => (Id: r.RootVolumeId ?? r.VolumeId, r.StorageGeneration))
            .Where(v => v.Id != draft.VolumeId).ToList();
        string? decided = draft.OldStatus.Restoring is { Pin: not null } target ? target.VolumeId : null;
        HashSet<string?> read = [.. sources.Select(v => v.Id), RestoreTarget(draft), decided];
        var volumes = sources.Concat<(string Id, int? Generation)>(KeptClaims.Volumes(draft)).DistinctBy(v => v.Id)
            .Select(v => new KeptVolumePlan(draft, VolumeView.Earlier(draft.Snapshot, v.Id, v.Generation), read.Contains(v.Id))).ToList();
        var running = new HashSet<int>();
        foreach (var volume in volumes)
        {
            if (volume.Plan())
            {
                running.Add(Names.StorageGeneration(volume.Cluster));
            }
        }

        foreach (var pod in draft.OtherStoragePods.Where(p => !running.Contains(Generation(draft, p.Metadata))))
        {
            draft.DeletePod(pod, "the cluster has another volume now, and nothing is copied from this one");
        }

        // Storage is asked too, because the status may have been lost while pages were copied.
        if (draft is { Snapshot.Snapshots: { } snapshots, Restoring: null, OldStatus.Restoring: null, WasOpened: true }
            && draft.Restore is not { Copied: false } && !draft.Copies.Any(c => c.View(draft.Groups).IsHydrating))
        {
            VolumeRemovalPlan.Plan(draft, snapshots, [.. volumes.Where(v => v.IsNeeded).Select(v => v.Cluster)]);
        }
    }

    /// <summary>The volume with the snapshot that a pending in-place restore names. Its storage must run to prove it readable.</summary>
    private static string? RestoreTarget(PlanDraft draft) => draft.Spec.RestoreTo is { Snapshot: { } name } wanted
        && wanted.Id != draft.OldStatus.RestoredTo && VolumeChange.TooFewNodes(draft) is null
            ? draft.Snapshot.Snapshots?.FirstOrDefault(s => s.Name() == name)?.Status?.VolumeId
            : null;

    private static int Generation(PlanDraft draft, V1ObjectMeta metadata) => Names.StorageGeneration(draft.Name, metadata.Name);
}
