using k8s.Models;
using Redoubt.Operator.Runtime;

namespace Redoubt.Operator.Planning;

/// <summary>
/// Deletes the pods of history commands that the plugin has left behind. It comes after the cluster's plan, so that no such pod shows in
/// the cluster's status, and also a paused cluster loses them.
/// </summary>
internal static class HistoryPodPlan
{
    /// <summary>The plugin reads from a pod that has failed why it has.</summary>
    private static readonly TimeSpan FailureStays = TimeSpan.FromMinutes(1);

    /// <summary>A pod that never starts cannot find out that its plugin is gone.</summary>
    private static readonly TimeSpan LongestStart = TimeSpan.FromMinutes(15);

    public static ClusterPlan AddTo(ClusterPlan plan, ClusterSnapshot seen)
    {
        foreach (var pod in seen.HistoryPods.Where(p => !p.IsTerminating()))
        {
            if (End(pod, seen) is not var (due, why))
            {
                continue;
            }

            plan = due <= seen.Now
                ? plan with { Steps = [.. plan.Steps, new PlanStep.Delete(ResourceType.Pods, ObjectKey.Of(pod), pod.Uid(), null, why)] }
                : plan with { CheckAgainAfter = plan.CheckAgainAfter < due - seen.Now ? plan.CheckAgainAfter : due - seen.Now };
        }

        return plan;
    }

    /// <summary>When the pod goes, and why; null: it is at work.</summary>
    private static (DateTime Due, string Why)? End(V1Pod pod, ClusterSnapshot seen) =>
        seen.Cluster.Metadata.DeletionTimestamp is not null ? (seen.Now, "the cluster is deleted")
        : seen.Cluster.Status?.VolumeId is { } volume && pod.Metadata.Label(Names.VolumeLabel) != volume
            ? (seen.Now, "the cluster has another volume")
        : pod.IsTerminal() && pod.Ended()?.ExitCode == 0 ? (seen.Now, "its command has ended")
        : pod.IsTerminal() ? (EndedAt(pod, seen) + FailureStays, "it has failed")
        : pod.Status?.Phase is null or "Pending" ? ((pod.CreationTimestamp() ?? seen.Now) + LongestStart, "it has not started")
        : null;

    private static DateTime EndedAt(V1Pod pod, ClusterSnapshot seen) =>
        pod.Ended()?.FinishedAt ?? pod.Status.Conditions?.Max(c => c.LastTransitionTime) ?? pod.CreationTimestamp() ?? seen.Now;
}
