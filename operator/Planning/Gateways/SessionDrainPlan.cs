using Redoubt.Operator.Planning.Failover;

namespace Redoubt.Operator.Planning.Gateways;

/// <summary>
/// With gateways, a primary that is replaced as planned goes before its successor comes. Its agent has the sessions saved when it gets
/// SIGTERM, which needs a PostgreSQL that is not fenced yet. The pod's deletion is all that an operator needs to go on after a restart.
/// The same holds for unlogged tables, unless a replica takes over: a promotion empties them.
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
