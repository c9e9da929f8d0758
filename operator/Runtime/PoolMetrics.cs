using Prometheus;

namespace Redoubt.Operator.Runtime;

/// <summary>Storage pools on <c>/metrics</c>. <c>namespace</c> and <c>name</c> are the pool's.</summary>
public sealed class PoolMetrics(IMetricFactory factory)
{
    public ClusterGauge Stalled { get; } = new(factory, "redoubt_pool_stalled", "1 while a pool needs a person.");
    public ClusterGauge NodeUp { get; } = new(factory, "redoubt_pool_node_up", "1 while a node answers.", "pool_node");

    public ClusterGauge NodeBytes { get; } =
        new(factory, "redoubt_pool_node_bytes", "A node's size, free, promised and promisable bytes.", "pool_node", "kind");

    public ClusterGauge TenantBytes { get; } =
        new(factory, "redoubt_pool_tenant_bytes", "A cluster's used and quota bytes, over all its copies.", "tenant", "kind");
}
