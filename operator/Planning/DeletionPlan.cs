using k8s.Models;
using Redoubt.Control.Imports;
using Redoubt.Operator.Planning.Gateways;
using Redoubt.Operator.Planning.Retention;
using Redoubt.Operator.Planning.Upgrades;
using Redoubt.Operator.Runtime;
using Redoubt.Processes;

namespace Redoubt.Operator.Planning;

/// <summary>
/// Takes a cluster down in order: an unfinished import, compute, storage, then (policy <c>Delete</c>) the volumes; the finalizer last.
/// What has an owner reference goes by garbage collection after that.
/// </summary>
internal static class DeletionPlan
{
    /// <summary>How long a pod on a silent node is waited for.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(20);

    public static ClusterPlan Plan(PlanDraft draft)
    {
        if (draft.Cluster.Metadata.Finalizers?.Contains(Names.Finalizer) != true)
        {
            return new ClusterPlan([], null, [], null);
        }

        draft.Primary = draft.ComputePods.LastOrDefault()?.Metadata.Name;
        draft.ComputeGeneration = draft.OldStatus.ComputeGeneration ?? 0;
        draft.ChosenComputeImages = draft.OldComputeImages;
        var storagePods = draft.Snapshot.Pods.Where(p => p.IsStorage()).ToList();
        List<V1Pod> computePods = [.. draft.ComputePods, .. draft.Replicas, .. PointInTimePlan.Pods(draft)];
        var checks = draft.Snapshot.Pods.Where(p => VolumeReserve.CheckedBy(p) is not null).ToList();
        computePods.AddRange(draft.Snapshot.Pods.Except(checks).Where(p => p.Role() is Names.Upgrade or Names.Reserve));
        storagePods.AddRange(checks);
        if (draft.Import.Order is not null)
        {
            // Only the agent can drop the slot on the other server.
            ParametersPlan.Plan(draft);
            draft.Activities.Add($"Deleting: cancelling the {draft.Import.Status!.Title()}");
            return StatusPlan.Finish(draft);
        }

        // Retained claims that lack pages would be taken for the whole database by the next cluster of this name.
        if (draft is { Spec.DeletionPolicy: not "Delete", OldStatus.Restore: { RootVolumeId: not null, Copied: false } } && CopiesOn(draft))
        {
            draft.Activities.Add("Deleting: waiting until the upgraded volume has all pages; with spec.deletionPolicy Delete nothing is waited for");
            return StatusPlan.Finish(draft);
        }

        // Nothing waits for them: they hold no data, and garbage collection finds what a lost node keeps.
        foreach (var pod in draft.Gateways)
        {
            GatewayPlan.DeleteAtOnce(draft, pod, "the cluster is deleted");
        }

        foreach (var pod in computePods)
        {
            Remove(draft, pod);
        }

        // While storage can still rule a switch out.
        bool isChecking = draft.Spec.DeletionPolicy != "Delete" && VolumeReserve.DeleteClaims(draft);

        // What a silent node holds back is waited for beside the rest, not before it.
        bool hasWriter = computePods.Any(p => draft.NodeTrouble(p) is null), isArchiving = ArchiveDrainPlan.Waits(draft, hasWriter);
        if (hasWriter || isArchiving)
        {
            draft.Activities.Add(hasWriter ? "Deleting: stopping PostgreSQL" : "Deleting: waiting for the archive");
        }
        else if (draft.Snapshot.CopiedByOthers.Any(r => draft.Snapshot.Claims.Any(c => c.GetLabel(Names.VolumeLabel) == r.VolumeId)))
        {
            draft.Activities.Add("Deleting: waiting until each cluster that is cloned from a snapshot has all pages, or is deleted");
        }
        else if (isChecking)
        {
            draft.Activities.Add("Deleting: checking that the volumes of an unfinished upgrade are empty");
        }
        else if (storagePods.Count > 0 || computePods.Count > 0)
        {
            draft.Activities.Add($"Deleting: stopping storage ({Plural.Of(storagePods.Count + computePods.Count, "pod")} left)");
            foreach (var pod in storagePods)
            {
                Remove(draft, pod);
            }
        }
        else if (draft.Spec.DeletionPolicy == "Delete" && draft.Snapshot.Claims.Count > 0)
        {
            draft.Activities.Add($"Deleting: deleting volumes ({draft.Snapshot.Claims.Count} left)");
            foreach (var claim in draft.Snapshot.Claims.Where(c => c.Metadata.DeletionTimestamp is null))
            {
                draft.Steps.Add(new PlanStep.Delete(ResourceType.Claims, ObjectKey.Of(claim), claim.Metadata.Uid, null, "the cluster is deleted with its data"));
            }
        }
        else if (draft.ReservedClaims.Any(c => c.Metadata.DeletionTimestamp is not null))
        {
            draft.Activities.Add("Deleting: deleting the empty volumes of an unfinished upgrade");
        }
        else if (!RetentionPlan.Settle(draft))
        {
            draft.Activities.Add(draft.Spec.DeletionPolicy == "Delete" ? "Deleting: deleting Secrets" : "Deleting: releasing the Secrets that are retained");
            draft.Problems.AddRange(draft.Snapshot.Refusals.Where(r => r.IsTold).Select(r => r.ToProblem(draft.Spec)));
        }
        else
        {
            var how = draft.Spec.DeletionPolicy == "Delete" ? "The cluster and its volumes are deleted" : "The cluster is deleted; its volumes and passwords are kept";
            draft.Steps.Add(new PlanStep.SetFinalizer(false) { Told = [new PlannedEvent(false, "Deleted", how)] });
            return new ClusterPlan(draft.Steps, null, draft.Events, null);
        }

        return StatusPlan.Finish(draft);
    }

    /// <summary>Whether storage of both volumes runs, and a copy of the new one still lacks pages.</summary>
    private static bool CopiesOn(PlanDraft draft) => draft.OtherStoragePods.Any(p => p.IsLiving())
        && draft.Copies.Any(c => c.Pod?.IsLiving() == true && (!c.Answers || c.View(draft.Groups).IsHydrating));

    /// <summary>
    /// Deletes a pod; one that is overdue on a node that does not answer, by force: nobody is left to confirm its end.
    /// </summary>
    public static void Remove(PlanDraft draft, V1Pod pod)
    {
        draft.DeletePod(pod, "the cluster is deleted");
        if (!pod.IsTerminating() || draft.NodeTrouble(pod) is not { } trouble)
        {
            return;
        }

        // The time of deletion in the API is the end of the grace period, which means nothing to a node that is not there.
        var asked = pod.Metadata.DeletionTimestamp!.Value - TimeSpan.FromSeconds(pod.Metadata.DeletionGracePeriodSeconds ?? 0);
        if (draft.Waits(asked + Patience - draft.Snapshot.Now))
        {
            return;
        }

        draft.Steps.Add(new PlanStep.Delete(ResourceType.Pods, ObjectKey.Of(pod), pod.Metadata.Uid, 0, $"the cluster is deleted and {trouble}"));
    }
}
