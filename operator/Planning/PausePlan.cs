using k8s;
using k8s.Models;
using Redoubt.Control.Resources;
using Redoubt.Operator.Planning.Builders;
using Redoubt.Operator.Planning.Failover;
using Redoubt.Operator.Planning.Sleep;

namespace Redoubt.Operator.Planning;

/// <summary>A cluster that is paused is looked at and told about, and nothing is done to it: no pod is replaced, nothing is upgraded, no Secret is renewed.</summary>
internal static class PausePlan
{
    public static ClusterPlan Plan(PlanDraft draft)
    {
        draft.Primary = draft.OldStatus.Primary;
        draft.ComputeGeneration = draft.OldStatus.ComputeGeneration ?? 0;
        draft.ChosenComputeImages = draft.OldComputeImages;
        draft.FailedComputeImage = draft.OldStatus.FailedComputeImage;
        var running = KubernetesJson.Deserialize<DatabaseCluster>(KubernetesJson.Serialize(draft.Cluster));
        running.Spec.Paused = false;
        var resumed = ClusterPlanner.Plan(draft.Snapshot with { Cluster = running });
        draft.HeldByPause = ShortfallPlan.HeldByPause(resumed);
        draft.Steps.AddRange(ReachabilityPlan.Returns(draft, resumed));
        if (ReleasePlan.IsReleased(draft))
        {
            Wake(draft, resumed);
        }

        draft.Sleep = draft.Spec.GatewayInForce() is null ? null : SleepPlan.Observe(draft);
        draft.Problems.Add(new Problem("Paused", "Reconciliation is paused, because spec.paused is true: set it to false to resume", Blocks: true));
        return StatusPlan.Finish(draft);
    }

    /// <summary>Nobody would start a pod for a client during the pause, so a primary without one gets it now.</summary>
    private static void Wake(PlanDraft draft, ClusterPlan plan)
    {
        draft.Steps.AddRange(plan.Steps.Where(s => s is PlanStep.Create { Object: V1Pod pod } && pod.Role() == Names.Compute));
        draft.Primary = plan.Status!.Primary;
        draft.ComputeGeneration = plan.Status.ComputeGeneration ?? 0;
        draft.Apply(ServiceBuilder.ReadWrite(draft.Cluster, draft.Primary));
    }
}
