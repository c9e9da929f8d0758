using k8s.Models;
using Redoubt.Operator.Planning.Tenants;

namespace Redoubt.Operator.Planning;

/// <summary>
/// Tells of a pod that waits and does not say for what: a volume that nobody makes, because the provisioner of its class does not run, or one that its node
/// cannot mount. The scheduler says so only after ten minutes, the kubelet only in events.
/// </summary>
internal static class PendingPlan
{
    /// <summary>Making a volume and getting an image take a while.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(2);

    /// <param name="draft">The plan.</param>
    /// <param name="pod">A pod without a trouble of its own.</param>
    /// <param name="claim">Its volume; null when it has none.</param>
    public static void Check(PlanDraft draft, V1Pod pod, V1PersistentVolumeClaim? claim = null)
    {
        if (pod.Status?.Phase is not (null or "Pending") || pod.IsTerminating())
        {
            return;
        }

        if (draft.Waits((pod.Metadata.CreationTimestamp ?? draft.Snapshot.Now) + Patience - draft.Snapshot.Now))
        {
            return;
        }

        if (claim.InPool() is { } pool)
        {
            draft.Problems.Add(new Problem(
                TenantPlan.Unserved, $"{pod.Name()} has not started for minutes: see kubectl -n {pool.Namespace} describe dbpool {pool.Name}"));
            return;
        }

        if (claim?.Status?.Phase == "Pending")
        {
            var provisioner = draft.Snapshot.StorageClasses.FirstOrDefault(c => c.Metadata.Name == claim.Spec.StorageClassName)?.Provisioner;
            draft.Problems.Add(new Problem(
                "VolumeNotMade",
                $"The volume of {pod.Metadata.Name} has not been provisioned for minutes: check that the provisioner of its StorageClass is running{(provisioner is null ? "" : $" ({provisioner})")}, and see kubectl describe pvc {claim.Metadata.Name}"));
            return;
        }

        draft.Problems.Add(new Problem(
            "PodNotStarted",
            $"Pod {pod.Metadata.Name} has not started for minutes, though it {(pod.Spec.NodeName is { Length: > 0 } node ? $"is scheduled on node {node}" : "has no reported error")}: see kubectl describe pod {pod.Metadata.Name}"));
    }
}
