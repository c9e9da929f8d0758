using k8s.Models;
using Redoubt.Control.Environments;
using Redoubt.Control.Postgres;
using Redoubt.Control.Resources;
using Redoubt.Operator.Planning.Builders;

namespace Redoubt.Operator.Planning;

/// <summary>
/// Keeps pods of PostgreSQL 17 on the CPU architecture of their volume (docs/decisions/0254). The agents guard the data, and the operator
/// learns from them. The affinity is no part of a pod's hash, so learning it replaces no pod.
/// </summary>
internal static class ArchitecturePlan
{
    public const string Misplaced = "its node has another CPU architecture than the data needs";

    private const string NodeLabel = "kubernetes.io/arch";

    /// <summary>The value of <c>status.architecture</c>: what the newest compute named in its report or its refusal to start.</summary>
    public static string? Observe(PlanDraft draft)
    {
        var reported = draft.ComputePods.Reverse().Concat(draft.Replicas.Reverse()).Select(pod =>
            CpuArchitecture.NamedIn(pod.Ended() is { ExitCode: 2 } refusal ? refusal.Message : null)
            ?? draft.Snapshot.Reports.GetValueOrDefault(pod.Name())?.Compute?.Architecture);
        return CpuArchitecture.Matters(draft.Spec.Postgres.Version)
            ? reported.FirstOrDefault(architecture => architecture is not null) ?? draft.OldStatus.Architecture
            : null;
    }

    /// <summary>The architecture that the cluster's new computes need; null: any.</summary>
    public static string? Needed(PlanDraft draft) => Needed(draft.Spec, Observe(draft));

    /// <summary>The architecture that a compute with this spec needs for a volume written on <paramref name="written"/>.</summary>
    public static string? Needed(DatabaseClusterSpec spec, string? written) =>
        CpuArchitecture.Matters(spec.Postgres.Version)
        && spec.Settings?.Contains(new(Variables.AnyArchitecture, 1)) != true ? written : null;

    /// <summary>Adds the architecture to each alternative of a new pod's node affinity.</summary>
    public static void Pin(V1Pod pod, string? needed)
    {
        if (needed is not null)
        {
            var demand = new V1NodeSelectorRequirement { Key = NodeLabel, OperatorProperty = "In", Values = [needed] };
            var own = pod.Spec.Affinity ?? new V1Affinity();
            pod.Spec.Affinity = own with { NodeAffinity = Builders.PodParts.Narrowed(own.NodeAffinity, demand) };
        }
    }

    /// <summary>Detects a pod that got its node before the architecture was known. It restarts in place, so it would never leave.</summary>
    public static bool IsMisplaced(V1Pod pod, IEnumerable<V1Node> nodes, string? needed) =>
        needed is not null && nodes.Any(node => node.Name() == pod.Spec.NodeName && IsOther(node, needed));

    /// <summary>Why <c>spec.scheduling</c> leaves a pod no node of the needed architecture; null: there may be one.</summary>
    public static string? Against(PlanDraft draft, V1Pod pod)
    {
        if (!pod.IsCompute() || Needed(draft) is not { } needed)
        {
            return null;
        }

        var scheduling = draft.Spec.SchedulingOf(Names.Compute);
        var admitted = draft.Snapshot.Nodes.Where(node => Zones.Admits(scheduling, node)).ToList();
        return Excludes(scheduling, needed) || (admitted.Count > 0 && admitted.TrueForAll(node => IsOther(node, needed)))
            ? $"the data of PostgreSQL 17 was written on {needed}, and the cluster may use no such node: add one, "
                + $"change {draft.Spec.SchedulingField(Names.Compute)}, "
                + $"or set {Variables.AnyArchitecture}: 1 in spec.settings and rebuild the trigram indexes"
            : null;
    }

    /// <summary>Explains why the primary is unschedulable. The scheduler only names an affinity that the user never wrote.</summary>
    public static void Check(PlanDraft draft)
    {
        if (draft.ComputePods is [.., var pod] && pod.Trouble() is ("Unschedulable", _) && Against(draft, pod) is { } why)
        {
            draft.Problems.Add(new Problem("Unschedulable", $"Pod {pod.Name()} cannot be scheduled, because {why}", Blocks: true));
        }
    }

    private static bool IsOther(V1Node node, string needed) => (node.Metadata.Label(NodeLabel) ?? needed) != needed;

    private static bool Excludes(SchedulingSpec? scheduling, string needed) =>
        scheduling?.NodeSelector?.Any(s => s.Key == NodeLabel && s.Value != needed) == true
        || (scheduling?.NodeAffinity?.RequiredDuringSchedulingIgnoredDuringExecution?.NodeSelectorTerms is { Count: > 0 } terms
            && terms.All(term => term.MatchExpressions?.Any(rule => RulesOut(rule, needed)) == true));

    private static bool RulesOut(V1NodeSelectorRequirement rule, string needed) =>
        rule.Key == NodeLabel && rule.OperatorProperty == (rule.Values?.Contains(needed) == true ? "NotIn" : "In");
}
