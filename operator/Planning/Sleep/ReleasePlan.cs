using k8s.Models;
using Redoubt.Control.Resources;
using Redoubt.Operator.Planning.Builders;
using Redoubt.Operator.Planning.Failover;
using Redoubt.Operator.Planning.Gateways;

namespace Redoubt.Operator.Planning.Sleep;

/// <summary>
/// Releases a primary that has slept for long by deleting its pod, and decides when a new pod is needed. The status names the pod before it
/// is deleted, so that no operator takes its absence for a failure. A primary that wakes too late to prevent the deletion drains as for any
/// planned stop, and the next message of its clients asks for a new pod.
/// </summary>
internal static class ReleasePlan
{
    private static readonly TimeSpan AskAgain = TimeSpan.FromSeconds(1);

    /// <summary>Whether the cluster is without a primary on purpose.</summary>
    public static bool IsReleased(PlanDraft draft) => draft.OldStatus.Sleep?.ReleasedPod is not null
        && draft.ComputePods.All(p => !p.IsLiving() && Names.Turn(draft.Name, p) <= draft.OldStatus.ComputeGeneration);

    /// <summary>Why a released primary needs a pod now; null: it does not.</summary>
    public static string? ReasonToWake(PlanDraft draft) => draft.OldStatus.Sleep! switch
    {
        _ when draft.Restoring is not null => null,
        var old when draft.Snapshot.Gateways.Values.Contains(GatewayAnswer.Wanted) || old.WakingSince is not null => "a client needs it",
        _ when SleepPlan.IsAskedToWake(draft) => "that was requested",
        _ when draft.Import.AwaitsAnswer => "an import or export needs it",
        _ when draft.UpgradeNeedsPrimary => "a major upgrade needs it",
        var old when old.ReleasedWith != Fingerprint(draft) => "the spec or a password has changed",

        // A silent shared gateway would wake all clusters of its pool, so the pool takes it out of its Services instead.
        _ when draft.Sharing.Pool is not null => null,
        _ => SilentGateway(draft) is { } silent ? $"{silent} does not answer the operator, and a client may wait there" : null,
    };

    /// <summary>Takes the next step towards the deletion of a pod that sleeps.</summary>
    /// <param name="status">The sleep status so far. Its <c>Since</c> must be set.</param>
    public static SleepStatus Plan(PlanDraft draft, V1Pod pod, SleepStatus status)
    {
        if (draft.Spec.GatewayInForce()!.ReleaseDelay() is not { } delay)
        {
            return status with { PodKeptBy = $"spec.gateway.releasePodAfter is {GatewaySpec.Never}" };
        }

        if (draft.Spec.Replicas > 0 || draft.Replicas.Any(p => p.IsLiving()))
        {
            return status with { PodKeptBy = "the cluster has replicas" };
        }

        if (draft.ReportOf(pod)?.Compute?.UnsavedUnlogged == true)
        {
            return status with { PodKeptBy = "its unlogged tables could not be saved to storage" };
        }

        if (draft.UpgradeNeedsPrimary
            || draft.Upgrade?.Phase is UpgradePhases.Rehearsing or UpgradePhases.Preparing or UpgradePhases.Pausing)
        {
            return status with { PodKeptBy = "a major upgrade is under way" };
        }

        if (draft.Waits(status.Since + delay - draft.Snapshot.Now))
        {
            return status;
        }

        // Only the operator can wake a primary without a pod, so it must first be able to hear every gateway.
        draft.WatchesGateways = true;
        var ready = GatewayPlan.Ready(draft);
        if (ready.Count == 0 || SilentGateway(draft) is not null)
        {
            return status with { PodKeptBy = ready.Count == 0 ? "no gateway is ready" : $"{SilentGateway(draft)} does not answer" };
        }

        if (ready.Find(p => Answer(draft, p) == GatewayAnswer.Unlinked) is { } unlinked)
        {
            return status with { PodKeptBy = $"{unlinked.Metadata.Name} has no link to the primary" };
        }

        if (draft.ReportOf(pod) is not { IsReachable: true } || !ready.TrueForAll(p => Answer(draft, p) == GatewayAnswer.Idle))
        {
            return status;
        }

        status = status with { ReleasedPod = pod.Metadata.Name, ReleasedWith = Fingerprint(draft) };
        if (draft.OldStatus.Sleep is { } old && (old.ReleasedPod, old.ReleasedWith) == (status.ReleasedPod, status.ReleasedWith))
        {
            draft.Steps.Add(new PlanStep.ConfirmAsleep(pod));
            draft.DeletePod(
                pod, "the primary has slept for spec.gateway.releasePodAfter",
                new PlannedEvent(false, "PodReleased", "The pod of the sleeping primary is deleted; a client of the gateway gets another"));
            draft.Steps[^1] = draft.Steps[^1] with { IfPreviousDone = true };
        }

        draft.CheckAgain(AskAgain);
        return status;
    }

    private static GatewayAnswer? Answer(PlanDraft draft, V1Pod gateway) =>
        draft.Snapshot.Gateways.TryGetValue(gateway.Metadata.Name, out var answer) ? answer : null;

    private static string? SilentGateway(PlanDraft draft) =>
        GatewayPlan.Ready(draft).Find(p => Answer(draft, p) == GatewayAnswer.Silent)?.Metadata.Name;

    private static string Fingerprint(PlanDraft draft) => PodParts.Hash($"{draft.Cluster.Metadata.Generation} {draft.SecretsHash}");
}
