using k8s;
using k8s.Models;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Redoubt.Control.Resources;
using Redoubt.Operator.Planning;
using Redoubt.Operator.Planning.Pools;
using Redoubt.Operator.Planning.Rollouts;
using Redoubt.Operator.Reconcile;
using Redoubt.Operator.Reconcile.Rollouts;
using Redoubt.Operator.Runtime;
using Redoubt.Operator.Tests.Pools;
using Redoubt.Operator.Tests.Runtime;

namespace Redoubt.Operator.Tests.Rollouts;

/// <summary>A pool's rollout, what it means for its clusters, and the turns that pools and clusters share.</summary>
public sealed class PoolRolloutTests
{
    private static readonly DateTime Opening = new(2026, 1, 2, 1, 0, 0, DateTimeKind.Utc);

    [Fact]
    public void A_pool_waits_for_its_window_and_meanwhile_repairs_and_lets_nodes_be_drained()
    {
        var world = new PoolWorld(3);
        world.Add("shop");
        world.Pool.Spec = world.Pool.Spec with { Maintenance = RolloutWorld.Nightly };
        world.Pool.Status = world.Plan().Status;

        var plan = Upgrade(world, Opening.AddHours(-1));
        Assert.Empty(Deleted(plan));
        Assert.Equal(("Ready", RolloutReasons.AwaitingWindow), (plan.Status!.Phase, plan.Status.Rollout?.Reason));
        Assert.Equal([ConditionTypes.Ready, ConditionTypes.RolloutPending], plan.Status.Conditions!.Select(c => c.Type));
        var budget = plan.Steps.OfType<PlanStep.Apply>().Select(step => step.Object).OfType<V1PodDisruptionBudget>().Single();
        Assert.Equal("2", budget.Spec.MinAvailable.Value);

        var pods = world.Pods.ToList();
        world.Pods.Clear();
        for (int round = 0; round < 2; round++)
        {
            var view = View(world, Opening.AddHours(-1)) with { Services = [.. plan.Nodes.Select(plan.Builder.Service)] };
            var repair = PoolPlanner.Plan(view);
            world.Pool.Status = repair.Status;
            var made = repair.Steps.OfType<PlanStep.Create>().Select(step => step.Object).OfType<V1Pod>();
            Assert.Equal(["redoubt:1", "redoubt:1", "redoubt:1"], made.Select(pod => pod.Spec.Containers[0].Image));
        }

        world.Pods.AddRange(pods);
        plan = Upgrade(world, Opening);
        Assert.Equal([PoolWorld.Node(0)], Deleted(plan));

        // The window closes after the first node.
        world.Pods[0] = plan.Steps.OfType<PlanStep.CheckPod>().Single().Pod with { Status = pods[0].Status };
        Assert.Equal([PoolWorld.Node(1)], Deleted(Upgrade(world, Opening.AddHours(2))));
    }

    [Fact]
    public void A_cluster_keeps_its_images_until_its_pool_is_updated_and_applies_its_own_edits_meanwhile()
    {
        var cluster = new RolloutWorld(null) { Tag = 2, Turn = RolloutTurn.Waiting };
        var pool = HeldPool();
        cluster.Vary = seen => seen with { Pools = [pool], Claims = [.. seen.Claims, InPool(seen.Claims[0])] };
        cluster.AssertWaits(RolloutReasons.AwaitingPool);
        Assert.Empty(cluster.World.Made);

        cluster.World.Change(spec => spec.Compute.PrefetchMemory = "100Mi");
        cluster.AssertWaits(RolloutReasons.AwaitingPool);
        Assert.Equal((2, "1"), (cluster.World.Made.Count, cluster.Tags(Names.Compute, Names.Replica)));

        pool.Status = pool.Status! with { Image = "redoubt:2", Rollout = null };
        cluster.AssertWaits(RolloutReasons.AwaitingTurn);
    }

    [Fact]
    public void A_pool_that_waits_for_its_new_image_takes_no_further_cluster()
    {
        var cluster = new RolloutWorld(null) { Tag = 2 };
        cluster.Finish();
        cluster.Vary = seen => seen with { Pools = [HeldPool()] };
        cluster.World.Change(spec => spec.Storage.Pool = "p");
        cluster.World.Settle(3);
        Assert.Contains("takes no further cluster", cluster.World.Status.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Concurrent_plans_of_clusters_and_pools_get_no_more_turns_than_the_limit()
    {
        using var client = new Kubernetes(new KubernetesClientConfiguration { Host = "http://127.0.0.1:1" });
        var metrics = new OperatorMetrics(Prometheus.Metrics.NewCustomRegistry());
        var caches = new ObjectCaches(new KubeApi(client, metrics), null, null, NullLogger.Instance, metrics);
        var time = new FakeTimeProvider(Opening);
        var queue = new RolloutTurns(OperatorHarness.Options with { MaxConcurrentRollouts = 3 }, caches, time);
        var waiting = new RolloutStatus { Phase = RolloutStatus.Pending, Reason = RolloutReasons.AwaitingTurn, OperatorUpgrade = true };
        var rolling = new RolloutStatus { Phase = RolloutStatus.Rolling, Since = Opening, OperatorUpgrade = true };
        var clusters = Enumerable.Range(0, 50).Select(number => new DatabaseCluster
        {
            Metadata = new() { NamespaceProperty = "default", Name = $"c{number}", Uid = $"{number}" },
            Status = new() { Rollout = waiting },
        }).ToList();
        clusters.ForEach(cluster => caches.Clusters.SetStandIn(ObjectKey.Of(cluster), cluster));
        var pool = HeldPool();
        pool.Status = new() { Rollout = rolling };
        caches.Pools.SetStandIn(ObjectKey.Of(pool), pool);

        var first = Granted();
        Assert.Equal(2, first.Count);
        first.ForEach(cluster => cluster.Status!.Rollout = rolling);
        Assert.Empty(Granted());

        first[0].Status!.Rollout = rolling with { Reason = RolloutReasons.Stalled };
        first[1].Status!.Rollout = rolling with { Reason = RolloutReasons.Failed };
        Assert.Single(Granted());

        // The pool's status is not written any more.
        time.Advance(2 * RolloutPolicy.StallTimeout);
        Assert.Equal(2, Granted().Count);

        List<DatabaseCluster> Granted() =>
            [.. clusters.AsParallel().Where(cluster => queue.Ask(cluster.Metadata, cluster.Status!.Rollout) == RolloutTurn.Granted)];
    }

    private static StoragePool HeldPool() => new()
    {
        Metadata = new() { Name = "p", NamespaceProperty = "default" },
        Status = new() { Nodes = [], Zones = ["a", "b", "c"], Image = "redoubt:1", Rollout = new() { Phase = RolloutStatus.Pending } },
    };

    /// <summary>A further claim of the cluster's volume. It is enough to tie the cluster to the pool.</summary>
    private static PooledClaim InPool(V1PersistentVolumeClaim claim) => PooledClaim.Of(new PoolClaim
    {
        Metadata = claim.Metadata with { Name = "demo-storage-9", Uid = "pooled" },
        Spec = new() { Pool = "default/p", Size = "1Gi" },
    });

    private static PoolView View(PoolWorld world, DateTime now) =>
        world.View() with { Options = RolloutWorld.Release(world.View().Options, 2), Now = now };

    private static PoolDraft Upgrade(PoolWorld world, DateTime now)
    {
        var plan = PoolPlanner.Plan(View(world, now));
        world.Pool.Status = plan.Status;
        return plan;
    }

    private static string[] Deleted(PoolDraft plan) =>
        [.. plan.Steps.OfType<PlanStep.Delete>().Where(step => step.Type == ResourceType.Pods).Select(step => step.Key.Name)];
}
