using System.Net;
using k8s.Models;
using Redoubt.Control.Resources;
using Redoubt.Operator.Planning;
using Redoubt.Operator.Runtime;

namespace Redoubt.Operator.Tests.Plans;

/// <summary>What new pods get beside their hashed spec, without any running pod being replaced for it.</summary>
public sealed class NewPodTests
{
    private const string Disk = "ephemeral-storage";

    [Theory]
    [InlineData("10Gi", null, null, "512Mi")]
    [InlineData("200Mi", null, null, "200Mi")]
    [InlineData("10Gi", "12Gi", null, "12Gi")]
    [InlineData("10Gi", null, "11Gi", null)]
    public void A_compute_requests_the_disk_that_it_does_not_give_up(string cache, string? request, string? limit, string? requested)
    {
        var seen = Observations.Of("compute-killed");
        seen.Cluster.Spec.Compute.CacheSize = cache;
        seen.Cluster.Spec.Compute.Resources = new ContainerResources { Requests = Of(request), Limits = Of(limit) };
        var container = Created(seen);
        Assert.Equal(requested, container.Resources.Requests?[Disk].ToString());
        Assert.Equal("20", Variable(container, "REDOUBT_DISK_KEEP_FREE_PERCENT"));

        static Dictionary<string, ResourceQuantity>? Of(string? size) => size is null ? null : new() { [Disk] = new(size) };
    }

    [Fact]
    public void A_namespace_that_refuses_the_request_gets_a_pod_without_it()
    {
        var error = new KubeApiException(HttpStatusCode.Forbidden, "Forbidden", "minimum ephemeral-storage usage per Container is 1Gi");
        var refusal = new Refusal(StepSubject.PodsOf(Names.Compute), 1, error);
        var container = Created(Observations.Of("compute-killed") with { Refusals = [refusal] });
        Assert.NotEqual(true, container.Resources?.Requests?.ContainsKey(Disk));
    }

    [Theory]
    [InlineData("compute-killed")]
    [InlineData("storage-pod-deleted")]
    public void The_operators_collector_reaches_new_pods_and_replaces_none(string name)
    {
        static ClusterSnapshot Traced(ClusterSnapshot seen) =>
            seen with { Options = seen.Options with { OtlpEndpoint = "http://collector:4318", OtlpProtocol = "http/protobuf" } };

        Assert.Null(Variable(Created(Observations.Of(name)), "OTEL_EXPORTER_OTLP_ENDPOINT"));
        var container = Created(Traced(Observations.Of(name)));
        Assert.Equal("http://collector:4318", Variable(container, "OTEL_EXPORTER_OTLP_ENDPOINT"));
        Assert.Equal("http/protobuf", Variable(container, "OTEL_EXPORTER_OTLP_PROTOCOL"));
        Assert.EndsWith("redoubt.cluster=demo", Variable(container, "OTEL_RESOURCE_ATTRIBUTES"), StringComparison.Ordinal);
        Assert.All(ClusterPlanner.Plan(Traced(Observations.Of("ready"))).Steps, step => Assert.IsType<PlanStep.Apply>(step));
    }

    private static string? Variable(V1Container container, string name) => container.Env.SingleOrDefault(e => e.Name == name)?.Value;

    private static V1Container Created(ClusterSnapshot seen) =>
        ClusterPlanner.Plan(seen).Steps.OfType<PlanStep.Create>().Select(s => s.Object).OfType<V1Pod>().First().Spec.Containers[0];
}
