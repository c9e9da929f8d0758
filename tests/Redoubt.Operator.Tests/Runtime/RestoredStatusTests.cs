using System.Text.Json.Nodes;

namespace Redoubt.Operator.Tests.Runtime;

/// <summary>A tool has restored a status, and owns its fields.</summary>
[Full]
public sealed class RestoredStatusTests
{
    [Fact]
    public async Task The_operator_removes_the_fields_that_no_longer_hold()
    {
        await using var harness = await OperatorHarness.StartAsync();
        harness.Apply("{storage: {copies: 1}}");
        await harness.ReadyAsync();
        await harness.StopOperatorAsync();
        var stale = new JsonObject { ["releasedPod"] = "demo-compute-0" };
        harness.Registry.Change(harness.ClusterType, "default", "demo", each => each["status"]!["sleep"] = stale.DeepClone(), "status");
        Assert.NotNull(harness.Cluster()!.Status!.Sleep);

        harness.StartOperator();

        await harness.UntilAsync(() => harness.Cluster()!.Status!.Sleep is null, () => "the restored sleep is gone");
    }
}
