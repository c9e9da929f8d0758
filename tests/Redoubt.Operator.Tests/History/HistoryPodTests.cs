using k8s;
using k8s.Models;
using Redoubt.Control.Environments;
using Redoubt.Control.History;
using Redoubt.Control.Resources;
using Redoubt.Operator.Api;
using Redoubt.Operator.Planning;
using Redoubt.Operator.Tests.Gateways;
using Redoubt.Operator.Tests.Plans;

namespace Redoubt.Operator.Tests.History;

/// <summary>The pod that the operator publishes for history commands, and what it does about those that exist.</summary>
public sealed class HistoryPodTests
{
    [Fact]
    public void Only_the_way_into_storage_selects_the_pod()
    {
        var seen = GatewayCases.Of("ready");
        (seen.Cluster.Spec.Monitoring.PodMonitor, seen.Cluster.Spec.Replicas) = (true, 2);
        var objects = ClusterPlanner.Plan(seen).Steps.OfType<PlanStep.Apply>().Select(s => s.Object).ToList();
        var pod = Published(seen);
        Assert.All(objects.OfType<V1Service>(), o => Assert.False(Selects(o.Spec.Selector)));
        Assert.All(objects.OfType<V1PodDisruptionBudget>(), o => Assert.False(Selects(o.Spec.Selector.MatchLabels)));
        Assert.False(Selects(objects.OfType<PodMonitor>().Single().Spec.Selector.MatchLabels));
        var storage = objects.OfType<V1NetworkPolicy>().Single(p => p.Name() == "demo-storage").Spec.Ingress[0];
        Assert.Contains(storage.FromProperty, peer => peer.NamespaceSelector is null && Selects(peer.PodSelector.MatchLabels));
        Assert.Equal("demo-gateway.default.svc", pod.Spec.Containers[0].Env.Single(e => e.Name == Variables.HistoryLiveHost).Value);

        bool Selects(IDictionary<string, string> selector) => selector.All(label => pod.GetLabel(label.Key) == label.Value);
    }

    [Fact]
    public void It_has_the_image_that_serves_and_the_pod_template_without_sidecars_and_is_small()
    {
        var seen = Observations.Of("ready");
        (seen.Cluster.Status!.LastGoodComputeImage, seen.Cluster.Status.LastGoodAgentImage) = ("postgis:17", "agent:1");
        seen.Cluster.Spec.Compute.Resources = new ContainerResources
        {
            Limits = new Dictionary<string, ResourceQuantity> { ["cpu"] = new("16"), ["memory"] = new("64Gi") },
        };
        seen.Cluster.Spec.Compute.PodTemplate = new PodTemplateSpec
        {
            Env = [new V1EnvVar { Name = "LANG", Value = "de" }],
            Containers = [new V1Container { Name = "pooler" }],
            InitContainers = [new V1Container { Name = "extensions" }, new V1Container { Name = "proxy", RestartPolicy = "Always" }],
        };
        var spec = Published(seen).Spec;
        var container = Assert.Single(spec.Containers);
        Assert.Equal(("postgis:17", "agent:1"), (container.Image, spec.InitContainers[0].Image));
        Assert.Equal(["agent", "extensions"], spec.InitContainers.Select(c => c.Name));
        Assert.Contains(container.Env, e => e.Name == "LANG");
        Assert.All(
            [container, spec.InitContainers[0]],
            c => Assert.Equal(["2", "10Gi", "1Gi"], c.Resources.Limits.OrderBy(l => l.Key).Select(l => $"{l.Value}")));
    }

    [Theory]
    [InlineData("Running", null, 600, false)]
    [InlineData("Pending", null, 14, false)]
    [InlineData("Pending", null, 15, true)]
    [InlineData("Succeeded", 0, 0, true)]
    [InlineData("Running", 0, 0, true)]
    [InlineData("Failed", 137, 0, false)]
    [InlineData("Failed", 137, 1, true)]
    [InlineData("Failed", null, 1, true)]
    public void A_pod_goes_when_nobody_needs_it_and_the_status_does_not_show_that(string phase, int? exitCode, int minutes, bool goes)
    {
        var seen = Observations.Of("ready");
        var since = seen.Now.AddMinutes(-minutes);
        var pod = Existing(seen, phase, since);
        var ended = exitCode is { } code ? new V1ContainerStateTerminated { ExitCode = code, FinishedAt = since } : null;
        pod.Status.ContainerStatuses = [new V1ContainerStatus { Name = Names.Compute, State = new() { Terminated = ended } }];
        var plan = ClusterPlanner.Plan(seen with { HistoryPods = [pod] });
        Assert.Equal(goes, plan.Acts() is ["delete demo-history-1"]);
        Assert.True(goes || phase == "Running" || plan.CheckAgainAfter <= TimeSpan.FromMinutes(1));
        Assert.Equal(KubernetesJson.Serialize(ClusterPlanner.Plan(seen).Status), KubernetesJson.Serialize(plan.Status));
    }

    [Fact]
    public void A_command_ends_with_its_volume_and_with_its_cluster()
    {
        var seen = Observations.Of("ready");
        var (current, earlier) = (Existing(seen, "Running", seen.Now), Existing(seen, "Running", seen.Now));
        earlier.Metadata.Labels[Names.VolumeLabel] = "earlier";
        Assert.Contains("delete demo-history-1", ClusterPlanner.Plan(seen with { HistoryPods = [earlier] }).Acts());
        seen.Cluster.Metadata.DeletionTimestamp = seen.Now;
        Assert.Contains("delete demo-history-1", ClusterPlanner.Plan(seen with { HistoryPods = [current] }).Acts());
    }

    private static V1Pod Published(ClusterSnapshot seen) => KubernetesJson.Deserialize<V1Pod>(ClusterPlanner.Plan(seen).Steps
        .OfType<PlanStep.Apply>().Select(s => s.Object).OfType<V1ConfigMap>().Single().Data[HistoryPod.TemplateKey]);

    private static V1Pod Existing(ClusterSnapshot seen, string phase, DateTime since)
    {
        var pod = Published(seen);
        (pod.Metadata.Name, pod.Metadata.CreationTimestamp, pod.Status) = ("demo-history-1", since, new V1PodStatus { Phase = phase });
        return pod;
    }
}
