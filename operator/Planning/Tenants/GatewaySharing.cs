using k8s.Models;
using Redoubt.Control.Resources;
using Redoubt.Operator.Planning.Builders;
using Redoubt.Operator.Runtime;

namespace Redoubt.Operator.Planning.Tenants;

/// <summary>Routes a cluster through its pool's gateways. The present gateways stay in use until the wanted ones serve it.</summary>
internal sealed class GatewaySharing(PlanDraft draft)
{
    public ObjectKey? Wanted => draft.Cluster.WantedGateways();

    /// <summary>The pool whose gateways the cluster's Services lead to, or null if they lead to the cluster's own.</summary>
    public ObjectKey? Pool => !draft.Spec.Paused && AreWantedReady() ? Wanted : draft.Cluster.PresentGateways();

    public IEnumerable<V1Pod> Ready => Of(Pool).Where(Serves);

    public int Instances => draft.Snapshot.Pools.FirstOrDefault(pool => ObjectKey.Of(pool) == (Pool ?? Wanted))?.Spec.Gateway.Instances
        ?? Of(Pool).Count();

    /// <summary>Makes the cluster's Services aliases of the pool's, so Kubernetes alone follows the gateways' readiness.</summary>
    public void Route(ObjectKey pool)
    {
        Alias(Names.GatewayService(draft.Name), PoolNames.Gateways(pool.Name));
        Alias(Names.GatewayLinkService(draft.Name), PoolNames.GatewayLinks(pool.Name));
        if (draft.HostsBranches)
        {
            Alias(Names.BranchService(draft.Name), PoolNames.BranchGateways(pool.Name));
        }

        void Alias(string name, string target) => draft.Apply(new V1Service
        {
            Metadata = Owners.Owned(draft.Cluster, name, Names.Gateway),
            Spec = new() { Type = "ExternalName", ExternalName = $"{target}.{pool.Namespace}.svc.{draft.Snapshot.Options.ClusterDomain}" },
        });
    }

    /// <summary>Keeps the logins of a primary without a pod in a Secret, for gateways that start while it sleeps.</summary>
    public void KeepLogins()
    {
        string name = PoolNames.Logins(draft.Name);
        string? sleep = Pool is null ? null : SharedGatewayPod.SleepOf(draft.Cluster);
        var kept = draft.Snapshot.Secrets.FirstOrDefault(secret => secret.Name() == name);
        if (kept is not null && kept.Metadata.Annotation(SharedGatewayPod.SleepAnnotation) != sleep)
        {
            draft.Steps.Add(new PlanStep.Delete(ResourceType.Secrets, draft.Key(name), kept.Uid(), null, "its sleep has ended"));
        }
        else if (kept is null && sleep is not null && Of(Pool).FirstOrDefault(pod => pod.Served?.Sleep == sleep) is { } source)
        {
            var data = new Dictionary<string, byte[]> { [SharedGatewayPod.LoginsKey] = source.Served!.Logins! };
            var secret = new V1Secret { Metadata = Owners.Owned(draft.Cluster, name, Names.Gateway), Data = data };
            secret.SetAnnotation(SharedGatewayPod.SleepAnnotation, sleep);
            draft.Create(secret, "the primary sleeps without a pod");
        }
    }

    /// <summary>Reports why the wanted gateways do not serve the cluster. The loss of only some gateways is reported by the pool.</summary>
    public void Report(string reason, TimeSpan timeout)
    {
        var pool = (Wanted ?? Pool)!.Value;
        var pods = Of(pool).ToList();
        string? problem = pods.Select(pod => pod.Served?.Problem).FirstOrDefault(reported => reported is not null);
        if (Wanted is null)
        {
            draft.Activities.Add($"Leaving the gateways of StoragePool {pool}");
        }
        else if (!pods.Exists(Serves))
        {
            draft.Activities.Add($"Waiting for the gateways of StoragePool {pool}");
            bool isLate = pods.Count == 0 ? Pool == pool
                : !pods.Exists(pod => pod.IsReady()) && !draft.Waits(pods.Max(p => p.CreationTimestamp()) + timeout - draft.Snapshot.Now);
            problem ??= isLate ? $"none is ready; see kubectl describe dbpool {pool.Name} -n {pool.Namespace}" : null;
        }

        if (problem is not null)
        {
            draft.Problems.Add(new Problem(
                reason, $"The gateways of StoragePool {pool} do not serve the cluster as asked: {problem}",
                Blocks: draft.Sleep?.Since is not null && Pool is not null && !Ready.Any()));
        }
    }

    private bool AreWantedReady() => Wanted is not null ? Of(Wanted).Any(Serves)
        : draft.Spec.GatewayInForce() is null || draft.Gateways.Any(pod => pod.IsReady());

    private IEnumerable<SharedGatewayPod> Of(ObjectKey? pool) => draft.Snapshot.SharedGateways.Where(pod => pod.Pool == pool);

    private bool Serves(SharedGatewayPod pod) => pod.IsReady() && pod.Served?.Volume == draft.GatewayVolumeId;
}
