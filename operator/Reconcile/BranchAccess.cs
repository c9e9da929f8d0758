using k8s;
using k8s.Models;
using Redoubt.Control.Resources;
using Redoubt.Operator.Planning;
using Redoubt.Operator.Planning.Branches;
using Redoubt.Operator.Runtime;

namespace Redoubt.Operator.Reconcile;

/// <summary>
/// Decides which namespaces may have branches of a cluster (<c>spec.branches</c>). Anybody can name any cluster in a DatabaseBranch, so
/// whatever acts for a cluster takes its branches from <see cref="Of"/>.
/// </summary>
internal sealed class BranchAccess
{
    private readonly ObjectCaches _caches;

    public BranchAccess(ObjectCaches caches)
    {
        _caches = caches;
        caches.Clusters.Changed += (old, now) =>
        {
            if (Rules(old) != Rules(now))
            {
                Changed?.Invoke(ObjectKey.Of((now ?? old)!));
            }
        };
        caches.Namespaces.Changed += (old, now) =>
        {
            foreach (var cluster in caches.Clusters.All.Where(cluster => Selects(cluster, old) != Selects(cluster, now)))
            {
                Changed?.Invoke(ObjectKey.Of(cluster));
            }
        };
    }

    /// <summary>Raised with a cluster that may now allow other namespaces than before.</summary>
    public event Action<ObjectKey>? Changed;

    public bool Allows(DatabaseCluster cluster, string ns) => ns == cluster.Namespace()
        || cluster.Spec.Branches?.Namespaces?.Contains(ns) == true || Selects(cluster, _caches.Namespaces.Get(new ObjectKey("", ns)));

    /// <summary>The branches that name a cluster, in the namespaces that it allows.</summary>
    public List<DatabaseBranch> Of(ObjectKey key)
    {
        var cluster = _caches.Clusters.Get(key);
        return [.. _caches.Branches.OwnedBy(key).Where(b => cluster is null ? !b.IsCrossNamespace() : Allows(cluster, b.Namespace()))];
    }

    /// <summary>The branches that have data in a cluster's volume, and whose namespace it no longer allows.</summary>
    public List<DatabaseBranch> Withdrawn(DatabaseCluster cluster) =>
    [
        .. _caches.Branches.OwnedBy(ObjectKey.Of(cluster))
            .Where(b => !Allows(cluster, b.Namespace()) && b.TakesStorage() && b.Status!.RootVolumeId == cluster.Status?.VolumeId),
    ];

    /// <summary>
    /// The pods that network policies admit for a cluster's branches in other namespaces. The namespaces are listed by name, because a
    /// selector with an invalid key would make the API server refuse the policy, which a pool shares between its clusters.
    /// </summary>
    public V1NetworkPolicyPeer[] PeersOf(ObjectKey key)
    {
        if (_caches.Clusters.Get(key) is not { Spec.Branches: { } rules } cluster)
        {
            return [];
        }

        var selected = _caches.Namespaces.All.Where(ns => Selects(cluster, ns)).Select(ns => ns.Name());
        List<string> names = [.. rules.Namespaces ?? [], .. selected];
        return names.Count == 0 ? [] : [CrossNamespaceBuilder.BranchPods(key, names)];
    }

    private static string? Rules(DatabaseCluster? cluster) => cluster?.Spec.Branches is { } rules ? KubernetesJson.Serialize(rules) : null;

    private static bool Selects(DatabaseCluster cluster, V1Namespace? ns) =>
        ns is not null && cluster.Spec.Branches?.NamespaceSelector?.Matches(ns.Metadata) == true;
}
