using k8s;
using k8s.Models;
using Redoubt.Control.Gateway;
using Redoubt.Control.Resources;
using Redoubt.Control.Status;
using Redoubt.Operator.Planning;
using Redoubt.Operator.Planning.Builders;
using Redoubt.Operator.Planning.Gateways;
using static Redoubt.Operator.Tests.Gateways.GatewayCases;

namespace Redoubt.Operator.Tests.Gateways;

/// <summary>How pooling and reads on replicas reach the computes, and what the status says of them.</summary>
public sealed class GatewayUsePlanTests
{
    [Fact]
    public void While_both_are_off_the_file_and_the_status_have_no_word_of_them()
    {
        var plan = Of("ready").Reconcile();
        Assert.DoesNotMatch("(?i)pool|reads", GatewayFile(plan) + KubernetesJson.Serialize(plan.Status!.Gateway!));
    }

    [Fact]
    public void Both_reach_the_computes_and_replace_no_pod()
    {
        var seen = Of("ready");
        seen.Cluster.Spec.Gateway = new() { Pool = new() { Size = 5, QueueLength = 7, QueueTimeout = "30s" }, Reads = "Auto" };
        var plan = seen.Reconcile();
        Assert.Empty(plan.Acts());
        Assert.Equal(0, plan.Status!.Gateway!.OutdatedInstances);
        var settings = GatewaySettings.Parse(GatewayFile(plan));
        Assert.Equal((new PoolPolicy(5, 7, 30_000), GatewayReads.Auto), (PoolPolicy.Of(settings), settings.Reads));
    }

    [Fact]
    public void The_network_policies_let_a_replica_link_to_the_gateways_and_take_their_connections()
    {
        var seen = Of("switchover-2-promote");
        var replica = seen.Pods.First(pod => pod.Role() == Names.Replica);
        var links = GatewayBuilder.Network(seen.Cluster, "operator").Spec.Ingress[^1];
        Assert.Equal($"{Ports.GatewayLink}", links.Ports.Single().Port.Value);
        Assert.All(links.FromProperty.Single().PodSelector.MatchLabels, label => Assert.Equal(label.Value, replica.GetLabel(label.Key)));
        Assert.Contains(
            PolicyBuilder.ComputeNetwork(seen.Cluster, "operator").Spec.Ingress,
            rule => rule.FromProperty is null && rule.Ports.Any(port => port.Port.Value == $"{Ports.Postgres}"));
    }

    [Fact]
    public void Reads_without_a_replica_are_a_notice_and_no_problem()
    {
        var seen = Of("ready");
        seen.Cluster.Spec.Gateway!.Reads = "ReadOnly";
        var plan = seen.Reconcile();
        var notice = Assert.Single(plan.Events, e => e.Reason == "ReadsWithoutReplica");
        Assert.Equal("All reads go to the primary, because the cluster has no replica; set spec.replicas to 1 or more", notice.Message);
        Assert.Contains("no effect without spec.replicas", plan.Condition(ConditionTypes.GatewayReady).Message, StringComparison.Ordinal);
        Assert.Equal(ClusterPhases.Ready, plan.Status!.Phase);
        Assert.DoesNotContain(seen.Reconcile().Events, e => e.Reason == notice.Reason);
    }

    [Fact]
    public void The_status_sums_the_gateways_and_tells_of_one_that_does_not_pool()
    {
        var seen = Of("ready");
        (seen.Cluster.Spec.Gateway, seen.Cluster.Spec.Replicas) = (new() { Pool = new(), Reads = "Auto" }, 1);
        var report = new GatewayReport
        {
            Primary = Primary,
            Pools = [new() { Database = "app", Role = "app", Sessions = 9, Backends = 2, Waiting = 3, LongestWaitMs = 40, Pinned = 1 }],
            Pinned = [new() { ProcessId = 10_000_001, Application = "a\e[2J", Reason = "it listens", Since = seen.Now }],
            Reads = new() { Mode = "Auto", Replicas = ["demo-compute-2"], OnReplicas = 9, OnPrimary = 1 },
        };

        var status = Reporting(report, report);
        Assert.Equal("Pooling: size 20 for each database and role; 6 waiting, 2 pinned", status.Pooling!.Summary());
        Assert.Equal(["app", "app", "18", "4", "0", "6", "40", "2"], status.Pooling.Tables().First()[1]);
        Assert.Equal("a\\x1b[2J", status.Pooling.Tables().Last()[1][3]);
        Assert.EndsWith("go to demo-compute-2; replicas have answered 18 of 20 reads", status.Reads!.Summary(), StringComparison.Ordinal);

        GatewayStatus Reporting(params GatewayReport[] gateways)
        {
            var reports = seen.Reports.ToDictionary();
            foreach (var (index, gateway) in gateways.Index())
            {
                reports[$"demo-gateway-{index}"] = new PodReport(null, null, null) { Gateway = gateway };
            }

            return (seen with { Reports = reports }).Reconcile().Status!.Gateway!;
        }
    }

    private static string GatewayFile(ClusterPlan plan) => plan.Steps.OfType<PlanStep.Apply>().Select(step => step.Object)
        .OfType<V1ConfigMap>().Single(map => map.Name() == Names.PostgresConfig("demo")).Data[PostgresConfigBuilder.GatewayKey];
}
