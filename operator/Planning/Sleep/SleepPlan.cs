using k8s.Models;
using Redoubt.Control.Replicas;
using Redoubt.Control.Resources;
using Redoubt.Control.Status;
using Redoubt.Operator.Planning.Failover;
using Redoubt.Orchestration.Computes;

namespace Redoubt.Operator.Planning.Sleep;

/// <summary>
/// Reports the primary's sleep, passes on users' requests to sleep or wake, and wakes a primary that the operator needs. The agent decides
/// by itself when to sleep, and the gateways wake it for clients.
/// </summary>
internal static class SleepPlan
{
    /// <summary>How long a starting primary counts as waking. After that it counts as not ready.</summary>
    private static readonly TimeSpan LongWake = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan OrderAgain = TimeSpan.FromSeconds(1);

    /// <summary>Call it after the primary and the replicas are planned.</summary>
    public static void Plan(PlanDraft draft)
    {
        var pod = Primary(draft);
        bool isNeeded = pod is not null && IsAsleep(draft, pod) && IsNeeded(draft);
        if (isNeeded)
        {
            Pass(draft, pod, new(SleepRequest.Goal.Wake, IsAsleep: true, IsAwake: false));
        }

        if (draft.Spec.GatewayInForce() is null)
        {
            return;
        }

        var status = Requests(draft, pod, Observe(draft));
        draft.WatchesGateways = status is { ReleasedPod: not null };
        draft.Sleep = status.Since is not null && pod is not null && !isNeeded ? ReleasePlan.Plan(draft, pod, status) : status;
    }

    /// <summary>Derives the sleep status from the primary's report and the plan so far. It may add events, but no steps.</summary>
    public static SleepStatus Observe(PlanDraft draft)
    {
        var (old, now) = (draft.OldStatus.Sleep ?? new SleepStatus(), draft.Snapshot.Now);
        var status = Awake(draft);
        if (ReleasePlan.IsReleased(draft) && draft.Primary is null)
        {
            // If there is a reason to wake and still no primary, the API server has refused the new pod.
            return ReleasePlan.ReasonToWake(draft) is null ? old : old with { Since = null, WakingSince = old.WakingSince ?? now };
        }

        var pod = Primary(draft);
        if (pod is not null && IsAsleep(draft, pod))
        {
            // Every wake begins a new epoch, so a wake between two reports is noticed too, and restarts the time of sleep.
            var report = draft.ReportOf(pod)?.Compute;
            var since = old.Since is { } known && !(report?.Epoch > draft.OldStatus.Epoch) ? known
                : now.AddSeconds(-((report?.SleepingMs ?? 0) / 1000));
            if (old.Since is null)
            {
                draft.Event("Sleeping", "The primary is idle and sleeps; a client of the gateway wakes it");
            }

            return status with { Since = since };
        }

        if (old.Since is not null && pod is not null && old.ReleasedPod is null)
        {
            draft.Event("Woken", "The primary is awake");
        }

        var waking = old.WakingSince ?? (old.ReleasedPod is { } released && draft.Primary != released ? now : null);
        if (draft.Primary is not null && (pod is null || !draft.Serves(pod)) && draft.Waits(waking + LongWake - now))
        {
            draft.Activities.Insert(0, $"Waking: starting PostgreSQL in {draft.Primary}");
            return status with { WakingSince = waking };
        }

        string? reason = pod is null ? null : draft.ReportOf(pod) is { } answer ? answer.Compute?.KeptAwakeBy : old.KeptAwakeBy;
        return status with { KeptAwakeBy = draft.IsFollowing ? "it is a standby cluster" : reason };
    }

    /// <summary>The status of a cluster whose primary does not sleep. Requests that a new cluster comes with count as handled.</summary>
    public static SleepStatus Awake(PlanDraft draft) => draft.OldStatus.Sleep is { } old
        ? new SleepStatus { SleepRequest = old.SleepRequest, WakeRequest = old.WakeRequest }
        : new SleepStatus { SleepRequest = Request(draft, SleepStatus.SleepAnnotation) };

    /// <summary>Whether the gateways hold clients for a primary that has no pod, or whose pod starts for them.</summary>
    public static bool IsOnDemand(PlanDraft draft) => !draft.Problems.Exists(p => p.Blocks)
        && (draft.Primary is null ? draft.Sleep is { Since: not null } : draft.Sleep is { WakingSince: not null });

    public static bool IsAskedToWake(PlanDraft draft) =>
        Request(draft, SleepStatus.WakeAnnotation) is { } request && request != draft.OldStatus.Sleep?.WakeRequest;

    private static SleepStatus Requests(PlanDraft draft, V1Pod? pod, SleepStatus status)
    {
        bool isAwake = pod is not null && draft.ReportOf(pod) is { IsReachable: true, Compute.State: ProcessStates.Ready };
        if (IsAskedToWake(draft) && Pass(draft, pod, new(SleepRequest.Goal.Wake, IsAsleep: false, isAwake)))
        {
            return status with { WakeRequest = Request(draft, SleepStatus.WakeAnnotation) };
        }

        return Request(draft, SleepStatus.SleepAnnotation) is { } request && request != status.SleepRequest
            && (draft.IsFollowing || Pass(draft, pod, new(SleepRequest.Goal.Sleep, status.Since is not null, isAwake)))
            ? status with { SleepRequest = request }
            : status;
    }

    /// <summary>Carries out the steps of a <see cref="SleepRequest"/>, and returns whether the request is handled.</summary>
    private static bool Pass(PlanDraft draft, V1Pod? pod, SleepRequest.View view)
    {
        foreach (var step in SleepRequest.Plan(view))
        {
            switch (step)
            {
                case SleepRequest.Step.OrderSleep when !Order(draft, pod!, AgentOrder.Sleep):
                    return false;
                case SleepRequest.Step.OrderWake:
                    Order(draft, pod!, AgentOrder.Wake);
                    break;
                case SleepRequest.Step.Await when view.IsAsleep:
                    draft.CheckAgain(OrderAgain);
                    break;
                case SleepRequest.Step.Record:
                    return true;
            }
        }

        return false;
    }

    /// <summary>The agent notices changed files by itself. A replica that does not start in time wakes nothing more.</summary>
    private static bool IsNeeded(PlanDraft draft) => draft.Spec.GatewayInForce() is null || IsAskedToWake(draft)
        || draft.Import.AwaitsAnswer
        || draft.Replicas.Any(p => p.IsLiving() && p.Status?.Phase == "Running" && !draft.IsUp(p)
            && draft.Snapshot.Now - p.Metadata.CreationTimestamp < LongWake);

    /// <summary>Whether the primary sleeps. Without a report, as just after the operator's start, the last status decides.</summary>
    private static bool IsAsleep(PlanDraft draft, V1Pod pod) => draft.ReportOf(pod)?.Compute is { } report
        ? report.State == ProcessStates.Sleeping
        : draft.OldStatus is { Sleep.Since: not null } old && old.Primary == pod.Metadata.Name;

    /// <returns>Whether the agent takes orders now.</returns>
    private static bool Order(PlanDraft draft, V1Pod pod, string action)
    {
        if (draft.ReportOf(pod) is not { IsReachable: true, Compute.OrderNonce: not null })
        {
            return false;
        }

        draft.Steps.Add(new PlanStep.Order(pod, new AgentOrder(action)));
        return true;
    }

    private static string? Request(PlanDraft draft, string annotation) => draft.Cluster.Metadata.Annotation(annotation);

    private static V1Pod? Primary(PlanDraft draft) =>
        draft.ComputePods.FirstOrDefault(p => p.Metadata.Name == draft.Primary && p.IsLiving());
}
