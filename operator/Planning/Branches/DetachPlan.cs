using Redoubt.Control.Resources;

namespace Redoubt.Operator.Planning.Branches;

/// <summary>
/// Gives a cluster with <c>spec.bootstrap.branch</c> the branch's last state: the scripts run, clients are turned away, the pod ends, and
/// a snapshot is taken. The branch stays closed while that cluster exists, so no commit is left behind in it.
/// </summary>
internal static class DetachPlan
{
    /// <summary>The cluster that still needs the branch's pages; null: none does.</summary>
    public static string? Reader(BranchDraft draft) =>
        draft.Status.Detach is null ? null : Copies(draft).FirstOrDefault(c => c.Status?.Restore?.Copied != true)?.Metadata.Name;

    /// <summary>Whether a pod has to run the scripts, which the new cluster would not.</summary>
    public static bool AwaitsScripts(BranchDraft draft) => draft.Status is { Scripts: > 0, ScriptsDone: not true } && Copies(draft).Any();

    public static void Plan(BranchDraft draft)
    {
        if (draft.Status.VolumeId is not { } volume)
        {
            return;
        }

        string? cluster = Copies(draft).FirstOrDefault()?.Metadata.Name;
        if (draft.Status.Detach is not { } detach)
        {
            if (cluster is not null && draft.Status is { Refusal: null, Next: null } && !NextVolumePlan.IsCalledFor(draft))
            {
                Begin(draft, cluster);
            }

            return;
        }

        if (cluster is null)
        {
            Abandon(draft, new StorageCall.DropSnapshot(volume, detach.Snapshot));
            return;
        }

        draft.Refuse($"it is detached into the cluster {cluster}");
        if (detach.Pin is null)
        {
            Take(draft, detach, new StorageCall.TakeSnapshot(volume, detach.Snapshot));
        }

        if (Reader(draft) is { } reader)
        {
            draft.NotReady(BranchPhases.Detaching, "Detaching", $"DatabaseCluster {reader} is copying the branch's pages");
        }

        draft.NotReady(BranchPhases.Detached, "Detached", $"DatabaseCluster {cluster} has all of the branch's data: delete the branch");
    }

    private static IEnumerable<DatabaseCluster> Copies(BranchDraft draft) => draft.View.Copies.Where(
        c => c.Metadata.DeletionTimestamp is null && (c.Status?.Restore is not { } restore || restore.VolumeId == draft.Status.VolumeId));

    private static void Begin(BranchDraft draft, string cluster)
    {
        if (AwaitsScripts(draft))
        {
            draft.NotReady(BranchPhases.Detaching, "Detaching", "Running the branch's scripts");
            return;
        }

        draft.Status = draft.Status with { Detach = new DetachStatus { Snapshot = "detach-" + draft.View.NewId() } };
        draft.Refuse($"it is detached into the cluster {cluster}");
        draft.NotReady(BranchPhases.Detaching, "Detaching", "Stopping PostgreSQL");
        draft.Events.Add(new PlannedEvent(false, "Detaching", $"The branch stops, and becomes DatabaseCluster {cluster}"));
    }

    private static void Take(BranchDraft draft, DetachStatus detach, StorageCall.TakeSnapshot call)
    {
        if (draft.Pods.FirstOrDefault(p => !p.IsTerminal()) is { } pod)
        {
            // What it still commits must be in the snapshot, so its end is waited for, on a lost node too.
            draft.NotReady(BranchPhases.Detaching, "Detaching", $"Waiting until Pod {pod.Metadata.Name} has terminated");
        }
        else if (draft.ResultOf(call)?.Snapshot is { } taken)
        {
            draft.Status = draft.Status with { Detach = detach with { Pin = taken.Id, Lsn = new Wal.Lsn(taken.Lsn).ToString() } };
        }
        else
        {
            // Only after storage has answered is it known that the expiry is suspended.
            string? why = draft.View.Stored is null ? null : draft.Ask(call)?.Error;
            draft.NotReady(BranchPhases.Detaching, "Detaching", $"Taking a snapshot of the branch{(why is null ? "" : $": {why}")}");
        }
    }

    private static void Abandon(BranchDraft draft, StorageCall.DropSnapshot call)
    {
        if (draft.ResultOf(call) is { Error: null })
        {
            draft.Status = draft.Status with { Detach = null };
            draft.Events.Add(
                new PlannedEvent(false, "Reopened", "The cluster that was made from the branch is gone, and clients get in again"));
            return;
        }

        draft.Refuse("it was being detached");
        draft.NotReady(
            BranchPhases.Detaching, "Reopening", $"Opening the branch again{(draft.Ask(call)?.Error is { } why ? $": {why}" : "")}");
    }
}
