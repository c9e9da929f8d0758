using k8s.Models;
using Redoubt.Control.Resources;
using Redoubt.Operator.Planning.Builders;

namespace Redoubt.Operator.Planning.Disruptions;

/// <summary>Which nodes are being drained, as one cluster sees it. A taint that its pods do not tolerate counts as a cordon.</summary>
internal sealed class NodeDrains(ClusterSnapshot seen)
{
    /// <summary>The taints of Karpenter, Karpenter's beta and Cluster Autoscaler.</summary>
    private static readonly string[] RetiringTaints =
        ["karpenter.sh/disrupted", "karpenter.sh/disruption", "ToBeDeletedByClusterAutoscaler"];

    private readonly Dictionary<string, V1Node> _nodes = seen.Nodes.ToDictionary(node => node.Name());

    /// <summary>The cluster's pods have one node and will get no other, as on a laptop. No budget could keep anything running.</summary>
    public bool HasOneNode { get; } = seen.Nodes.Where(node => IsPlace(seen, node)).Take(2).ToList() is [var only] && !IsKarpenters(only);

    /// <summary>Whether an autoscaler is draining the node, and will then delete it with its local disks.</summary>
    public static bool IsRetiring(V1Node node) => node.Spec?.Taints?.Any(taint => RetiringTaints.Contains(taint.Key)) == true;

    public static bool IsKarpenters(V1Node node) => node.Metadata.Label("karpenter.sh/nodepool") is not null;

    /// <summary>Whether an autoscaler may delete the node as soon as it is empty. Cluster Autoscaler marks it minutes ahead.</summary>
    public static bool IsExpendable(V1Node node) => IsKarpenters(node) || IsRetiring(node)
        || node.Spec?.Taints?.Any(taint => taint.Key == "DeletionCandidateOfClusterAutoscaler") == true;

    public V1Node? Find(string? name) => name is null ? null : _nodes.GetValueOrDefault(name);

    /// <summary>Whether a node is being drained of the pods of a role.</summary>
    public bool IsLeaving(V1Node? node, string? role = Names.Storage) =>
        node is not null && !HasOneNode && Zones.IsClosed(seen.Cluster.Spec.SchedulingOf(role), node);

    /// <summary>Whether a pod's node is being drained. A tenant's pod never counts, because its pool handles the drain.</summary>
    public bool IsLeaving(V1Pod? pod) => pod is not (null or TenantPod) && IsLeaving(Find(pod.Spec?.NodeName), pod.Role());

    /// <summary>The nodes that take the pods of a role now, in one zone or, with null, in any.</summary>
    public IEnumerable<V1Node> OpenNodes(string? zone, string role = Names.Storage)
    {
        var scheduling = seen.Cluster.Spec.SchedulingOf(role);
        return seen.Nodes.Where(node => node.IsReady()
            && (zone is null || node.Metadata.Label(seen.Cluster.Spec.Storage.TopologyKey) == zone)
            && Zones.Matches(scheduling, node) && !Zones.IsClosed(scheduling, node));
    }

    private static bool IsPlace(ClusterSnapshot seen, V1Node node) => seen.Pods.Any(pod => pod.Spec?.NodeName == node.Name())
        || IsPlace(seen.Cluster.Spec.SchedulingOf(Names.Storage), node) || IsPlace(seen.Cluster.Spec.SchedulingOf(Names.Compute), node);

    private static bool IsPlace(SchedulingSpec? scheduling, V1Node node) =>
        Zones.Admits(scheduling, node) || (IsRetiring(node) && Zones.Matches(scheduling, node));
}
