using Redoubt.Control.Resources;
using Redoubt.Operator.Planning.Pools;
using Redoubt.Operator.Runtime;

namespace Redoubt.Operator.Reconcile.Pools;

/// <summary>
/// Plans one pool at a time, and shows each plan what the others have granted. A ResourceQuota covers all pools, and their statuses lag, so
/// two pools could otherwise give its last bytes away twice.
/// </summary>
internal sealed class SerialPlanner
{
    private readonly Lock _lock = new();
    private readonly Dictionary<ObjectKey, IList<NamespaceUse>> _planned = [];

    public PoolDraft Plan(PoolView view)
    {
        lock (_lock)
        {
            var uses = _planned.UnionBy(view.NamespaceFacts.Uses, pool => pool.Key).ToDictionary();
            var plan = PoolPlanner.Plan(view with { NamespaceFacts = view.NamespaceFacts with { Uses = uses } });
            _planned[ObjectKey.Of(view.Pool)] = plan.Status?.Namespaces ?? [];
            return plan;
        }
    }

    public void Forget(ObjectKey pool)
    {
        lock (_lock)
        {
            _planned.Remove(pool);
        }
    }
}
