using k8s.Models;
using Redoubt.Control.Status;
using Redoubt.Operator.Planning.Failover;

namespace Redoubt.Operator.Planning.Gateways;

/// <summary>
/// With gateways, a primary that is replaced as planned goes before its successor comes. Its agent has the sessions saved when it gets
/// SIGTERM, which needs a PostgreSQL that is not fenced yet. The pod's deletion is all that an operator needs to go on after a restart.
/// </summary>
internal static class SessionDrainPlan
{
    /// <summary>For an agent that does not say that it stops. One that does writes a checkpoint first, and has its grace period.</summary>
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(12);

    /// <summary>Whether the successor waits for a primary that has been deleted or evicted, by whomever.</summary>
    public static bool IsAwaited(PlanDraft draft)
    {
        if (draft.Spec.GatewayInForce() is null || draft.IsFollowing
            || draft.ComputePods is not [.., { Metadata.DeletionTimestamp: { } deadline, Status.Phase: "Running" } pod]
            || pod.IsTerminal() || draft.NodeTrouble(pod) is not null
            || draft.ReportOf(pod) is { IsReachable: false } or { Compute.Drained: true })
        {
            return false;
        }

        var asked = deadline - TimeSpan.FromSeconds(pod.Metadata.DeletionGracePeriodSeconds ?? 0);
        bool isStopping = draft.ReportOf(pod)?.Compute?.State == ProcessStates.Stopping;
        if (!draft.Waits((isStopping ? deadline : asked + Limit) - draft.Snapshot.Now))
        {
            return false;
        }

        draft.Draining = pod.Metadata.Name;
        draft.Activities.Add($"Waiting until {pod.Metadata.Name} has handed its sessions to the gateways");
        return true;
    }
}
