using k8s.Models;
using Redoubt.Control.Resources;
using Redoubt.Operator.Planning.Resizing;
using Redoubt.Operator.Runtime;

namespace Redoubt.Operator.Planning.Tenants;

/// <summary>
/// Predicts from a pool's status whether it has the space for a cluster's volume, so that the cluster begins nothing that it cannot finish.
/// The pool itself decides on each claim.
/// </summary>
internal static class TenantSpace
{
    /// <summary>Poll interval: no plan of a cluster is triggered when its namespace's use or quota changes.</summary>
    private static readonly TimeSpan Period = TimeSpan.FromSeconds(5);

    /// <summary>Why a pool has no space for one more volume of the cluster; null: it has.</summary>
    public static string? AgainstVolume(PlanDraft draft, StoragePool pool)
    {
        var facts = draft.Snapshot.NamespaceFacts;
        string ns = draft.Cluster.Namespace();
        decimal needed = draft.Shape.Copies * VolumeSizes.Of(VolumeSizes.ForNewClaim(draft));
        string? why = SpaceRules.Against(pool, facts, ns, facts.UsedIn(ObjectKey.Of(pool), ns), needed);
        if (why is not null)
        {
            draft.CheckAgain(Period);
        }

        return why;
    }

    /// <summary>The same for a cluster that has no copy in the pool yet.</summary>
    public static string? AgainstNewcomer(PlanDraft draft, StoragePool pool) =>
        MayBeCounted(draft, pool) ? null : AgainstVolume(draft, pool);

    /// <summary>Whether the pool may count the cluster's volume already: for a claim that it has not refused, or unclaimed.</summary>
    private static bool MayBeCounted(PlanDraft draft, StoragePool pool)
    {
        var claims = draft.Snapshot.Claims.OfType<PooledClaim>().Where(claim => claim.Pool == ObjectKey.Of(pool));
        return claims.Any(claim => claim.IsBound() || claim.Stored?.Status?.Message is null) || pool.Status?.Unclaimed?.Any(IsOwn) == true;

        bool IsOwn(UnclaimedCopy copy) =>
            copy.Owner.Split('/') is [var ns, var name] && ns == draft.Cluster.Namespace() && Names.StorageGeneration(draft.Name, name) > 0;
    }
}
