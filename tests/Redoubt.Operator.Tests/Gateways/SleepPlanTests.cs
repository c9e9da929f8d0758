using Redoubt.Control.Resources;
using Redoubt.Control.Status;
using Redoubt.Operator.Planning;
using Redoubt.Operator.Planning.Sleep;
using static Redoubt.Operator.Tests.Gateways.GatewayCases;

namespace Redoubt.Operator.Tests.Gateways;

/// <summary>A primary that sleeps is healthy, loses its pod in time, and gets one back when it is needed.</summary>
public sealed class SleepPlanTests
{
    private const string WithReplica = "switchover-2-promote";
    private static readonly TimeSpan Long = TimeSpan.FromHours(2);

    [Fact]
    public void A_sleeping_primary_is_healthy_also_for_an_operator_that_has_just_started()
    {
        var seen = Of("ready").Asleep(TimeSpan.FromMinutes(5));
        foreach (var plan in (ClusterPlan[])[seen.Reconcile(), (seen with { Reports = new Dictionary<string, PodReport>() }).Reconcile()])
        {
            AssertHealthy(plan, ClusterPhases.Sleeping);
            Assert.Empty(plan.Acts());
            Assert.Equal(seen.Now.AddMinutes(-5), plan.Status!.Sleep!.Since);
        }
    }

    [Fact]
    public void No_replica_takes_over_from_a_primary_that_sleeps_or_wakes_and_its_pod_is_kept()
    {
        var seen = Of(WithReplica).Asleep(Long);
        seen.Cluster.Metadata.Annotations.Remove(Names.PrimaryAnnotation);
        var plan = seen.Reconcile();
        Assert.Empty(plan.Acts());
        Assert.Equal("the cluster has replicas", plan.Status!.Sleep!.PodKeptBy);

        plan = seen.Reporting(r => r with { Compute = r.Compute! with { State = ProcessStates.Recovering } }).Reconcile();
        AssertHealthy(plan, ClusterPhases.Ready);
        Assert.Empty(plan.Acts());
    }

    [Theory]
    [InlineData(3, false)]
    [InlineData(10, true)]
    public void A_sleeping_primary_that_does_not_answer_gets_its_lease(int seconds, bool isReplaced)
    {
        var seen = Of(WithReplica).Asleep(Long);
        seen.Cluster.Metadata.Annotations.Remove(Names.PrimaryAnnotation);
        var since = seen.Now.AddSeconds(-seconds);
        var plan = seen.Reporting(r => r with { UnreachableSince = since, AsleepAt = since }).Reconcile();
        Assert.Equal(isReplaced, plan.Acts().Contains("label demo-compute-2"));
    }

    [Fact]
    public void A_new_operator_gives_a_sleeping_primary_its_lease_too()
    {
        var seen = Of("ready").Asleep(TimeSpan.FromMinutes(5));
        seen.Reconcile();
        Assert.Empty(seen.Reporting(_ => new PodReport(null, null, seen.Now.AddSeconds(-3))).Reconcile().Acts());
        Assert.NotEmpty(seen.Reporting(_ => new PodReport(null, null, seen.Now.AddSeconds(-10))).Reconcile().Acts());
    }

    [Fact]
    public void A_replica_is_restarted_for_parameters_that_the_primary_took_at_a_wake()
    {
        var seen = Of(WithReplica);
        seen.Cluster.Metadata.Annotations.Remove(Names.PrimaryAnnotation);
        seen.Pod("demo-compute-2").Metadata.Annotations[Names.StartConfigAnnotation] = "old";
        var reports = seen.Reports.ToDictionary();
        var replica = reports["demo-compute-2"];
        reports["demo-compute-2"] = replica with { Compute = replica.Compute! with { PendingRestart = ["max_connections"] } };
        Assert.Equal(["delete demo-compute-2", "create demo-compute-3"], (seen with { Reports = reports }).Reconcile().Acts());
    }

    [Fact]
    public void The_pod_is_recorded_before_it_is_deleted_and_kept_if_the_primary_wakes_in_between()
    {
        var seen = Of("ready").Asleep(Long);
        var first = seen.Reconcile();
        Assert.Empty(first.Acts());
        Assert.Equal(Primary, first.Status!.Sleep!.ReleasedPod);
        var second = seen.Reconcile();
        Assert.Equal([$"ask {Primary}", $"delete {Primary}"], second.Acts());
        Assert.True(second.Steps.OfType<PlanStep.Delete>().Single().IfPreviousDone);

        var woken = seen.Reporting(r => r with { Compute = r.Compute! with { State = ProcessStates.Ready, Epoch = 2 } }).Reconcile();
        Assert.Empty(woken.Acts());
        Assert.Equal(new SleepStatus(), woken.Status!.Sleep);
    }

    [Theory]
    [InlineData("never", GatewayAnswer.Idle, "spec.gateway.releasePodAfter is never")]
    [InlineData("1h", GatewayAnswer.Silent, "demo-gateway-0 does not answer")]
    [InlineData("1h", GatewayAnswer.Unlinked, "demo-gateway-0 has no link to the primary")]
    [InlineData("1h", GatewayAnswer.Wanted, null)]
    [InlineData("3h", GatewayAnswer.Idle, null)]
    public void The_pod_stays(string releaseAfter, GatewayAnswer answer, string? reason)
    {
        var seen = Answering(Of("ready").Asleep(Long), answer);
        seen.Cluster.Spec.Gateway!.ReleasePodAfter = releaseAfter;
        var sleep = seen.Reconcile().Status!.Sleep!;
        Assert.Equal((null, reason), (sleep.ReleasedPod, sleep.PodKeptBy));
    }

    [Fact]
    public void A_pod_that_could_not_save_its_unlogged_tables_stays()
    {
        var seen = Answering(Of("ready").Asleep(Long), GatewayAnswer.Idle);
        var sleep = seen.Reporting(r => r with { Compute = r.Compute! with { UnsavedUnlogged = true } }).Reconcile().Status!.Sleep!;
        Assert.Equal((null, "its unlogged tables could not be saved to storage"), (sleep.ReleasedPod, sleep.PodKeptBy));
    }

    [Theory]
    [InlineData("client")]
    [InlineData("silent gateway")]
    [InlineData("request")]
    [InlineData("spec")]
    [InlineData("password")]
    [InlineData("no gateway")]
    [InlineData("pause")]
    public void A_primary_without_a_pod_gets_one(string cause)
    {
        var seen = Released();
        var cluster = seen.Cluster;
        cluster.Metadata.Generation += cause is "spec" or "no gateway" or "pause" ? 1 : 0;
        (cluster.Spec.Paused, cluster.Spec.Gateway) = (cause == "pause", cause == "no gateway" ? null : cluster.Spec.Gateway);
        seen = Answering(
            seen, cause switch { "client" => GatewayAnswer.Wanted, "silent gateway" => GatewayAnswer.Silent, _ => GatewayAnswer.Idle });
        if (cause == "request")
        {
            cluster.Metadata.Annotations[SleepStatus.WakeAnnotation] = "1";
        }
        else if (cause == "password")
        {
            seen.Secrets[1].Data["password"] = "other"u8.ToArray();
        }

        var plan = seen.Reconcile();
        Assert.Contains("create demo-compute-2", plan.Acts());
        Assert.Equal(("demo-compute-2", null), (plan.Status!.Primary, plan.Status.Sleep?.ReleasedPod));
        if (cause is not ("no gateway" or "pause"))
        {
            AssertHealthy(plan, ClusterPhases.Waking);
        }
    }

    [Fact]
    public void A_pod_that_does_not_start_for_a_wake_is_reported_after_a_minute()
    {
        var seen = Answering(Released(), GatewayAnswer.Wanted);
        seen = seen with { Pods = [.. seen.Pods, .. seen.Reconcile().Created()] };
        AssertHealthy((seen with { Now = seen.Now.AddSeconds(59) }).Reconcile(), ClusterPhases.Waking);
        Assert.Equal("False", (seen with { Now = seen.Now.AddSeconds(60) }).Reconcile().Condition(ConditionTypes.Ready).Status);
    }

    [Fact]
    public void A_sleeping_cluster_without_a_ready_gateway_is_unavailable()
    {
        var seen = Released();
        seen.Pods.Where(p => p.Role() == Names.Gateway).ToList().ForEach(p => p.Status.Conditions[0].Status = "False");
        Assert.Equal("Unavailable: gateway", seen.Reconcile().Status!.Phase);
    }

    [Fact]
    public void A_request_to_sleep_is_passed_on_once_and_one_to_wake_until_it_is_met()
    {
        var seen = Of("ready").Reporting(r => r with { Compute = r.Compute! with { OrderNonce = "nonce" } });
        seen.Reconcile();
        seen.Cluster.Metadata.Annotations[SleepStatus.SleepAnnotation] = "1";
        Assert.Equal([$"sleep {Primary}"], seen.Reconcile().Acts());
        Assert.Empty(seen.Reconcile().Acts());

        seen.Cluster.Metadata.Annotations[SleepStatus.WakeAnnotation] = "2";
        var asleep = seen.Asleep(Long);
        Assert.Equal([$"wake {Primary}"], asleep.Reconcile().Acts());
        Assert.Equal([$"wake {Primary}"], asleep.Reconcile().Acts());
        Assert.Equal("2", seen.Reconcile().Status!.Sleep!.WakeRequest);
        Assert.Empty(seen.Reconcile().Acts());
    }

    [Theory]
    [InlineData(8, false)]
    [InlineData(60, true)]
    public void The_silence_of_a_sleep_does_not_count_against_the_next_pod(int seconds, bool isReplaced)
    {
        var seen = Of("ready").Asleep(Long);
        var started = seen.Now.AddSeconds(-seconds);
        seen.Pod(Primary).Status.ContainerStatuses =
            [new() { Name = Names.Compute, State = new() { Running = new() { StartedAt = started } } }];
        Assert.Equal(isReplaced, seen.Reporting(_ => new PodReport(null, null, started)).Reconcile().Created().Count > 0);
    }

    private static ClusterSnapshot Released()
    {
        var seen = Of("ready").Asleep(Long);
        seen.Reconcile();
        seen = seen.Without(Primary);
        foreach (var plan in (ClusterPlan[])[seen.Reconcile(), seen.Reconcile()])
        {
            AssertHealthy(plan, ClusterPhases.Sleeping);
            Assert.Empty(plan.Acts());
            Assert.True(plan.WatchesGateways);
        }

        return seen;
    }

    private static ClusterSnapshot Answering(ClusterSnapshot seen, GatewayAnswer answer) =>
        seen with { Gateways = new Dictionary<string, GatewayAnswer>(seen.Gateways) { ["demo-gateway-0"] = answer } };

    private static void AssertHealthy(ClusterPlan plan, string phase)
    {
        Assert.Equal(
            (phase, "True", "False"),
            (plan.Status!.Phase, plan.Condition(ConditionTypes.Ready).Status, plan.Condition(ConditionTypes.Degraded).Status));
        Assert.DoesNotContain(plan.Events.Concat(plan.Steps.SelectMany(s => s.Told)), e => e.Warning);
    }
}
