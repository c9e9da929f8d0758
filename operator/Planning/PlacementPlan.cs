using k8s.Models;
using Redoubt.Operator.Planning.Health;

namespace Redoubt.Operator.Planning;

/// <summary>Tells when the loss of one node or zone would stop commits, or when nobody can tell.</summary>
internal static class PlacementPlan
{
    public static void Check(PlanDraft draft)
    {
        // A cluster that is still being made is not misplaced yet, and one on a laptop could not be placed better.
        if (draft.Shape.Copies == 1 || draft.Snapshot.Nodes.Count == 0 || draft.Drains.HasOneNode
            || draft.Copies.Any(c => c.Pod?.Spec?.NodeName is not { Length: > 0 }))
        {
            return;
        }

        var crowded = draft.Copies.GroupBy(c => c.Pod!.Spec.NodeName).MaxBy(g => g.Count())!;
        if (crowded.Count() > draft.Shape.Copies - draft.Shape.WriteQuorum)
        {
            draft.Problems.Add(new Problem(
                "Placement",
                $"{crowded.Count()} of {draft.Shape.Copies} copies are on node {crowded.Key}, and its loss stops commits: "
                + (crowded.Any(c => draft.Moves.LocalNode(c) is not null)
                    ? "their disks are local, so they move when another zone has a node, or when this one is drained"
                    : "add nodes, then delete pods of that node one at a time")));
            return;
        }

        if (draft.Copies.All(c => draft.ZoneOf(c) is null))
        {
            draft.Problems.Add(new Problem(
                "Placement",
                $"No node has the label {draft.Spec.Storage.TopologyKey}, so it is unknown whether the loss of one zone stops commits: label the nodes, "
                + "or create the cluster with spec.storage.topologyKey kubernetes.io/hostname if each node is a failure domain"));
            return;
        }

        var zone = draft.Copies.GroupBy(draft.ZoneOf).MaxBy(g => g.Count())!;
        if (zone.Key is not null && zone.Count() > draft.Shape.Copies - draft.Shape.WriteQuorum && TolerancePlan.PromisesZone(draft.Spec))
        {
            draft.Problems.Add(new Problem(
                "Placement",
                $"{zone.Count()} of {draft.Shape.Copies} copies are in zone {zone.Key}, and its loss stops commits: they spread once three "
                + "zones have nodes. List three zones in spec.storage.zones for a node autoscaler, or fewer to accept this"));
        }
    }
}
