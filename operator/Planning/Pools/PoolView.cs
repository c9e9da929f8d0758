using k8s.Models;
using Redoubt.Control.Resources;
using Redoubt.Operator.Planning.Rollouts;
using Redoubt.Operator.Planning.Tenants;
using Redoubt.Operator.Runtime;
using Redoubt.Protocol.V1;

namespace Redoubt.Operator.Planning.Pools;

/// <summary>All that the plan of a pool looks at.</summary>
/// <param name="Now">UTC.</param>
internal sealed record PoolView(StoragePool Pool, OperatorOptions Options, DateTime Now)
{
    /// <summary>The pods of the pool's nodes.</summary>
    public IReadOnlyList<V1Pod> Pods { get; init; } = [];

    public IReadOnlyList<V1Pod> Gateways { get; init; } = [];

    public IReadOnlyList<V1Service> GatewayServices { get; init; } = [];

    /// <summary>The clusters that want the pool's gateways. If two have the same gateway volume, the first is served.</summary>
    public IReadOnlyList<DatabaseCluster> Sharers { get; init; } = [];

    /// <summary>By gateway pod, how many consecutive calls with the list of clusters it has not answered.</summary>
    public IReadOnlyDictionary<string, int> Misses { get; init; } = new Dictionary<string, int>();
    public IReadOnlyList<V1PersistentVolumeClaim> Disks { get; init; } = [];
    public IReadOnlyList<V1Service> Services { get; init; } = [];
    public IReadOnlyList<V1Secret> Secrets { get; init; } = [];

    /// <summary>The Kubernetes nodes. They are called machines here, because "node" means a node of the pool.</summary>
    public IReadOnlyList<V1Node> Machines { get; init; } = [];

    public IReadOnlyList<V1StorageClass> StorageClasses { get; init; } = [];
    public IReadOnlyList<PoolClaim> Claims { get; init; } = [];

    public NamespaceFacts NamespaceFacts { get; init; } = new();

    /// <summary>Claims that are being deleted, and that no cluster uses.</summary>
    public IReadOnlySet<ObjectKey> Released { get; init; } = new HashSet<ObjectKey>();

    /// <summary>The volumes of its claims whose cluster exists and has had a database.</summary>
    public IReadOnlyList<PoolVolume> Volumes { get; init; } = [];

    /// <summary>The nodes' statuses, by node name. A node that does not answer has no entry.</summary>
    public IReadOnlyDictionary<string, NodeStatus> Answers { get; init; } = new Dictionary<string, NodeStatus>();

    /// <summary>By the claim's uid. A new operator sends all orders again.</summary>
    public IReadOnlyDictionary<string, OrderResult> Orders { get; init; } = new Dictionary<string, OrderResult>();

    public IReadOnlyList<Refusal> Refusals { get; init; } = [];

    /// <summary>Whether an operator upgrade may begin to roll the pool.</summary>
    public RolloutTurn Turn { get; init; }

    /// <summary>Filled in by <see cref="PoolRollout"/>; null: no rollout is held back.</summary>
    public RolloutHold? Hold { get; init; }
}
