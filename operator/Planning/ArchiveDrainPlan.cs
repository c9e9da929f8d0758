using Redoubt.Control.Resources;

namespace Redoubt.Operator.Planning;

/// <summary>A cluster that is deleted with its volumes keeps its storage until the archive has all their WAL.</summary>
internal static class ArchiveDrainPlan
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(1);

    /// <param name="draft">The plan of a cluster that is being deleted.</param>
    /// <param name="hasWriter">PostgreSQL still runs, so nothing is final.</param>
    /// <returns>Whether the deletion waits.</returns>
    public static bool Waits(PlanDraft draft, bool hasWriter)
    {
        if (draft.Spec is not { DeletionPolicy: "Delete", ObjectStore: not null })
        {
            return false;
        }

        // The pods may be gone before the next plan, so a stall is carried from status to status.
        bool wasStalled = draft.OldStatus.Conditions?.Any(c => c is { Type: ConditionTypes.Degraded, Reason: KeptClaims.NotArchived }
            or { Type: ConditionTypes.Archiving, Reason: ArchivePlan.Behind or ArchivePlan.Mismatch }) == true;
        var kept = draft.KeptVolumes;
        bool waits = false;
        foreach (var volume in draft.HasHadDatabase ? kept.Append(draft) : kept)
        {
            var claims = new KeptClaims(draft, volume);
            if (claims.All.Count == 0 || claims.IsArchived)
            {
                continue;
            }

            string what = $"volume {volume.VolumeId}";
            var backlog = claims.Backlog;
            if (backlog is not null && (backlog.IsStalled || wasStalled || (volume != draft && claims.Pods.Count == 0)))
            {
                waits = true;
                draft.Problems.Add(new Problem(
                    KeptClaims.NotArchived,
                    $"The archive may lack WAL of {what} ({backlog.Reason}): fix the object store, set spec.deletionPolicy to Retain, "
                    + $"or give that WAL up with {claims.DiscardCommand}"));
            }
            else if (!hasWriter && backlog is not null && claims.Pods.Count > 0)
            {
                waits = true;
                draft.Activities.Add(
                    $"Deleting: archiving the last WAL of {what} ({backlog.Reason}); to give it up, run {claims.DiscardCommand}");
            }
            else if (!hasWriter)
            {
                // A foreground deletion has stopped the pods of a sound archive, and no pod can be created for the cluster any more.
                if (backlog is not null)
                {
                    draft.Event(
                        KeptClaims.NotArchived, $"The storage of {what} has stopped before the archive confirmed its last WAL", true);
                }

                claims.RecordArchived();
            }
        }

        return waits && draft.Waits(PollInterval);
    }
}
