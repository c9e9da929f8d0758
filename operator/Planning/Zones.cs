using k8s.Models;
using Redoubt.Control.Resources;
using Redoubt.Operator.Planning.Builders;

namespace Redoubt.Operator.Planning;

/// <summary>
/// Gives each copy a zone. A copy that has a volume keeps the zone of its volume; the others go, in order, to the zone that
/// holds the fewest copies, so that six copies over three zones are two per zone.
/// </summary>
public static class Zones
{
    /// <summary>
    /// The zones to choose from: those of the spec, else, in alphabetical order, those of the nodes on which the pods may run at all;
    /// empty when there are none.
    /// </summary>
    public static IReadOnlyList<string> Known(DatabaseClusterSpec spec, IEnumerable<V1Node> nodes) =>
        spec.Storage.Zones is { Count: > 0 } named
            ? [.. named]
            : [.. nodes
                .Where(n => n.Spec?.Unschedulable != true && Admits(spec.SchedulingOf(Names.Storage), n))
                .Select(n => n.Metadata.Label(spec.Storage.TopologyKey))
                .OfType<string>().Where(z => z.Length > 0).Distinct().Order(StringComparer.Ordinal)];

    /// <summary>Whether a node takes pods of the cluster when it is not cordoned.</summary>
    public static bool Admits(SchedulingSpec? scheduling, V1Node node) => Matches(scheduling, node) && IsTolerated(node, scheduling);

    /// <summary>The same by labels alone, whatever taints it has.</summary>
    public static bool Matches(SchedulingSpec? scheduling, V1Node node) => HasLabels(scheduling, node)
        && scheduling?.NodeAffinity?.RequiredDuringSchedulingIgnoredDuringExecution?.NodeSelectorTerms?.Any(t => IsMet(t, node)) != false;

    /// <summary>The same by labels and taints alone, whatever affinity demands.</summary>
    public static bool IsSelected(SchedulingSpec? scheduling, V1Node node) => HasLabels(scheduling, node) && IsTolerated(node, scheduling);

    /// <summary>Whether a cordon or a taint keeps new pods of the cluster off a node.</summary>
    public static bool IsClosed(SchedulingSpec? scheduling, V1Node node)
    {
        var cordon = new V1Taint { Key = "node.kubernetes.io/unschedulable", Effect = "NoSchedule" };
        return !IsTolerated(node, scheduling)
            || (node.Spec?.Unschedulable == true && scheduling?.Tolerations?.Any(o => Tolerates(o, cordon)) != true);
    }

    private static bool HasLabels(SchedulingSpec? scheduling, V1Node node) =>
        scheduling?.NodeSelector?.All(s => node.Metadata.Label(s.Key) == s.Value) != false;

    /// <summary>As the scheduler sees it: a term that demands nothing selects no node.</summary>
    public static bool IsMet(V1NodeSelectorTerm term, V1Node node) =>
        (term.MatchExpressions is { Count: > 0 } || term.MatchFields is { Count: > 0 })
        && (term.MatchExpressions ?? []).All(e => IsMet(e, node.Metadata.Label(e.Key)))
        && (term.MatchFields ?? []).All(f => IsMet(f, f.Key == "metadata.name" ? node.Metadata.Name : null));

    private static bool IsMet(V1NodeSelectorRequirement wanted, string? value) => wanted.OperatorProperty switch
    {
        "In" => value is not null && wanted.Values?.Contains(value) == true,
        "NotIn" => value is null || wanted.Values?.Contains(value) != true,
        "Exists" => value is not null,
        "DoesNotExist" => value is null,
        "Gt" => long.TryParse(value, out var has) && long.TryParse(wanted.Values?.FirstOrDefault(), out var than) && has > than,
        "Lt" => long.TryParse(value, out var has) && long.TryParse(wanted.Values?.FirstOrDefault(), out var than) && has < than,
        _ => false,
    };

    /// <summary>Taints of the kubelet's own (not ready, out of memory) pass; the zone of such a node stays one of the cluster's.</summary>
    private static bool IsTolerated(V1Node node, SchedulingSpec? scheduling) =>
        (node.Spec?.Taints ?? [])
            .Where(t => t.Effect is "NoSchedule" or "NoExecute" && !t.Key.StartsWith("node.kubernetes.io/", StringComparison.Ordinal))
            .All(t => scheduling?.Tolerations?.Any(o => Tolerates(o, t)) == true);

    private static bool Tolerates(V1Toleration toleration, V1Taint taint) =>
        (string.IsNullOrEmpty(toleration.Effect) || toleration.Effect == taint.Effect)
        && (string.IsNullOrEmpty(toleration.Key) ? toleration.OperatorProperty == "Exists" : toleration.Key == taint.Key)
        && (toleration.OperatorProperty == "Exists" || (toleration.Value ?? "") == (taint.Value ?? ""));

    /// <summary>The zone of each copy; null where no zone is known.</summary>
    /// <param name="copies">Number of copies.</param>
    /// <param name="placed">Zones of copies that have a volume, by index.</param>
    /// <param name="known">Zones to choose from.</param>
    public static IReadOnlyList<string?> Assign(int copies, IReadOnlyDictionary<int, string?> placed, IReadOnlyList<string> known)
    {
        var count = known.ToDictionary(z => z, z => placed.Values.Count(p => p == z));
        var zones = new string?[copies];
        for (var i = 0; i < copies; i++)
        {
            if (placed.TryGetValue(i, out var zone))
            {
                zones[i] = zone;
            }
            else if (known.Count > 0)
            {
                zones[i] = known.MinBy(z => count[z]);
                count[zones[i]!]++;
            }
        }

        return zones;
    }
}
