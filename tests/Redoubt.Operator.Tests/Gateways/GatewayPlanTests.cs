using k8s.Models;
using Redoubt.Control.Resources;
using Redoubt.Control.Status;
using Redoubt.Operator.Planning;
using Redoubt.Operator.Planning.Builders;
using Redoubt.Operator.Tests.Plans;
using static Redoubt.Operator.Tests.Gateways.GatewayCases;

namespace Redoubt.Operator.Tests.Gateways;

/// <summary>When gateways are replaced, and how a primary behind them is.</summary>
public sealed class GatewayPlanTests
{
    [Fact]
    public void An_upgrade_leaves_the_gateways_running_until_their_restart_is_requested()
    {
        var seen = Of("ready");
        seen = seen with { Options = seen.Options with { StorageImage = "redoubt:2" } };
        var plan = seen.Reconcile();
        Assert.Equal(["delete demo-storage-0"], plan.Acts());
        Assert.Equal((2, "Outdated"), (plan.Status!.Gateway!.OutdatedInstances, plan.Condition(ConditionTypes.GatewayReady).Reason));

        seen.Cluster.Metadata.Annotations[GatewayStatus.RestartAnnotation] = "1";
        plan = seen.Reconcile();
        Assert.Equal(["delete demo-gateway-0", "create demo-gateway-2", "delete demo-storage-0"], plan.Acts());

        // The second one waits until the first one's successor is ready.
        seen = seen.Without("demo-gateway-0");
        Assert.Equal(["delete demo-storage-0"], (seen with { Pods = [.. seen.Pods, .. plan.Created()] }).Reconcile().Acts());
    }

    [Fact]
    public void The_operators_collector_reaches_a_new_gateway_and_replaces_none()
    {
        var seen = Of("ready");
        seen = seen with { Options = seen.Options with { OtlpEndpoint = "http://collector:4317" } };
        Assert.Empty(seen.Reconcile().Acts());
        var gateway = Assert.Single(seen.Without("demo-gateway-0").Reconcile().Created());
        Assert.Contains(gateway.Spec.Containers[0].Env, e => e is { Name: "OTEL_EXPORTER_OTLP_ENDPOINT", Value: "http://collector:4317" });
    }

    [Fact]
    public void Resources_that_no_gateway_could_start_with_replace_none()
    {
        var seen = Of("ready");
        seen.Cluster.Spec.Gateway!.Resources = new() { Limits = new Dictionary<string, ResourceQuantity> { ["memory"] = new("1Mi") } };
        var plan = seen.Reconcile();
        Assert.Empty(plan.Acts());
        Assert.Contains("spec.gateway.resources.limits.memory", plan.Status!.Message, StringComparison.Ordinal);

        seen.Cluster.Spec.Gateway.Resources.Limits!["memory"] = new("1Gi");
        Assert.Equal(["delete demo-gateway-0", "create demo-gateway-2"], seen.Reconcile().Acts());
    }

    [Fact]
    public void Gateways_of_an_earlier_volume_go_at_once()
    {
        var seen = Of("ready");
        seen.Pods.Where(p => p.Role() == Names.Gateway).ToList().ForEach(p => p.Metadata.Labels[Names.VolumeLabel] = "earlier");
        Assert.Equal(
            ["delete demo-gateway-0", "delete demo-gateway-1", "create demo-gateway-2", "create demo-gateway-3"], seen.Reconcile().Acts());
    }

    [Fact]
    public void A_gateway_on_a_lost_node_gets_a_stand_in_and_is_left_running()
    {
        var seen = Of("ready");
        seen.Nodes.Single(n => n.Name() == "w3").Status.Conditions[0].Status = "Unknown";
        Assert.Equal(["create demo-gateway-2"], seen.Reconcile().Acts());
    }

    [Fact]
    public void A_primary_that_knows_no_gateway_file_is_replaced_only_for_a_gateway()
    {
        var seen = Observations.Of("ready");
        Assert.Empty(seen.Reconcile().Acts());
        seen.Cluster.Spec.SleepAfter = "5m";
        Assert.Equal(["create demo-gateway-0", "create demo-gateway-1", $"delete {Primary}"], seen.Reconcile().Acts());
    }

    [Theory]
    [InlineData(true, 1)]
    [InlineData(false, 12)]
    public void A_switchover_promotes_when_the_old_primary_has_drained_or_has_had_its_time(bool drained, int seconds)
    {
        var seen = Of("switchover-2-promote");
        Assert.Equal([$"delete {Primary}"], seen.Reconcile().Acts());

        var old = seen.Pod(Primary).Metadata;
        (old.DeletionTimestamp, old.DeletionGracePeriodSeconds) = (seen.Now.AddSeconds(60), 60);
        var waiting = seen.Reconcile();
        Assert.Empty(waiting.Acts());
        Assert.Equal(Primary, waiting.Draining);

        var stopping = seen.Reporting(r => r with { Compute = r.Compute! with { State = ProcessStates.Stopping } });
        Assert.Empty((stopping with { Now = seen.Now.AddSeconds(59) }).Reconcile().Acts());

        seen = seen.Reporting(r => r with { Compute = r.Compute! with { Drained = drained } }) with { Now = seen.Now.AddSeconds(seconds) };
        Assert.Equal(["label demo-compute-2", "promote demo-compute-2"], seen.Reconcile().Acts());
    }

    [Fact]
    public void Without_a_gateway_a_new_pod_waits_until_the_old_one_has_saved_its_unlogged_tables()
    {
        var seen = Observations.Of("ready").Reporting(r => r with { Compute = r.Compute! with { UnsavedUnlogged = true } });
        seen.Cluster.Spec.Postgres.Image = "postgres:newer";
        Assert.Equal([$"delete {Primary}"], seen.Reconcile().Acts());

        var old = seen.Pod(Primary).Metadata;
        (old.DeletionTimestamp, old.DeletionGracePeriodSeconds) = (seen.Now.AddSeconds(60), 60);
        seen = seen.Reporting(r => r with { Compute = r.Compute! with { State = ProcessStates.Stopping } });
        var waiting = (seen with { Now = seen.Now.AddSeconds(59) }).Reconcile();
        Assert.Equal((0, Primary), (waiting.Acts().Length, waiting.Draining));
        Assert.Equal(["create demo-compute-2"], (seen with { Now = seen.Now.AddSeconds(60) }).Reconcile().Acts());

        var saved = seen.Reporting(r => r with { Compute = r.Compute! with { UnsavedUnlogged = null } });
        Assert.Equal(["create demo-compute-3"], saved.Reconcile().Acts());
    }

    [Fact]
    public void A_deleted_primary_that_has_exited_is_no_failure()
    {
        var seen = Of("compute-killed");
        seen.Pod(Primary).Metadata.DeletionTimestamp = seen.Now.AddSeconds(60);
        var plan = seen.Reconcile();
        Assert.Equal(["create demo-compute-2"], plan.Acts());
        Assert.DoesNotContain(plan.Steps.SelectMany(s => s.Told), e => e.Warning);
    }

    [Fact]
    public void A_failover_waits_for_no_drain() =>
        Assert.Equal(Observations.Of("failover-2-lease-over").Reconcile().Acts(), Of("failover-2-lease-over").Reconcile().Acts());

    [Fact]
    public void An_issuer_is_asked_for_the_gateways_names_and_they_show_its_certificate()
    {
        var seen = Observations.Of("create-minimal");
        (seen.Cluster.Spec.Gateway, seen.Cluster.Spec.Tls.IssuerRef) = (new GatewaySpec(), new IssuerReference { Name = "ca" });
        var plan = seen.Reconcile();
        var certificate = plan.Steps.OfType<PlanStep.Apply>().Select(s => s.Object).OfType<Api.Certificate>().Single();
        Assert.Contains("demo-gateway.default.svc", certificate.Spec.DnsNames!);
        Assert.Equal("demo-server", plan.Created()[0].Spec.Volumes.Single(v => v.Name == "server-tls").Secret.SecretName);
    }

    [Fact]
    public void A_test_restore_has_no_gateway_and_does_not_sleep()
    {
        var seen = Of("archive-window");
        seen.Cluster.Spec.SleepAfter = "5m";
        Assert.Null(ScratchClusterBuilder.Build(seen.Cluster, seen.Options, seen.Now).Spec.GatewayInForce());
    }
}
