using k8s.Models;
using Redoubt.Orchestration.Kept;

namespace Redoubt.Operator.Planning;

/// <summary>Delays the deletion of a cluster's volumes, and keeps their storage running, until the archive has all their WAL.</summary>
internal static class ArchiveDrainPlan
{
    /// <summary>While a cluster has this finalizer, the garbage collector deletes all that the cluster owns, even new objects.</summary>
    private const string Foreground = "foregroundDeletion";

    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(1);

    private static readonly ArchiveBacklog OtherArchive =
        new("storage does not write to spec.objectStore yet", IsStalled: false, Progress: 0);

    /// <summary>Returns whether the deletion of the cluster has to wait for the archive.</summary>
    /// <param name="hasWriter">PostgreSQL still runs and may write more WAL, so no volume is recorded as archived.</param>
    public static bool Waits(PlanDraft draft, bool hasWriter)
    {
        if (draft.Spec is not { DeletionPolicy: "Delete", ObjectStore: not null })
        {
            return false;
        }

        var kept = draft.KeptVolumes;
        var unconfirmed = new List<PlanDraft>();
        foreach (var volume in draft.HasHadDatabase ? kept.Append(draft) : kept)
        {
            var claims = new KeptClaims(draft, volume);
            if (claims.All.Count == 0 || claims.IsArchived)
            {
                continue;
            }

            var backlog = volume == draft && Outdated(draft).Any(copy => copy.Answers) ? OtherArchive : claims.Backlog;
            if (backlog is null)
            {
                if (!hasWriter)
                {
                    claims.RecordArchived();
                }

                continue;
            }

            unconfirmed.Add(volume);
            string what = $"WAL of volume {volume.VolumeId} ({backlog.Reason})";
            if (backlog.IsStalled)
            {
                draft.Problems.Add(new Problem(
                    KeptClaims.NotArchived,
                    $"The archive may lack {what}: fix that, set spec.deletionPolicy to Retain, "
                    + $"or give that WAL up with {claims.DiscardCommand}"));
            }
            else if (!hasWriter)
            {
                draft.Activities.Add($"Deleting: archiving the last {what}; to give it up, run {claims.DiscardCommand}");
            }
        }

        if (unconfirmed.Count > 0 && !hasWriter)
        {
            KeepStorage(draft, unconfirmed);
        }

        return unconfirmed.Count > 0 && draft.Waits(PollInterval);
    }

    /// <summary>The copies whose pods predate the present archive settings, so that their reports are not about that archive.</summary>
    public static IEnumerable<CopyState> Outdated(PlanDraft draft) => draft.Copies
        .Where(copy => copy.Pod is { } pod && DefaultHistory.PodOf(draft, copy) is var wanted
            && !PlanDraft.IsCurrent(pod, wanted) && KeptClaims.ArchiveOf(pod) != KeptClaims.ArchiveOf(wanted));

    private static void KeepStorage(PlanDraft draft, List<PlanDraft> volumes)
    {
        if (draft.Cluster.Finalizers().Contains(Foreground))
        {
            // A terminating pod on a lost node would keep that finalizer in place.
            foreach (var pod in draft.Snapshot.Pods.Where(pod => pod.IsStorage() && pod.IsTerminating()))
            {
                DeletionPlan.Remove(draft, pod);
            }

            return;
        }

        draft.Problems.AddRange(draft.Snapshot.Refusals.Where(r => r.IsTold).Select(r => r.ToProblem(draft.Spec)));
        UpkeepPlan.Plan(draft);
        if (draft.OldStatus.Restore is not null)
        {
            // The storage pods of a restored volume mount the restore's ConfigMap, so that must exist.
            RestorePlan.Plan(draft);
        }

        // A cluster that is being deleted has no rolling update, so pods with outdated archive settings are replaced here.
        foreach (var copy in volumes.Contains(draft) ? Outdated(draft) : [])
        {
            draft.DeletePod(copy.Pod!, "spec.objectStore has changed");
        }

        draft.Problems.AddRange(volumes.SelectMany(volume => StoragePlan.Restart(draft, volume.Cluster)));
    }
}
