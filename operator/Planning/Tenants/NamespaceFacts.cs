using k8s.Models;
using Redoubt.Control.Resources;
using Redoubt.Operator.Planning.Resizing;
using Redoubt.Operator.Runtime;

namespace Redoubt.Operator.Planning.Tenants;

/// <summary>What the rules of pools need to know about namespaces: their labels, their quotas, and what they have of each pool.</summary>
internal sealed record NamespaceFacts
{
    /// <summary>Null: the operator may not read them.</summary>
    public IReadOnlyList<V1Namespace>? Namespaces { get; init; } = [];

    /// <summary>Null: the operator may not read them.</summary>
    public IReadOnlyList<V1ResourceQuota>? Quotas { get; init; } = [];

    /// <summary>By pool.</summary>
    public IReadOnlyDictionary<ObjectKey, IList<NamespaceUse>> Uses { get; init; } = new Dictionary<ObjectKey, IList<NamespaceUse>>();

    /// <summary>The namespaces whose clusters may enter a pool.</summary>
    public IEnumerable<string> AdmittedBy(StoragePool pool)
    {
        var selected = (Namespaces ?? []).Where(ns => pool.Spec.NamespaceSelector?.Matches(ns.Metadata) == true);
        return [pool.Namespace(), .. pool.Spec.Namespaces ?? [], .. selected.Select(ns => ns.Name())];
    }

    /// <summary>Bytes that a namespace has of a pool.</summary>
    public decimal UsedIn(ObjectKey pool, string ns) =>
        Uses.GetValueOrDefault(pool)?.FirstOrDefault(use => use.Name == ns) is { } found ? VolumeSizes.Of(found.Used) : 0;
}
