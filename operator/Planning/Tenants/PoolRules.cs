using k8s.Models;
using Redoubt.Control.Pools;
using Redoubt.Control.Resources;

namespace Redoubt.Operator.Planning.Tenants;

/// <summary>Rules on whom a pool serves, checked for a cluster and again for each claim. Each answer follows the pool's name.</summary>
internal static class PoolRules
{
    public const string BlindSelector = "admits nobody by spec.namespaceSelector, because the operator may not read namespaces: "
        + "install the roles of its chart, or list the namespaces in spec.namespaces";

    public static string? AgainstNewcomer(StoragePool pool, NamespaceFacts facts, string ns) => pool switch
    {
        _ when pool.DeletionTimestamp() is not null => "is being deleted: choose another pool",
        _ when facts.AdmittedBy(pool).Contains(ns) => null,
        { Spec.NamespaceSelector: null } => $"is not open to namespace {ns}: add that to its spec.namespaces",
        _ when facts.Namespaces is null => BlindSelector,
        _ => $"is not open to namespace {ns}: add that to its spec.namespaces, or give it the labels of its spec.namespaceSelector",
    };

    /// <summary>Why a pool serves no claim of a cluster whose objects have gone back in time.</summary>
    public static string Overtaken(string later) => $"its objects are older than its volume {later}, which may have later commits; "
        + "restore newer ones, or only that volume's PoolClaims, or the archive under another name. "
        + "To delete that volume with its data, copy its placements from the pool's status.unclaimed to spec.discard";

    /// <summary>A node calls the store from the pool's namespace, and has no identity to lend.</summary>
    public static string? AgainstStore(StoragePool pool, string url)
    {
        var endpoints = url.Split('?', '&').Skip(1).Select(part => part.Split('=', 2).Select(Uri.UnescapeDataString).ToArray())
            .Where(pair => pair is ["endpoint", _]).Select(pair => pair[1].TrimEnd('/'));
        return !TenantPaths.Has(url, "credentials") ? "needs keys for an object store: give the store a secretName"
            : endpoints.Except(pool.Spec.Endpoints?.Select(allowed => allowed.TrimEnd('/')) ?? []).FirstOrDefault() is { } other
                ? $"may not call {other}: add that to its spec.endpoints" : null;
    }
}
