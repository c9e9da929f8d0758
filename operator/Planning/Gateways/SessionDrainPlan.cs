using Redoubt.Operator.Planning.Failover;

namespace Redoubt.Operator.Planning.Gateways;

/// <summary>
/// Delays a successor until the old primary has handed its sessions to the gateways and saved its unlogged tables. Its agent does both on
/// SIGTERM, and needs a PostgreSQL that is not fenced yet. The pod's deletion is the only record that a restarted operator needs. Unlogged
/// tables are not awaited if a replica takes over, because a promotion empties them.
/// </summary>
internal static class SessionDrainPlan
{
    /// <summary>Whether the successor waits for a primary that has been deleted or evicted, by whomever.</summary>
    public static bool IsAwaited(PlanDraft draft)
    {
        if (draft.IsFollowing || draft.ComputePods is not [.., var pod] || draft.NodeTrouble(pod) is not null)
        {
            return false;
        }

        var report = draft.ReportOf(pod);
        bool drains = draft.Spec.GatewayInForce() is not null && report?.Compute?.Drained != true;
        bool saves = CleanStopWait.HasUnsavedTables(report) && ReplicaPlan.Successor(draft) is null;
        if (!(drains || saves) || !draft.Waits(CleanStopWait.Left(pod, report, draft.Snapshot.Now)))
        {
            return false;
        }

        draft.Draining = pod.Metadata.Name;
        string work = drains ? "handed its sessions to the gateways" : "saved its unlogged tables";
        draft.Activities.Add($"Waiting until {pod.Metadata.Name} has {work}");
        return true;
    }
}
