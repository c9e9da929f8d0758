using k8s.Models;
using Redoubt.Control.Resources;
using Redoubt.Operator.Planning.Resizing;
using Redoubt.Operator.Runtime;

namespace Redoubt.Operator.Planning.Tenants;

/// <summary>
/// Rules on how much of a pool a namespace may have: the pool's limit, and the namespace's ResourceQuotas. Like the
/// <see cref="PoolRules"/>, they are checked for a cluster and again for each claim, and each answer follows the pool's name.
/// </summary>
internal static class SpaceRules
{
    /// <summary>The one answer that passes by itself.</summary>
    public const string AwaitsCount = "waits until Kubernetes has counted the storage in the namespace's ResourceQuota";

    private const string Storage = "requests.storage";

    /// <summary>Why a namespace cannot have a volume in a pool; null: it can.</summary>
    /// <param name="used">Bytes of the namespace's other volumes in that pool.</param>
    /// <param name="needed">Bytes of all copies of the volume.</param>
    public static string? Against(StoragePool pool, NamespaceFacts facts, string ns, decimal used, decimal needed)
    {
        if (pool.Spec.NamespaceLimits?.Of(ns) is { } limit && used + needed > VolumeSizes.Of(limit))
        {
            return $"{Refusal(needed)} it limits namespace {ns} to {limit}, of which other volumes have {VolumeSizes.Text(used)}: "
                + "ask for less in spec.storage.size, delete what is not needed, or raise the pool's spec.namespaceLimits";
        }

        // In the pool's own namespace, Kubernetes counts the disks of the nodes, which hold these copies.
        return ns == pool.Namespace() ? null : AgainstQuotas(facts, ns, used + UsedElsewhere(pool, facts, ns), needed);
    }

    private static string Refusal(decimal needed) => $"cannot give all copies together {VolumeSizes.Text(needed)}, because";

    private static decimal UsedElsewhere(StoragePool pool, NamespaceFacts facts, string ns) =>
        facts.Uses.Keys.Where(other => other != ObjectKey.Of(pool) && other.Namespace != ns).Sum(other => facts.UsedIn(other, ns));

    private static string? AgainstQuotas(NamespaceFacts facts, string ns, decimal pooled, decimal needed)
    {
        if (facts.Quotas is null)
        {
            return "gives no more space, because the operator may not read ResourceQuotas: install the roles of its chart";
        }

        // A quota with a scope covers only some PersistentVolumeClaims, and no copy in a pool.
        var covering = facts.Quotas.Where(quota => quota.Namespace() == ns && quota.Spec is { Scopes: null or [], ScopeSelector: null });
        foreach (var quota in covering.OrderBy(quota => quota.Name(), StringComparer.Ordinal))
        {
            if (StorageIn(quota.Spec.Hard) is not { } hard)
            {
                continue;
            }

            if (StorageIn(quota.Status?.Used) is not { } claimed)
            {
                return AwaitsCount;
            }

            decimal used = claimed.ToDecimal() + pooled;
            if (used + needed > hard.ToDecimal())
            {
                return $"{Refusal(needed)} ResourceQuota {quota.Name()} limits {Storage} to {hard}, of which other volumes have "
                    + $"{VolumeSizes.Text(used)}: ask for less in spec.storage.size, delete what is not needed, or raise that quota";
            }
        }

        return null;
    }

    private static ResourceQuantity? StorageIn(IDictionary<string, ResourceQuantity>? amounts) =>
        amounts?.TryGetValue(Storage, out var amount) == true ? amount : null;
}
