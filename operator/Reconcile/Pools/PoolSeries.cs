using Redoubt.Control.Resources;
using Redoubt.Operator.Planning;
using Redoubt.Operator.Planning.Pools;
using Redoubt.Operator.Runtime;
using Redoubt.Orchestration.Pools;

namespace Redoubt.Operator.Reconcile.Pools;

/// <summary>Fills the <see cref="PoolMetrics"/> of one pool.</summary>
internal static class PoolSeries
{
    /// <summary>Replaces a pool's series. A null plan removes them.</summary>
    public static void Publish(PoolMetrics metrics, ObjectKey pool, PoolDraft? plan)
    {
        var nodes = plan?.Nodes ?? [];
        var conditions = plan?.Status?.Conditions;
        metrics.Stalled.Replace(pool, conditions is null ? [] : [([], conditions.Any(c => c.Type == ConditionTypes.Stalled))]);
        metrics.NodeUp.Replace(pool, nodes.Select(node => (new[] { node.Name }, node.Answer is not null)));
        metrics.NodeBytes.Set(pool, nodes.Where(node => node.Answer is not null).SelectMany(node => BytesOf(node, plan!.Pool)));
        var clusters = (plan?.Orders ?? []).Where(order => order.Claim is not null).GroupBy(order => order.Claim!.Cluster().ToString());
        metrics.TenantBytes.Set(pool, clusters.SelectMany(BytesOf));
    }

    private static (string[], double)[] BytesOf(PoolNode node, StoragePool pool)
    {
        var (size, answer) = ((double)node.Member().Status.TotalBytes, node.Answer!);
        return
        [
            ([node.Name, "size"], size), ([node.Name, "free"], node.FreeBytes()),
            ([node.Name, "promised"], answer.Tenants.Sum(NodeLoad.Promise)), ([node.Name, "promisable"], size * pool.Spec.Overcommit),
        ];
    }

    private static (string[], double)[] BytesOf(IGrouping<string, NodeOrder> copies) =>
    [
        ([copies.Key, "used"], copies.Sum(copy => (double)(copy.Node.Find(copy.Id)?.UsedBytes ?? 0))),
        ([copies.Key, "quota"], copies.Sum(copy => copy.QuotaBytes)),
    ];
}
