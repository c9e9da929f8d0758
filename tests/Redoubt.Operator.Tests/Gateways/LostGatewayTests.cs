using k8s.Models;
using Redoubt.Operator.Planning;
using Redoubt.Operator.Tests.Plans;
using static Redoubt.Operator.Tests.Gateways.GatewayCases;

namespace Redoubt.Operator.Tests.Gateways;

/// <summary>Where the Services lead while a node is lost that Kubernetes still takes for ready.</summary>
public sealed class LostGatewayTests
{
    private const string OnW2 = "demo-gateway-0", OnW3 = "demo-gateway-1";

    [Fact]
    public void A_gateway_leaves_the_Service_with_its_node_and_returns_when_it_has_settled()
    {
        var well = Answering();
        var seen = Losing(well, "w3");
        Assert.Equal([OnW2], Endpoints(seen));
        Assert.Equal([OnW2, OnW3], Endpoints(seen, "demo-gateway-links"));
        var plan = seen.Reconcile();
        Assert.Empty(plan.Acts());
        Assert.Equal(("Degraded: gateway", 1), (plan.Status!.Phase, plan.Status.Gateway!.ReadyInstances));

        // The next leader has not asked anybody yet.
        Assert.Equal([OnW2], Endpoints(seen with { Reports = new Dictionary<string, PodReport>() }));

        seen = With(well, OnW3, new PodReport(null, null, null) { BackSince = well.Now });
        Assert.Equal([OnW2], Endpoints(seen with { Now = seen.Now.AddSeconds(4) }));
        Assert.Equal([OnW2, OnW3], Endpoints(seen with { Now = seen.Now.AddSeconds(5) }));
    }

    [Theory]
    [InlineData("w1", "w2", "w3")]
    [InlineData("w1", "w3")]
    public void An_operator_that_is_cut_off_itself_changes_nothing(params string[] unreachable)
    {
        var seen = Losing(Answering(), unreachable);
        Assert.Equal([OnW2, OnW3], Endpoints(seen));
        Assert.Empty(seen.Reconcile().Acts());
    }

    [Fact]
    public void Gateways_whose_status_port_is_blocked_all_stay()
    {
        var seen = Answering();
        seen = With(With(seen, OnW2, new PodReport(null, null, seen.Now)), OnW3, new PodReport(null, null, seen.Now));
        Assert.Equal([OnW2, OnW3], Endpoints(seen));
        Assert.Empty(seen.Reconcile().Acts());
    }

    [Fact]
    public void A_withdrawn_gateway_returns_when_the_Service_has_no_other()
    {
        var seen = Losing(Answering(), "w3");
        Assert.Equal([OnW2], Endpoints(seen));
        seen.Pod(OnW2).Status.Conditions[0].Status = "False";
        Assert.Equal([OnW3], Endpoints(seen));
    }

    [Fact]
    public void A_pause_withdraws_no_gateway_and_lets_one_return()
    {
        var well = Answering();
        var seen = Losing(well, "w3");
        well.Cluster.Spec.Paused = true;
        Assert.Empty(ClusterPlanner.Plan(seen).Steps.OfType<PlanStep.MarkPod>());
        well.Pod(OnW3).Metadata.Labels[Names.ReachableLabel] = "no";
        var mark = Assert.Single(ClusterPlanner.Plan(well).Steps.OfType<PlanStep.MarkPod>());
        Assert.Equal((OnW3, "yes"), (mark.Key.Name, mark.Labels[Names.ReachableLabel]));
    }

    [Fact]
    public void The_only_gateway_gets_a_stand_in_on_another_node_and_leaves_when_that_answers()
    {
        var seen = Losing(Answering(), "w3").Without(OnW2);
        seen.Cluster.Spec.Gateway!.Instances = 1;
        Assert.Equal([OnW3], Endpoints(seen));
        var standIn = Assert.Single(seen.Reconcile().Created());
        Assert.Equal(["w3"], standIn.AvoidedNodes());

        seen = seen with { Pods = [.. seen.Pods, standIn] };
        Assert.Empty(seen.Reconcile().Acts());
        (standIn.Spec.NodeName, standIn.Status) = ("w2", seen.Pod(OnW3).Status);
        seen = With(seen, standIn.Name(), new PodReport(null, null, null));
        Assert.Equal([standIn.Name()], Endpoints(seen));
        Assert.Empty(seen.Reconcile().Acts());
    }

    [Theory]
    [InlineData("demo-gateway", 2)]
    [InlineData("demo-r", 1)]
    public void Pods_of_an_earlier_release_are_labelled_before_their_Service_asks_for_it(string service, int endpoints)
    {
        var seen = Answering();
        seen.Pods.ToList().ForEach(p => p.Metadata.Labels.Remove(Names.ReachableLabel));
        Assert.Empty(seen.Reconcile().Acts());
        Assert.DoesNotContain(Names.ReachableLabel, Selector(seen.Reconcile(), service).Keys);
        Assert.Equal(endpoints, Endpoints(seen, service).Length);
        Assert.Contains(Names.ReachableLabel, Selector(seen.Reconcile(), service).Keys);
        Assert.Equal(endpoints, Endpoints(seen, service).Length);
    }

    [Theory]
    [InlineData("replica-silent", "demo-ro")]
    [InlineData("replica-silent", "demo-r", Primary)]
    [InlineData("failover-new-leader", "demo-r", "demo-compute-2")]
    [InlineData("failover-storage-hears", "demo-ro", "demo-compute-2")]
    [InlineData("failover-one-link-broken", "demo-r", Primary, "demo-compute-2")]
    public void Readers_are_led_past_a_lost_compute(string name, string service, params string[] endpoints) =>
        Assert.Equal(endpoints, Endpoints(Observations.Of(name), service));

    [Fact]
    public void The_last_replica_is_replaced_when_its_node_has_been_silent_for_a_lease()
    {
        var seen = Losing(Observations.Of("replica-silent"), "w2");
        Assert.Empty((seen with { Now = seen.Now.AddSeconds(9) }).Reconcile().Acts());
        var plan = (seen with { Now = seen.Now.AddSeconds(10) }).Reconcile();
        Assert.Equal(["delete demo-compute-2", "create demo-compute-3"], plan.Acts());
        Assert.Equal(["w2"], plan.Created()[0].AvoidedNodes());
    }

    [Fact]
    public void The_last_replica_stays_while_the_operator_reaches_no_compute()
    {
        var seen = Losing(Observations.Of("replica-silent"), "w2");
        seen = With(seen, Primary, seen.Reports[Primary] with { UnreachableSince = seen.Now });
        var plan = (seen with { Now = seen.Now.AddSeconds(10) }).Reconcile();
        Assert.Equal("True", plan.Status!.Conditions!.Single(c => c.Type == "Ready").Status);
        Assert.Empty(plan.Acts());
    }

    private static ClusterSnapshot Answering() =>
        With(With(Of("ready"), OnW2, new PodReport(null, null, null)), OnW3, new PodReport(null, null, null));

    private static ClusterSnapshot With(ClusterSnapshot seen, string pod, PodReport report) =>
        seen with { Reports = new Dictionary<string, PodReport>(seen.Reports) { [pod] = report } };

    private static ClusterSnapshot Losing(ClusterSnapshot seen, params string[] nodes) => seen with
    {
        Reports = seen.Reports.ToDictionary(
            r => r.Key, r => nodes.Contains(seen.Pod(r.Key).Spec.NodeName) ? r.Value with { UnreachableSince = seen.Now } : r.Value),
    };

    private static IDictionary<string, string> Selector(ClusterPlan plan, string service) =>
        plan.Steps.OfType<PlanStep.Apply>().Select(s => s.Object).OfType<V1Service>().Single(s => s.Name() == service).Spec.Selector;

    /// <summary>Plans, sets the labels that the plan asks for, and lists the ready pods that the Service selects.</summary>
    private static string[] Endpoints(ClusterSnapshot seen, string service = "demo-gateway")
    {
        var plan = ClusterPlanner.Plan(seen);
        foreach (var mark in plan.Steps.OfType<PlanStep.MarkPod>())
        {
            mark.Labels.ToList().ForEach(label => seen.Pod(mark.Key.Name).Metadata.Labels[label.Key] = label.Value);
        }

        var selector = Selector(plan, service);
        return [.. seen.Pods.Where(p => p.IsReady() && selector.All(l => p.Metadata.Label(l.Key) == l.Value)).Select(p => p.Name())];
    }
}
