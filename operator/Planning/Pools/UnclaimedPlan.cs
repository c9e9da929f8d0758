using k8s.Models;
using Redoubt.Control.Resources;
using Redoubt.Operator.Planning.Moves;
using Redoubt.Operator.Runtime;
using Redoubt.Protocol.V1;

namespace Redoubt.Operator.Planning.Pools;

/// <summary>
/// Handles copies on the nodes that no claim names. They appear when claims are restored from a backup that is older than a move or a
/// repair, and such a claim gets its copy back. The volume's membership still decides whether that copy counts.
/// </summary>
internal sealed class UnclaimedPlan(PoolDraft draft)
{
    private readonly List<(PoolNode Node, TenantStatus Copy)> _left =
    [
        .. from node in draft.Nodes
           let claimed = draft.ClaimsOn[node.Name].Select(ClaimPlan.IdOf).ToHashSet()
           from copy in node.Answer?.Tenants.AsEnumerable() ?? []
           where !claimed.Contains(copy.Id)
           select (node, copy),
    ];

    /// <summary>Leads a claim that has no copy to the one that was last made for it, or to which it has moved.</summary>
    public bool TryReclaim(PoolClaim claim)
    {
        bool hasNone = claim.Spec.Node is null || claim.Status?.Phase == ClaimPhases.Lost
            || (claim.Status?.Phase == ClaimPhases.Unreachable && draft.Node(claim.Spec.Node) is null);
        string own = ObjectKey.Of(claim).ToString();
        var (node, copy) = _left.Where(each => each.Copy.Id.Volume == claim.Volume() && !IsDiscarded(each.Copy)
                && CopyDisks.FirstName(each.Copy.Owner) == CopyDisks.FirstName(own)
                && CopyDisks.NumberOf(each.Copy.Owner) >= CopyDisks.NumberOf(own))
            .OrderBy(each => CopyDisks.NumberOf(each.Copy.Owner)).FirstOrDefault();
        if (!hasNone || copy is null || claim.DeletionTimestamp() is not null)
        {
            return false;
        }

        string name = copy.Owner.Split('/')[^1];
        if (copy.Owner == own)
        {
            draft.Bind(claim, node.Name, copy.Id.Placement);
        }
        else if (draft.Admission.OfSameCluster(claim).Any(other => other.Name() == name))
        {
            return false;
        }
        else
        {
            var later = new PoolClaim
            {
                Metadata = new() { Name = name, NamespaceProperty = claim.Namespace(), Labels = claim.Labels() },
                Spec = claim.Spec with { Node = node.Name, Placement = copy.Id.Placement, Run = null },
            };
            later.Metadata.Annotations = claim.Annotations()?.ToDictionary();
            draft.Steps.Add(new PlanStep.Create(later, $"{claim.Name()} has moved to it"));
        }

        return _left.Remove((node, copy));
    }

    /// <summary>Lists the copies that are still unclaimed, and deletes those in <c>spec.discard</c>.</summary>
    public void Finish()
    {
        foreach (var (node, copy) in _left)
        {
            draft.Unclaimed.Add(new()
            {
                Node = node.Name,
                Volume = copy.Id.Volume,
                Placement = copy.Id.Placement,
                Owner = copy.Owner,
                Empty = ClaimAdmission.HasData(copy) ? null : true,
            });
            if (IsDiscarded(copy))
            {
                draft.Orders.Add(new NodeOrder(node, copy.Id));
            }
        }
    }

    private bool IsDiscarded(TenantStatus copy) => draft.Pool.Spec.Discard?.Contains(copy.Id.Placement) == true;
}
