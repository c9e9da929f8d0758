using k8s.Models;
using Redoubt.Operator.Planning.Disruptions;
using Redoubt.Operator.Planning.Resizing;

namespace Redoubt.Operator.Planning.Moves;

/// <summary>Chooses which copies should move, and to which zone.</summary>
internal sealed class MoveChoice(PlanDraft draft)
{
    private int MostInZone => draft.Shape.Copies - draft.Shape.WriteQuorum;

    /// <summary>The zones with a node that takes pods now, the one with the fewest copies first.</summary>
    private IEnumerable<string> OpenZones => draft.KnownZones.Where(zone => draft.Drains.OpenNodes(zone).Any()).OrderBy(CopiesIn);

    /// <summary>The moves that are due, most urgent first. One node is emptied completely before the next one.</summary>
    public List<Move> Due()
    {
        if (draft.Shape.Copies == 1 || !(draft.HasHadDatabase || draft.IsKept))
        {
            return [];
        }

        var settled = draft.Copies.Where(copy => copy.Claim is { Metadata.DeletionTimestamp: null } claim && claim.IsBound()).ToList();
        var evacuations = settled.OrderBy(copy => copy.IsReady).ThenBy(copy => LocalNode(copy)?.Name(), StringComparer.Ordinal);
        var spreadings = settled.Where(_ => draft.Tenancy.Wanted is null).Select(Spreading);
        var changes = settled.OrderBy(copy => copy.IsReady).Select(Change);
        var all = evacuations.Select(Evacuation).Concat(settled.Select(Order)).Concat(spreadings).Concat(changes).OfType<Move>();
        return [.. all.Select(move => draft.Tenancy.Enters(move.Copy) ? move with { Zone = draft.Tenancy.ZoneFor(move.Copy) } : move)];
    }

    /// <summary>The node to which a copy's local PersistentVolume is tied. Null if the volume is not local, or that is unknown.</summary>
    public V1Node? LocalNode(CopyState copy)
    {
        var volume = draft.Snapshot.Volumes.FirstOrDefault(v => v.Name() == copy.Claim?.Spec.VolumeName);
        if (draft.Drains.Find(copy.Pod?.Spec.NodeName ?? RepairPlan.LastNode(copy)) is not { } node
            || volume?.Spec.NodeAffinity?.Required?.NodeSelectorTerms is not [var term])
        {
            return null;
        }

        // Each driver of local disks uses its own label key, so any rule whose only value is the node's name counts.
        return (term.MatchExpressions ?? []).Concat(term.MatchFields ?? []).Any(
            rule => rule is { OperatorProperty: "In", Values: [var only] }
                && (only == node.Name() || only == node.Metadata.Label("kubernetes.io/hostname"))) ? node : null;
    }

    /// <summary>Whether another node of its zone could take a copy now.</summary>
    public bool HasSpareNode(CopyState copy) => draft.Drains.OpenNodes(copy.Zone).Any(node => node != LocalNode(copy)
        && (draft.Spec.Storage.AntiAffinity != "Required" || draft.Copies.All(other => other.Pod?.Spec.NodeName != node.Name())));

    /// <summary>Redirects an evacuation from a retiring node to another zone that has an open node. Null if that does not apply.</summary>
    public Move? Elsewhere(Move move) => move.IsEvacuation && NodeDrains.IsRetiring(LocalNode(move.Copy)!)
        && OpenZones.FirstOrDefault(zone => zone != move.Zone) is { } other ? move with { Zone = other } : null;

    private int CopiesIn(string? zone) => draft.Copies.Count(copy => draft.ZoneOf(copy) == zone);

    /// <summary>A node that is only cordoned is expected back, so its copies wait for it unless their zone has another one.</summary>
    private Move? Evacuation(CopyState copy)
    {
        if (LocalNode(copy) is not { } node || !draft.Drains.IsLeaving(node) || !(HasSpareNode(copy) || NodeDrains.IsRetiring(node)))
        {
            return null;
        }

        // A pending pod makes an autoscaler add a node. That is worth a wait while it keeps the copies evenly spread.
        var move = new Move(copy, ZoneFor(copy), $"its volume is on node {node.Name()}, which is being drained") { IsEvacuation = true };
        return HasSpareNode(copy) || draft.Copies.All(c => CopiesIn(draft.ZoneOf(c)) <= MostInZone) ? move : Elsewhere(move) ?? move;
    }

    /// <summary>A zone that the spec names is tried without a node too, for an autoscaler to add one.</summary>
    private Move? Spreading(CopyState copy)
    {
        string? own = draft.ZoneOf(copy);
        int here = CopiesIn(own);
        bool isFullest = own is not null && here > MostInZone && draft.Copies.All(other => CopiesIn(draft.ZoneOf(other)) <= here);
        return isFullest && OpenZones.Concat(draft.Spec.Storage.Zones ?? []).FirstOrDefault(zone => CopiesIn(zone) + 1 < here) is { } target
            ? new Move(copy, target, $"zone {own} has {here} of {draft.Shape.Copies} copies")
            : null;
    }

    private Move? Order(CopyState copy) => copy.Claim is PooledClaim { Stored.Status.MoveReason: { } why } claim
        && claim.Pool == draft.Tenancy.Wanted ? new Move(copy, copy.Zone, why) { IsOrdered = true } : null;

    private Move? Change(CopyState copy) => copy.Claim! switch
    {
        _ when draft.Tenancy.Wanted is { } pool =>
            draft.Tenancy.Enters(copy) ? new Move(copy, copy.Zone, $"the spec asks for StoragePool {pool}") : null,
        PooledClaim => new Move(copy, ZoneFor(copy), "the spec asks for dedicated storage"),
        _ when draft.IsKept => null,
        var claim when CopyClaims.HasOtherClass(draft, claim) =>
            new Move(copy, ZoneFor(copy), $"the spec asks for StorageClass {draft.Spec.Storage.StorageClassName}"),
        var claim when CopyClaims.Shrinks(draft, claim) => new Move(copy, ZoneFor(copy), $"the spec asks for {draft.Spec.Storage.Size}"),
        _ => null,
    };

    private string? ZoneFor(CopyState copy) => draft.Spec.Storage.Zones is [_, ..] named && !named.Contains(draft.ZoneOf(copy) ?? "")
        ? named.MinBy(CopiesIn)
        : draft.ZoneOf(copy);
}
