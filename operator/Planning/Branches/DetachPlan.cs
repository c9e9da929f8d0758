using Redoubt.Control.Resources;
using Redoubt.Operator.Planning.Adoption;
using Redoubt.Orchestration.Branches;
using Redoubt.Orchestration.Storage;

namespace Redoubt.Operator.Planning.Branches;

/// <summary>Carries out <see cref="Detach"/>: hands a branch over to a cluster with <c>spec.bootstrap.branch</c>.</summary>
internal static class DetachPlan
{
    /// <summary>Says what must happen before the branch's pages may be deleted, or returns null if nobody needs them.</summary>
    public static string? Awaited(BranchDraft draft) => (Reader(draft), draft.View.ClaimsOfCopy) switch
    {
        // A branch that is being deleted does not wait for a detach that has no snapshot yet.
        ({ } reader, _) when draft.Old.Detach is not { Pin: null } || draft.View.Branch.Metadata.DeletionTimestamp is null =>
            $"DatabaseCluster {reader} has copied all pages",
        (_, { } absent) => $"the retained claims of DatabaseCluster {absent} no longer need its pages. "
            + $"To delete them with their data: kubectl delete pvc,poolclaim -l {Names.ClusterLabel}={absent}",
        _ => null,
    };

    /// <summary>Whether a pod must run the branch's scripts before the detach. The new cluster would not run them.</summary>
    public static bool AwaitsScripts(BranchDraft draft) => draft.Status is { Scripts: > 0, ScriptsDone: not true } && Copies(draft).Any();

    public static void Plan(BranchDraft draft)
    {
        if (draft.Status.VolumeId is not { } volume)
        {
            return;
        }

        var (cluster, detach) = (Copies(draft).FirstOrDefault()?.Metadata.Name, draft.Status.Detach);
        if (detach is null && (draft.Status is not { Refusal: null, Next: null } || NextVolumePlan.IsCalledFor(draft)
            || BranchUpgradePlan.IsPending(draft)))
        {
            return;
        }

        var pod = draft.Pods.FirstOrDefault(p => !p.IsTerminal());
        var copy = cluster is null ? Detach.Copy.Gone : Reader(draft) is null ? Detach.Copy.Complete : Detach.Copy.Copying;
        switch (Detach.Plan(new(copy, AwaitsScripts(draft), detach is not null, pod is not null, detach?.Pin is not null)))
        {
            case [Detach.Step.RunScripts]:
                draft.NotReady(BranchPhases.Detaching, "Detaching", "Running the branch's scripts");
                break;
            case [Detach.Step.Close]:
                draft.Status = draft.Status with { Detach = new DetachStatus { Snapshot = "detach-" + draft.View.NewId() } };
                draft.NotReady(BranchPhases.Detaching, "Detaching", "Stopping PostgreSQL");
                draft.Events.Add(new PlannedEvent(false, "Detaching", $"The branch stops, and becomes DatabaseCluster {cluster}"));
                break;
            case [Detach.Step.StopCompute]:
                // The refusal below stops the pod.
                draft.NotReady(BranchPhases.Detaching, "Detaching", $"Waiting until Pod {pod!.Metadata.Name} has terminated");
                break;
            case [Detach.Step.TakeSnapshot]:
                Take(draft, detach!, new StorageCall.TakeSnapshot(volume, detach!.Snapshot, "a cluster that is detached"));
                break;
            case [Detach.Step.Finish]:
                draft.NotReady(
                    BranchPhases.Detached, "Detached", $"DatabaseCluster {cluster} has all of the branch's data: delete the branch");
                break;
            case [Detach.Step.Reopen]:
                Abandon(draft, new StorageCall.DropSnapshot(volume, detach!.Snapshot));
                break;
        }

        if (cluster is not null && draft.Status.Detach is not null)
        {
            draft.Refuse($"it is detached into the cluster {cluster}");
            draft.NotReady(BranchPhases.Detaching, "Detaching", $"DatabaseCluster {Reader(draft)} is copying the branch's pages");
        }
    }

    /// <summary>The cluster that still needs the branch's pages; null: none does.</summary>
    private static string? Reader(BranchDraft draft) => Clusters(draft)
        .FirstOrDefault(c => c.Status?.Restore is { } restore ? !restore.Copied : draft.Status.Detach is not null)?.Metadata.Name;

    /// <summary>A cluster that comes back after the branch has reopened lacks the commits since, so it does not close it again.</summary>
    private static IEnumerable<DatabaseCluster> Copies(BranchDraft draft) =>
        Clusters(draft).Where(c => c.Status?.Restore?.Pin is not { } pin || pin == draft.Status.Detach?.Pin);

    private static IEnumerable<DatabaseCluster> Clusters(BranchDraft draft) => draft.View.Copies.Where(
        c => c.Metadata.DeletionTimestamp is null && (c.Status?.Restore is not { } restore || restore.VolumeId == draft.Status.VolumeId)
            && (draft.Status.Detach is not null || !ClusterAdoption.IsPending(c)));

    private static void Take(BranchDraft draft, DetachStatus detach, StorageCall.TakeSnapshot call)
    {
        if (draft.ResultOf(call)?.Snapshot is { } taken)
        {
            draft.Status = draft.Status with { Detach = detach with { Pin = taken.Id, Lsn = new Wal.Lsn(taken.Lsn).ToString() } };
        }
        else
        {
            // Wait for storage's list of branches: only that shows whether the branch's expiry is suspended.
            string? why = draft.View.Stored is null ? null : draft.Ask(call)?.Error;
            draft.NotReady(BranchPhases.Detaching, "Detaching", $"Taking a snapshot of the branch{(why is null ? "" : $": {why}")}");
        }
    }

    private static void Abandon(BranchDraft draft, StorageCall.DropSnapshot call)
    {
        // The claims of a cluster can outlast its object, and need the snapshot if that comes back. It goes with the branch.
        if (draft.Status.Detach!.Pin is not null || draft.ResultOf(call) is { Error: null })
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
