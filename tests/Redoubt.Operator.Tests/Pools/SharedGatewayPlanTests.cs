using k8s.Models;
using Redoubt.Control.Gateway;
using Redoubt.Control.Resources;
using Redoubt.Operator.Planning;
using Redoubt.Operator.Planning.Pools;
using Redoubt.Operator.Planning.Sleep;
using Redoubt.Operator.Runtime;
using Redoubt.Operator.Tests.Gateways;

namespace Redoubt.Operator.Tests.Pools;

/// <summary>The gateways of a pool, from the side of the pool and of a cluster.</summary>
public sealed class SharedGatewayPlanTests
{
    [Fact]
    public void They_stay_for_a_new_image_go_one_at_a_time_on_request_and_end_with_their_last_cluster()
    {
        var view = Running();
        view.Pool.Spec = view.Pool.Spec with { Image = "redoubt:2" };
        Assert.Equal(2, PoolPlanner.Plan(view).Status!.OutdatedGateways);
        Assert.Empty(Deleted(view));
        view.Pool.SetAnnotation(GatewayStatus.RestartAnnotation, "1");
        Assert.Equal(["Pod"], Deleted(view));
        Assert.Equal(["PodDisruptionBudget", "NetworkPolicy", "Pod", "Service"], Deleted(view with { Sharers = [] }).Distinct());

        static List<string> Deleted(PoolView view) =>
        [
            .. PoolPlanner.Plan(view).Steps.OfType<PlanStep.Delete>()
                .Where(step => step.Key.Name.StartsWith("p-gateways", StringComparison.Ordinal)).Select(step => step.Type.Kind),
        ];
    }

    [Fact]
    public void The_operators_collector_reaches_new_gateways_and_nodes_and_replaces_none()
    {
        var view = Running();
        view = view with { Options = view.Options with { OtlpEndpoint = "http://collector:4317" } };
        Assert.Empty(PoolPlanner.Plan(view).Steps.OfType<PlanStep.Delete>());
        var services = PoolPlanner.Plan(view).Steps.OfType<PlanStep.Apply>().Select(step => step.Object).OfType<V1Service>();
        var ofNodes = services.Where(service => view.Pods.Any(pod => pod.Name() == service.Name()));
        var steps = PoolPlanner.Plan(view with { Pods = [], Gateways = [], Services = [.. ofNodes] }).Steps;
        var pods = steps.OfType<PlanStep.Create>().Select(step => step.Object).OfType<V1Pod>().ToList();
        Assert.Equal(2, pods.DistinctBy(pod => pod.Role()).Count());
        Assert.All(
            pods.Select(pod => pod.Spec.Containers[0].Env.Single(e => e.Name == "OTEL_RESOURCE_ATTRIBUTES").Value),
            attributes => Assert.EndsWith("redoubt.pool=p", attributes, StringComparison.Ordinal));
    }

    [Theory]
    [InlineData(1, 0, null)]
    [InlineData(2, 0, "p-gateways-0")]
    [InlineData(2, 2, null)]
    public void A_silent_one_leaves_the_Services_while_another_answers(int first, int second, string? withdrawn)
    {
        var view = Running() with { Misses = new Dictionary<string, int> { ["p-gateways-0"] = first, ["p-gateways-1"] = second } };
        Assert.Equal(withdrawn, PoolPlanner.Plan(view).Steps.OfType<PlanStep.MarkPod>().SingleOrDefault()?.Key.Name);
    }

    [Fact]
    public void A_cluster_keeps_the_gateways_that_it_has_until_the_wanted_ones_serve_it()
    {
        var seen = Sharing(GatewayCases.Of("ready"), served => served with { Volume = null, Problem = "a key is missing" });
        var plan = seen.Reconcile();
        Assert.Empty(plan.Acts());
        Assert.Equal((null, 2), (plan.Status!.Gateway!.StoragePool, plan.Status.Gateway.ReadyInstances));

        plan = Sharing(seen, served => served).Reconcile();
        Assert.Equal(["delete demo-gateway-0", "delete demo-gateway-1"], plan.Acts());
        Assert.Contains(
            plan.Steps, step => step is PlanStep.Apply { Object: V1Service { Spec.ExternalName: "p-gateways.storage.svc.cluster.local" } });

        seen.Cluster.Spec.Gateway!.Shared = null;
        plan = seen.Without("demo-gateway-0").Without("demo-gateway-1").Reconcile();
        Assert.Equal(("storage/p", 2), (plan.Status!.Gateway!.StoragePool, plan.Created().Count));
        Assert.Null(seen.Reconcile().Status!.Gateway!.StoragePool);
    }

    [Fact]
    public void A_sleeper_keeps_the_logins_of_this_sleep_and_no_silent_gateway_wakes_it()
    {
        var seen = GatewayCases.Of("ready").Without("demo-gateway-0").Without("demo-gateway-1").Asleep(TimeSpan.FromHours(2));
        Sharing(seen, served => served).Reconcile();
        string sleep = SharedGatewayPod.SleepOf(seen.Cluster)!;
        seen = Sharing(seen.Without(GatewayCases.Primary), served => served with { Sleep = sleep, Logins = [1] }, GatewayAnswer.Silent);
        var plan = seen.Reconcile();
        Assert.Empty(plan.Acts());
        var logins = plan.Steps.OfType<PlanStep.Create>().Select(step => step.Object).OfType<V1Secret>().Single();

        seen = Sharing(seen with { Secrets = [.. seen.Secrets, logins] }, served => served, GatewayAnswer.Wanted);
        Assert.Equal(["create demo-compute-2"], seen.Reconcile().Acts());
        Assert.Contains(seen.Reconcile().Steps, step => step is PlanStep.Delete { Key.Name: "demo-gateway-logins" });
    }

    [Theory]
    [InlineData("nameserver 10.96.0.10\nsearch redoubt-system.svc.k8s.example svc.k8s.example k8s.example\n", "k8s.example")]
    [InlineData("search example.com\n", "cluster.local")]
    public void Their_host_is_in_the_domain_of_Kubernetes(string resolver, string domain) =>
        Assert.Equal(domain, OperatorOptions.DomainIn(resolver));

    private static ClusterSnapshot Sharing(
        ClusterSnapshot seen, Func<ServedTenant, ServedTenant> change, GatewayAnswer answer = GatewayAnswer.Idle)
    {
        (seen.Cluster.Spec.Storage.Pool, seen.Cluster.Spec.Gateway!.Shared) = ("storage/p", true);
        var served = change(new ServedTenant(seen.Cluster.Status!.VolumeId, "1", null));
        var pods = Running().Gateways.Select(pod => new SharedGatewayPod(pod, new("storage", "p"), ObjectKey.Of(seen.Cluster), served));
        return seen with { SharedGateways = [.. pods], Gateways = pods.ToDictionary(pod => pod.Name(), _ => answer) };
    }

    private static PoolView Running()
    {
        var view = new PoolWorld(3).View() with { Sharers = [new DatabaseCluster { Metadata = new() { NamespaceProperty = "team" } }] };
        var services = PoolPlanner.Plan(view).Steps.OfType<PlanStep.Apply>().Select(step => step.Object).OfType<V1Service>();
        view = view with { GatewayServices = [.. services] };
        var pods = PoolPlanner.Plan(view).Steps.OfType<PlanStep.Create>().Select(step => step.Object).OfType<V1Pod>();
        var ready = new V1PodStatus { Phase = "Running", Conditions = [new() { Type = "Ready", Status = "True" }] };
        return view with { Gateways = [.. pods.Select(pod => pod with { Status = ready })] };
    }
}
