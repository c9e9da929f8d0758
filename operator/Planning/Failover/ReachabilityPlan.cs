using k8s.Models;
using Redoubt.Operator.Runtime;

namespace Redoubt.Operator.Planning.Failover;

/// <summary>
/// Takes the pods of a lost node out of a Service, where Kubernetes would leave them for most of a minute (docs/decisions/0160). It never
/// takes out the last ready one, and none while the operator may be the one that is cut off.
/// </summary>
internal static class ReachabilityPlan
{
    /// <summary>How long a gateway that answers again stays withdrawn, so that it first gets its agents' links and its routes.</summary>
    private static readonly TimeSpan Settling = TimeSpan.FromSeconds(5);

    /// <summary>Labels the pods, and applies their Service.</summary>
    /// <param name="service">Its selector finds <paramref name="pods"/>.</param>
    public static void Apply(PlanDraft draft, V1Service service, IReadOnlyList<V1Pod> pods)
    {
        // The selector uses the label only once all pods have it. Pods of an earlier release lack it, and the Service would be empty.
        if (pods.All(p => p.Metadata.Label(Names.ReachableLabel) is not null))
        {
            service.Spec.Selector[Names.ReachableLabel] = "yes";
        }

        draft.Apply(service);
        draft.Steps.AddRange(Marks(pods, Withdrawn(draft, pods), service.Name()));
    }

    /// <summary>The steps that keep exactly the withdrawn pods out of their Service.</summary>
    public static IEnumerable<PlanStep> Marks(IEnumerable<V1Pod> pods, List<V1Pod> withdrawn, string service)
    {
        foreach (var pod in pods.OrderBy(withdrawn.Contains))
        {
            string label = withdrawn.Contains(pod) ? "no" : "yes";
            if (pod.Metadata.Label(Names.ReachableLabel) != label)
            {
                var labels = new Dictionary<string, string?> { [Names.ReachableLabel] = label };
                string why = $"it {(label == "no" ? "does not answer and leaves" : "may get clients of")} Service {service}";
                yield return new PlanStep.MarkPod(ObjectKey.Of(pod), labels, new Dictionary<string, string?>(), why);
            }
        }
    }

    /// <summary>The steps that let pods back into their Service. They run during a pause too, or it could stay empty.</summary>
    public static IEnumerable<PlanStep> Returns(PlanDraft draft, ClusterPlan plan) => plan.Steps.OfType<PlanStep.MarkPod>().Where(step =>
        step.Labels.GetValueOrDefault(Names.ReachableLabel) == "yes"
        && draft.Snapshot.Pods.Any(pod => ObjectKey.Of(pod) == step.Key && pod.IsWithdrawn()));

    public static bool IsWithdrawn(this V1Pod pod) => pod.Metadata.Label(Names.ReachableLabel) == "no";

    private static List<V1Pod> Withdrawn(PlanDraft draft, IReadOnlyList<V1Pod> pods)
    {
        var doubted = pods.Where(p => IsDoubted(draft, p)).ToList();
        var others = pods.Except(doubted).Where(p => p.IsReady()).ToList();
        if (others.Exists(draft.Answers))
        {
            return doubted;
        }

        if (others.Count == 0 && doubted.Exists(p => p.IsReady() && draft.Answers(p)))
        {
            // A pod that has only just come back is better than none.
            return doubted.FindAll(p => !draft.Answers(p));
        }

        // No pod is known to be better, so nothing changes, unless the Service would be empty.
        return others.Count > 0 || doubted.Exists(p => p.IsReady() && !p.IsWithdrawn()) ? doubted.FindAll(IsWithdrawn) : [];
    }

    private static bool IsDoubted(PlanDraft draft, V1Pod pod) => draft.ReportOf(pod) switch
    {
        null => pod.IsWithdrawn(),

        // A primary is doubted only if storage does not hear it either.
        _ when pod.Role() == Names.Compute && !draft.IsFollowing => SilencePlan.IsSuspect(draft, pod),
        { IsReachable: false } => pod.IsWithdrawn() || draft.IsAway(pod),
        var report => pod.IsWithdrawn() && pod.Role() == Names.Gateway && draft.Waits(report.BackSince + Settling - draft.Snapshot.Now),
    };
}
