using k8s.Models;
using Redoubt.Control.Status;

namespace Redoubt.Operator.Planning.Failover;

/// <summary>
/// Decides whether a pod serves. Kubernetes marks every pod of a node as not ready when it misses the kubelet's reports, so where readiness
/// is in doubt, the report of the pod's process decides.
/// </summary>
internal static class PodHealth
{
    /// <summary>The time after a container's start within which its kubelet has probed it and reported the result.</summary>
    private static readonly TimeSpan Probed = TimeSpan.FromSeconds(20);

    /// <summary>How long a primary that wakes from sleep counts as serving. The gateways hold its clients meanwhile.</summary>
    private static readonly TimeSpan Waking = TimeSpan.FromSeconds(20);

    private static readonly TimeSpan LostNodeWait = TimeSpan.FromMinutes(1);

    public static PodReport? ReportOf(this PlanDraft draft, V1Pod pod) => draft.Snapshot.Reports.GetValueOrDefault(pod.Metadata.Name);

    /// <summary>When a primary was last known to sleep. If it has never answered this operator, the status decides.</summary>
    public static DateTime? LastAsleep(this PlanDraft draft, V1Pod pod) => draft.ReportOf(pod) switch
    {
        { Compute: null } report when draft.OldStatus is { Sleep.Since: not null } old && old.Primary == pod.Metadata.Name =>
            report.UnreachableSince,
        var report => report?.AsleepAt,
    };

    /// <summary>The pod is ready, according to its kubelet or its own report.</summary>
    public static bool IsUp(this PlanDraft draft, V1Pod pod) => pod.IsReady() || (IsInDoubt(draft, pod) && ReportsReady(draft, pod));

    /// <summary>The pod is known not to serve, so deleting it loses nothing. A pod can be neither up nor down.</summary>
    public static bool IsDown(this PlanDraft draft, V1Pod pod) => !draft.IsUp(pod) && (!IsInDoubt(draft, pod) || draft.ReportOf(pod) switch
    {
        null => false,
        { IsReachable: false } => draft.NodeTrouble(pod) is null,
        _ => true,
    });

    /// <summary>The pod does not answer the operator, and is not merely starting.</summary>
    public static bool IsSilent(this PlanDraft draft, V1Pod pod) => draft.ReportOf(pod) is { IsReachable: false } report
        && (report.Compute is not null || report.Storage is not null || pod.IsReady() || draft.NodeTrouble(pod) is not null);

    public static bool Answers(this PlanDraft draft, V1Pod pod) => draft.ReportOf(pod) is { IsReachable: true };

    /// <summary>The pod is silent while storage answers. Clients should not wait for its kubelet, which may be lost too.</summary>
    public static bool IsAway(this PlanDraft draft, V1Pod pod) => draft.IsSilent(pod) && draft.StorageAnswers();

    /// <summary>The pod is away (see <see cref="IsAway"/>), and no other pod of the cluster answers from its node.</summary>
    public static bool IsAwayWithItsNode(this PlanDraft draft, V1Pod pod) =>
        draft.IsAway(pod) && !draft.Snapshot.Pods.Any(p => p.Spec?.NodeName == pod.Spec?.NodeName && draft.Answers(p));

    /// <summary>The pod is bound to a node that Kubernetes has given up, and has not started there for a minute.</summary>
    public static bool WaitsForLostNode(this PlanDraft draft, V1Pod pod)
    {
        if (draft.NodeTrouble(pod) is null || pod.Status?.Phase == "Running")
        {
            return false;
        }

        // The wait limits the rate of replacements: a pod that tolerates every taint may be bound to the same node again.
        return !draft.Waits(pod.Metadata.CreationTimestamp + LostNodeWait - draft.Snapshot.Now);
    }

    /// <summary>A write quorum of copies answers, so it is not the operator that is cut off.</summary>
    public static bool StorageAnswers(this PlanDraft draft) => draft.Copies.Count(c => c.Answers) >= draft.Shape.WriteQuorum;

    /// <summary>Whether the pod of a primary, or of a standby cluster's follower, takes connections and commits.</summary>
    public static bool Serves(this PlanDraft draft, V1Pod pod)
    {
        var report = draft.ReportOf(pod);
        if (report is { IsReachable: true })
        {
            return draft.IsUp(pod) && ReportsReady(draft, pod);
        }

        var witness = Witness.Of(draft, pod);
        if (report is null || (report.Compute is null && witness.Silence is null))
        {
            // An operator that has just started, or reaches no pod, relies on the kubelet and on the last status.
            return pod.IsReady() || (report is null && IsInDoubt(draft, pod) && draft.WasServing(pod));
        }

        return witness.IsHeard && (pod.IsReady() || draft.NodeTrouble(pod) is not null);
    }

    /// <summary>The primary says that it lacks a write quorum, whatever the copies tell the operator.</summary>
    public static bool PrimaryIsIsolated(this PlanDraft draft) => draft.Primary is { } name
        && draft.Snapshot.Reports.GetValueOrDefault(name) is { IsReachable: true, Compute.State: ProcessStates.Isolated };

    /// <summary>Whether the last status had this pod as a primary that is ready.</summary>
    public static bool WasServing(this PlanDraft draft, V1Pod pod) => draft.OldStatus.Primary == pod.Metadata.Name
        && draft.OldStatus.Conditions?.Any(c => c is { Type: Control.Resources.ConditionTypes.Ready, Status: "True" }) == true;

    /// <summary>The pod runs and is marked as not ready, but that mark may be stale or a guess of the node controller.</summary>
    public static bool IsInDoubt(this PlanDraft draft, V1Pod pod) => pod.IsLiving() && pod.Status?.Phase == "Running" && !pod.IsReady()
        && (draft.NodeTrouble(pod) is not null || draft.Snapshot.Now - pod.RunsSince() > Probed);

    /// <summary>Derives from the pod's own report what its readiness probe would answer.</summary>
    private static bool ReportsReady(PlanDraft draft, V1Pod pod) => draft.ReportOf(pod) switch
    {
        { IsReachable: true, Storage: { } storage } => storage.Seeding is null && storage.State != ProcessStates.Failed,
        { IsReachable: true, Compute: { State: ProcessStates.Ready } compute } =>
            (compute.Segments ?? []).GroupBy(s => s.Group).All(group => group.Count(s => s.Connected) >= draft.Shape.WriteQuorum),
        { IsReachable: true, Compute.State: ProcessStates.Sleeping } => true,
        { IsReachable: true, Compute.State: ProcessStates.Starting or ProcessStates.Recovering, AsleepAt: { } slept } =>
            draft.Waits(slept + Waking - draft.Snapshot.Now),
        _ => false,
    };
}
