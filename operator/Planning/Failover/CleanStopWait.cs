using k8s.Models;
using Redoubt.Control.Status;

namespace Redoubt.Operator.Planning.Failover;

/// <summary>How long a successor leaves a deleted compute unfenced, so that it can hand over what only it has.</summary>
internal static class CleanStopWait
{
    /// <summary>The wait if the agent does not report a stop. One that does writes a checkpoint, and gets its grace period.</summary>
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(12);

    public static bool HasUnsavedTables(PodReport? report) => report is { IsReachable: true, Compute.UnsavedUnlogged: true };

    /// <summary>The remaining wait; null for a pod that is not being deleted, or no longer runs.</summary>
    public static TimeSpan? Left(V1Pod pod, PodReport? report, DateTime now)
    {
        if (pod is not { Metadata.DeletionTimestamp: { } deadline, Status.Phase: "Running" } || pod.IsTerminal()
            || report is { IsReachable: false })
        {
            return null;
        }

        var asked = deadline - TimeSpan.FromSeconds(pod.Metadata.DeletionGracePeriodSeconds ?? 0);
        return (report?.Compute?.State == ProcessStates.Stopping ? deadline : asked + Limit) - now;
    }
}
