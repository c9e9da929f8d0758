using System.Collections.Concurrent;
using k8s.Models;
using Redoubt.Control.Gateway;
using Redoubt.Control.Resources;
using Redoubt.Operator.Planning;
using Redoubt.Operator.Runtime;

namespace Redoubt.Operator.Reconcile;

/// <summary>Caches the last answers of all pools' gateways about their clusters.</summary>
internal sealed class SharedGateways
{
    private readonly ObjectCaches _caches;
    private readonly ConcurrentDictionary<ObjectKey, Dictionary<string, IReadOnlyDictionary<string, ServedTenant>>> _answers = new();

    public SharedGateways(ObjectCaches caches)
    {
        _caches = caches;
        caches.Pods.Changed += (old, now) =>
        {
            var pod = (now ?? old)!;
            if (pod.Role() == Names.Gateway && ObjectCaches.PoolOf(pod) is { } pool)
            {
                Users(pool).ForEach(cluster => Changed?.Invoke(ObjectKey.Of(cluster)));
            }
        };
    }

    /// <summary>Raised with a cluster for which <see cref="Of"/> has changed.</summary>
    public event Action<ObjectKey>? Changed;

    /// <summary>The pools whose gateways a cluster has or asks for.</summary>
    public static IEnumerable<ObjectKey> PoolsOf(DatabaseCluster? cluster) =>
        new[] { cluster?.PresentGateways(), cluster?.WantedGateways() }.OfType<ObjectKey>().Distinct();

    public List<DatabaseCluster> Users(ObjectKey pool) => [.. _caches.Clusters.All.Where(cluster => PoolsOf(cluster).Contains(pool))];

    public List<SharedGatewayPod> Of(DatabaseCluster cluster) =>
    [
        .. from pool in PoolsOf(cluster)
           from pod in _caches.Pods.OwnedBy(ObjectCaches.PoolPartsKey(pool))
           where pod.Role() == Names.Gateway && pod is not TenantPod
           select new SharedGatewayPod(pod, pool, ObjectKey.Of(cluster), Served(pool, pod, cluster)),
    ];

    /// <summary>The gateways that answer about the cluster on their status port.</summary>
    public IEnumerable<V1Pod> Serving(DatabaseCluster cluster) => Of(cluster).Where(pod => pod.Served?.Volume is not null);

    /// <summary>A gateway's last answer, by cluster. Null if the gateway has never answered this operator.</summary>
    public IReadOnlyDictionary<string, ServedTenant>? Answer(ObjectKey pool, V1Pod gateway) =>
        _answers.GetValueOrDefault(pool)?.GetValueOrDefault(gateway.Uid());

    /// <summary>Replaces the answers of a pool's gateways, keyed by pod uid. It must not be called concurrently for one pool.</summary>
    public void Set(ObjectKey pool, Dictionary<string, IReadOnlyDictionary<string, ServedTenant>> answers)
    {
        var before = Users(pool).ConvertAll(cluster => (Cluster: cluster, States: States(cluster)));
        _answers[pool] = answers;
        if (answers.Count == 0)
        {
            _answers.TryRemove(pool, out _);
        }

        foreach (var (cluster, _) in before.Where(each => !each.States.SequenceEqual(States(each.Cluster))))
        {
            Changed?.Invoke(ObjectKey.Of(cluster));
        }

        List<ServedTenant?> States(DatabaseCluster cluster) => Of(cluster).ConvertAll(pod => pod.Served);
    }

    /// <summary>An operator that has just started repeats what was known.</summary>
    private ServedTenant? Served(ObjectKey pool, V1Pod gateway, DatabaseCluster cluster) =>
        Answer(pool, gateway) is { } answer ? answer.GetValueOrDefault(ObjectKey.Of(cluster).ToString())
        : gateway.IsReady() && cluster.PresentGateways() == pool && cluster.Status!.Gateway!.ReadyInstances > 0
            ? new ServedTenant(SharedGatewayPod.VolumeOf(cluster), null, null) : null;
}
