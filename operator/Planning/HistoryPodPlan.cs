using k8s.Models;
using Redoubt.Operator.Runtime;

namespace Redoubt.Operator.Planning;

/// <summary>
/// Deletes the pods of history commands that the plugin has left behind. It runs after the cluster's plan, so these pods never show in the
/// cluster's status, and are deleted in a paused cluster too.
/// </summary>
internal static class HistoryPodPlan
{
    /// <summary>How long a failed pod stays, so that the plugin can read why it failed.</summary>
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

    /// <summary>When the pod is deleted, and why; null: it is still at work.</summary>
    private static (DateTime Due, string Why)? End(V1Pod pod, ClusterSnapshot seen) => seen.Cluster switch
    {
        { Metadata.DeletionTimestamp: not null } => (seen.Now, "the cluster is deleted"),
        { Status.VolumeId: { } id } when pod.Metadata.Label(Names.VolumeLabel) != id => (seen.Now, "the cluster has another volume"),
        _ when pod.IsTerminal() && pod.Ended()?.ExitCode == 0 => (seen.Now, "its command has ended"),
        _ when pod.IsTerminal() => (EndedAt(pod, seen) + FailureStays, "it has failed"),
        _ when pod.Status?.Phase is null or "Pending" => ((pod.CreationTimestamp() ?? seen.Now) + LongestStart, "it has not started"),
        _ => null,
    };

    private static DateTime EndedAt(V1Pod pod, ClusterSnapshot seen) =>
        pod.Ended()?.FinishedAt ?? pod.Status.Conditions?.Max(c => c.LastTransitionTime) ?? pod.CreationTimestamp() ?? seen.Now;
}
