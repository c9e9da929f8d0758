using k8s.Models;
using Redoubt.Control.Environments;
using Redoubt.Control.Resources;
using Redoubt.Control.Status;
using Redoubt.Operator.Planning;
using Redoubt.Operator.Tests.Gateways;
using Redoubt.Operator.Tests.Golden;

namespace Redoubt.Operator.Tests.Plans;

/// <summary>Point-in-time replicas beside the rest of a cluster's life.</summary>
public sealed class PointInTimePlanTests
{
    private const string Ready = "point-in-time-ready", Pod = "demo-at-audit";

    [Fact]
    public void Only_its_own_Service_and_policy_select_the_pod_and_nothing_can_promote_it()
    {
        var seen = GatewayCases.Of(Ready);
        seen.Cluster.Spec.Replicas = 1;
        var (pod, applied) = (seen.Pod(Pod), seen.Reconcile().Steps.OfType<PlanStep.Apply>().Select(s => s.Object).ToList());
        bool Selects(IDictionary<string, string> selector) => selector.All(l => pod.Metadata.Label(l.Key) == l.Value);

        Assert.Equal([Pod], applied.OfType<V1Service>().Where(s => Selects(s.Spec.Selector)).Select(s => s.Name()));
        Assert.DoesNotContain(applied.OfType<V1PodDisruptionBudget>(), b => Selects(b.Spec.Selector.MatchLabels));
        var policies = applied.OfType<V1NetworkPolicy>().ToList();
        Assert.Equal(["demo-point-in-time"], policies.Where(p => Selects(p.Spec.PodSelector.MatchLabels)).Select(p => p.Name()));
        Assert.True(Selects(policies.Single(p => p.Name() == "demo-storage").Spec.Ingress[0].FromProperty[0].PodSelector.MatchLabels));
        Assert.DoesNotContain(pod.Spec.Containers[0].Env, e => e.Name == Variables.RoleFile);
        Assert.Contains($"{Pod}.default.svc", Planning.Builders.SecretBuilder.Hosts(seen.Cluster));

        seen.Cluster.Metadata.Annotations[Names.PrimaryAnnotation] = Pod;
        Assert.DoesNotContain(seen.Reconcile().Acts(), act => act.Contains(Pod, StringComparison.Ordinal));
    }

    [Fact]
    public void It_neither_wakes_a_primary_nor_keeps_its_pod()
    {
        var seen = GatewayCases.Of(Ready).Asleep(TimeSpan.FromHours(2));
        Assert.Empty(seen.Reconcile().Acts());
        Assert.Equal(["ask demo-compute-1", "delete demo-compute-1"], seen.Reconcile().Acts());
        Assert.Equal([$"create {Pod}"], seen.Without(GatewayCases.Primary).Without(Pod).Reconcile().Acts());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_changed_pod_spec_replaces_it_only_if_a_snapshot_keeps_its_point(bool isSnapshot)
    {
        var seen = isSnapshot ? AtSnapshot() : Observations.Of(Ready);
        Assert.Empty(seen.Reconcile().Acts());
        seen.Cluster.Spec.Settings = new Dictionary<string, int> { [Variables.LeaseMs] = 5000 };
        Assert.Equal(isSnapshot, seen.Reconcile().Acts().Contains($"delete {Pod}"));
    }

    [Fact]
    public void It_stops_with_its_snapshot_but_not_while_snapshots_are_unknown()
    {
        var seen = AtSnapshot();
        seen.Reconcile();
        Assert.Empty((seen with { Snapshots = null }).Reconcile().Acts());
        var plan = (seen with { Snapshots = [] }).Reconcile();
        Assert.Equal([$"delete {Pod}"], plan.Acts());
        Assert.Equal("PointInTimeFailed", plan.Condition(ConditionTypes.Degraded).Reason);
    }

    [Fact]
    public void A_snapshot_that_is_made_again_under_its_name_is_not_shown()
    {
        var seen = AtSnapshot();
        seen.Reconcile();
        seen = seen.Without(Pod);
        (seen with { Snapshots = [] }).Reconcile();
        seen.Snapshots!.Single().Status!.Lsn = "0/1900000";

        var plan = seen.Reconcile();

        Assert.Empty(plan.Acts());
        Assert.Contains("another has the name now", plan.Condition(ConditionTypes.Degraded).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void It_makes_way_for_a_primary_that_a_quota_refuses()
    {
        var full = new Operator.Runtime.KubeApiException(System.Net.HttpStatusCode.Forbidden, "Forbidden", "exceeded quota: team");
        var seen = Observations.Of(Ready).Without(GatewayCases.Primary);
        Assert.DoesNotContain($"delete {Pod}", seen.Reconcile().Acts());

        var refused = seen with { Refusals = [new Refusal(StepSubject.PodsOf(Names.Compute), 1, full)] };

        Assert.Contains($"delete {Pod}", refused.Reconcile().Acts());
        Assert.DoesNotContain($"create {Pod}", refused.Without(Pod).Reconcile().Acts());
    }

    [Fact]
    public void An_in_place_restore_stops_it_and_its_point_is_not_looked_for_in_the_new_volume()
    {
        var seen = Observations.Of(Ready);
        seen.Reconcile();
        seen.Cluster.Spec.RestoreTo = new RestoreToSpec { Id = "a", Snapshot = "b" };
        seen.Cluster.Status!.Restoring = new RestoreStatus { Id = "a", Lsn = "0/1000000", Before = "before" };
        Assert.DoesNotContain($"delete {Pod}", seen.Reconcile().Acts());

        var status = seen.Cluster.Status!;
        (status.Restoring, status.RestoredTo, status.VolumeId, status.StorageGeneration) = (null, "a", Guid.NewGuid().ToString(), 2);
        Assert.Contains($"delete {Pod}", seen.Reconcile().Acts());
        seen = seen.Without(Pod);
        Assert.DoesNotContain($"create {Pod}", seen.Reconcile().Acts());
        Assert.Equal(ProcessStates.Failed, seen.Cluster.Status!.PointInTimeReplicas!.Single().State);

        seen.Cluster.Spec.PointInTimeReplicas = [new() { Name = "audit", Lsn = "0/1900000" }];
        Assert.Contains($"create {Pod}", seen.Reconcile().Acts());
    }

    [Fact]
    public void A_lost_node_does_not_keep_its_name()
    {
        var seen = Observations.Of(Ready);
        var pod = seen.Pod(Pod);
        (pod.Spec.NodeName, pod.Metadata.DeletionTimestamp, pod.Metadata.DeletionGracePeriodSeconds) = ("gone", seen.Now, 60);
        Assert.Equal(0, Assert.Single(seen.Reconcile().Steps.OfType<PlanStep.Delete>()).GraceSeconds);
    }

    [Fact]
    public void It_stops_before_storage_when_the_cluster_is_deleted()
    {
        var seen = Observations.Of(Ready).Without(GatewayCases.Primary);
        seen.Cluster.Metadata.DeletionTimestamp = seen.Now;
        Assert.Equal([$"delete {Pod}"], seen.Reconcile().Acts());
    }

    private static ClusterSnapshot AtSnapshot()
    {
        var seen = Observations.Of(Ready);
        seen.Cluster.Spec.PointInTimeReplicas = [new() { Name = "audit", Snapshot = "night" }];
        var status = new DatabaseSnapshotStatus { Phase = SnapshotPhases.Ready, Lsn = "0/1800000", VolumeId = GoldenCase.Uid };
        return seen with { Snapshots = [new DatabaseSnapshot { Metadata = new() { Name = "night" }, Status = status }] };
    }
}
