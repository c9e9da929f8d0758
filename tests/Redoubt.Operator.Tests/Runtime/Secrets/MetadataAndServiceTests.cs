using System.Text.Json.Nodes;
using Redoubt.Control.Resources;
using Redoubt.Operator.Planning;
using Redoubt.Operator.Runtime;

namespace Redoubt.Operator.Tests.Runtime.Secrets;

/// <summary>The user's labels, annotations and Services come and go with the spec.</summary>
[Full]
public sealed class MetadataAndServiceTests
{
    [Fact]
    public async Task Inherited_entries_are_there_from_the_start_and_go_when_they_are_removed()
    {
        await using var harness = await OperatorHarness.StartAsync();
        harness.Apply("{storage: {copies: 1}, inheritedMetadata: {labels: {team: shop}, annotations: {example.com/copy: all}}}");
        await harness.ReadyAsync();
        (ResourceType Type, string Name)[] objects =
            [(ResourceType.Services, "demo-rw"), (ResourceType.Secrets, "demo-app"), (ResourceType.Claims, "demo-storage-0")];
        Assert.All(objects, each => Assert.Equal(("shop", "all"), Inherited(each)));
        Assert.Equal(("shop", null), Inherited((ResourceType.Secrets, "demo-ca")));
        Assert.Equal(("shop", null), Inherited((ResourceType.Secrets, "demo-tls")));

        harness.Apply("{storage: {copies: 1}, inheritedMetadata: {labels: {team: sales}}}");
        await harness.UntilAsync(() => objects.All(each => Inherited(each) == ("sales", null)), () => "the change is made");
        harness.Apply("{storage: {copies: 1}}");
        await harness.UntilAsync(() => objects.All(each => Inherited(each) == (null, null)), () => "nothing is inherited");
        Assert.Equal("demo-compute-1", harness.Cluster()!.Status!.Primary);

        (string?, string?) Inherited((ResourceType Type, string Name) each)
        {
            var stored = harness.Registry.Get(each.Type, "default", each.Name);
            return (stored.Text("metadata", "labels", "team"), stored.Text("metadata", "annotations", "example.com/copy"));
        }
    }

    [Fact]
    public async Task An_additional_Service_follows_a_failover_and_goes_with_its_entry()
    {
        await using var harness = await OperatorHarness.StartAsync();
        harness.Apply("""
            {storage: {copies: 1}, services: [{name: outside, type: LoadBalancer, loadBalancerSourceRanges: [203.0.113.0/24],
              externalTrafficPolicy: Local, annotations: {example.com/internal: "true"}}]}
            """.ReplaceLineEndings(" "));
        await harness.ReadyAsync();
        Assert.Equal("LoadBalancer", Outside()!.Text("spec", "type"));
        Assert.Equal("true", Outside()!.Text("metadata", "annotations", "example.com/internal"));

        harness.Node.Kill("demo-compute-1", 137);
        await harness.UntilAsync(() => Outside()!.Text("spec", "selector", Names.PodLabel) == "demo-compute-2", () => "it follows");

        harness.Apply("{storage: {copies: 1}, services: [{name: outside}]}");
        await harness.UntilAsync(() => Outside()!.Text("spec", "type") == "ClusterIP", () => "its type changes");

        harness.Apply("{storage: {copies: 1}, services: [{name: demo-ro}, {name: pooled, selectorType: gateway}]}");
        await harness.UntilAsync(
            () => Outside() is null && harness.Condition(ConditionTypes.Degraded)?.Reason == "ServiceInvalid", () => "both are refused");
        Assert.Contains("Service pooled", harness.Condition(ConditionTypes.Degraded)!.Message, StringComparison.Ordinal);
        var readOnly = harness.Registry.Get(ResourceType.Services, "default", "demo-ro");
        Assert.Equal(Names.Replica, readOnly.Text("spec", "selector", Names.RoleLabel));

        JsonObject? Outside() => harness.Registry.TryGet(ResourceType.Services, "default", "outside");
    }
}
