using Redoubt.Control.Resources;
using Redoubt.Control.Status;
using Redoubt.Orchestration.Restores;
using Redoubt.Wal;

namespace Redoubt.Operator.Planning;

/// <summary>
/// A cluster that follows another one's archive, until it is promoted: then it follows nobody, for good. What has to be there first is found out once, and the end of following is in the status before a
/// pod hears of it, so whatever dies from there on comes back as the primary.
/// </summary>
internal static class FollowPlan
{
    /// <summary>Reason when the archive that is followed cannot be read.</summary>
    public const string Behind = "FollowBehind";

    /// <summary>Reason when an in-place restore has replaced the volume that is followed.</summary>
    public const string Superseded = "FollowSuperseded";

    public static void Plan(PlanDraft draft)
    {
        if (!draft.IsFollowing)
        {
            return;
        }

        var report = Report(draft);
        string place = PlaceOf(draft);
        if (report?.Follow?.Superseded is { } warning)
        {
            TellSuperseded(draft, warning);
        }
        else if (report?.Follow is { Problem: { } problem, LagMs: > ArchivePlan.ToleratedMs } && report.Peer?.Role != Control.Peers.PeerRoles.Diverged)
        {
            draft.Problems.Add(new Problem(Behind, $"The archive in {place} cannot be followed ({problem.TrimEnd('.')}). The standby cluster stays readable: fix the object store or {(PeerPlan.IsPaired(draft) ? "spec.peer" : "spec.bootstrap.restore")}"));
        }

        if (PeerPlan.IsPaired(draft))
        {
            // Its agent promotes it.
            return;
        }

        if (draft.Spec.Promote is null)
        {
            // Called off: the next promotion finds out anew how far the archive is.
            draft.Restore = draft.Restore?.With(r => r.Until = null);
            if (draft.Snapshot.Pods.FirstOrDefault(p => p.Role() == Names.Restore) is { } finder)
            {
                draft.DeletePod(finder, "no search of the archive is needed");
            }
        }

        var view = new StandbyPromotion.View(
            draft.Spec.Promote is not null, draft.Spec.Promote == "Now", report?.Follow?.Superseded is not null,
            draft.Restore?.Until is { } until ? Lsn.Parse(until) : null, Lsn.TryParse(report?.Vdl, out var here) ? here : null);
        switch (StandbyPromotion.Plan(view))
        {
            case [StandbyPromotion.Step.FindEnd]:
                FindEnd(draft);
                break;
            case [StandbyPromotion.Step.AwaitReplay]:
                draft.Activities.Add($"Waiting for WAL up to {view.End} before the cluster is promoted; current LSN: {report?.Vdl ?? "unknown"}. spec.promote: Now skips the wait");
                draft.CheckAgain(TimeSpan.FromMilliseconds(500));
                break;
            case [StandbyPromotion.Step.Record] when !view.IsForced && draft.Inventory.AgainstNewPrimary is { } why:
                draft.Activities.Add($"Waiting with the promotion, because {why}. spec.promote: Now skips the wait");
                draft.CheckAgain(TimeSpan.FromSeconds(1));
                break;
            case [StandbyPromotion.Step.Record]:
                draft.Restore = draft.Restore!.With(r => r.Follows = false);
                draft.Event("Promoted", $"The standby cluster stops following {place} and is promoted, with WAL up to {report?.Vdl ?? draft.OldStatus.Vdl}");
                draft.CheckAgain(TimeSpan.Zero);
                break;
        }
    }

    public static string PlaceOf(PlanDraft draft) => draft.Spec.Peer?.ObjectStore.Url ?? RestorePlan.SourceOf(draft) ?? "its former peer";

    /// <summary>How far it is; null when it does not follow.</summary>
    public static FollowStatus? Status(PlanDraft draft) => !draft.IsFollowing ? null
        : Report(draft)?.Follow is { } follow ? new FollowStatus { LagSeconds = follow.LagMs / 1000, Message = follow.LagMs > ArchivePlan.ToleratedMs ? follow.Problem : follow.Superseded } : draft.OldStatus.Follow;

    private static void TellSuperseded(PlanDraft draft, string warning) => draft.Problems.Add(new Problem(
        Superseded, $"The source archive has ended: {warning}. Recreate the standby cluster to follow that volume; only spec.promote: Now (kubectl redoubt promote --force) promotes it as it is"));

    private static ComputeReport? Report(PlanDraft draft) => draft.Primary is null ? null : draft.Snapshot.Reports.GetValueOrDefault(draft.Primary)?.Compute;

    private static void FindEnd(PlanDraft draft)
    {
        var end = FinderPlan.Find(draft, new RestoreSpec { ObjectStore = draft.Origin.Store!, VolumeId = draft.Restore!.VolumeId }, blocks: false);
        if (end?.Superseded is { } warning)
        {
            TellSuperseded(draft, warning);
        }
        else if (end is not null)
        {
            draft.Restore = draft.Restore.With(r => r.Until = end.Lsn);
            draft.CheckAgain(TimeSpan.Zero);
        }
    }
}
