using Redoubt.Operator.Planning;
using Redoubt.Protocol;

namespace Redoubt.Operator.Tests.Runtime;

/// <summary>What <c>kubectl drain</c> meets: budgets that the disruption controller of Kubernetes counts.</summary>
[Full]
public sealed class DrainTests
{
    [Theory]
    [InlineData(1, false)]
    [InlineData(3, false)]
    [InlineData(6, false)]
    [InlineData(6, true)]
    public async Task A_node_is_drained_one_copy_at_a_time_and_the_drain_ends(int copies, bool localVolumes)
    {
        await using var harness = await OperatorHarness.StartAsync(nodes: 4);
        harness.Node.LocalVolumes = localVolumes;
        harness.Apply($"{{storage: {{copies: {copies}}}}}");
        await harness.ReadyAsync();
        var node = harness.Pods(Names.Storage).GroupBy(p => p.Text("spec", "nodeName")!).OrderByDescending(g => g.Count()).First().Key;
        harness.Node.Cordon(node);
        var drain = new Drain(harness, node);
        await harness.UntilAsync(drain.GoesOn, () => $"{node} is drained; {drain.Budgets}");

        Assert.True(drain.LeastReady >= VolumeShape.ForCopies(copies).WriteQuorum || copies == 1, $"{drain.LeastReady} of {copies} were ready at the least");
        Assert.DoesNotContain(harness.Registry.List(BuiltInTypes.Events, "default"), e => e.Text("reason") == "CalculateExpectedPodCountFailed");
        harness.Node.Cordon(node, false);
        await harness.ReadyAsync();

        // The status may still be the one from before the drain.
        await harness.UntilAsync(
            () => harness.Registry.Get(BuiltInTypes.DisruptionBudgets, "default", "demo-storage").Integer("spec", "minAvailable") == Math.Max(0, copies - 1),
            () => $"the budget is as before; {drain.Budgets}");
    }

    [Fact]
    public async Task Two_zones_drained_at_once_leave_a_write_quorum_and_end_when_one_is_back()
    {
        await using var harness = await OperatorHarness.StartAsync(nodes: 3);
        harness.Apply("{storage: {copies: 6}}");
        await harness.ReadyAsync();
        harness.Node.Cordon("w2");
        harness.Node.Cordon("w3");
        var drain = new Drain(harness, "w2", "w3");
        await harness.UntilAsync(() => drain.GoesOn() || drain.LeastReady == 4, () => $"two copies are gone; {drain.Budgets}");
        for (var i = 0; i < 8; i++)
        {
            Assert.False(drain.GoesOn());
            await harness.ObserveAsync(TimeSpan.FromMilliseconds(250));
        }

        Assert.False(drain.GoesOn());
        Assert.Equal(4, drain.LeastReady);
        Assert.True(OperatorHarness.Is(harness.Cluster(), "Ready"));
        harness.Node.Cordon("w2", false);
        var second = new Drain(harness, "w3");
        await harness.UntilAsync(second.GoesOn, () => $"w3 is drained; {second.Budgets}");
        Assert.InRange(second.LeastReady, 4, 6);
        harness.Node.Cordon("w3", false);
        await harness.ReadyAsync();
    }

    [Fact]
    public async Task A_drain_of_the_only_node_ends()
    {
        await using var harness = await OperatorHarness.StartAsync(nodes: 1);
        harness.Apply("{storage: {copies: 3}}");
        await harness.UntilAsync(() => OperatorHarness.Is(harness.Cluster(), "Ready"), () => "the cluster is ready");

        // The operator is on that node too, and may be the first to go.
        await harness.StopOperatorAsync();
        harness.Node.Cordon("w1");
        await harness.UntilAsync(new Drain(harness, "w1").GoesOn, () => "the node is drained");
        harness.Node.Cordon("w1", false);
        harness.StartOperator();
        await harness.UntilAsync(() => OperatorHarness.Is(harness.Cluster(), "Ready"), () => "the cluster is ready again");
    }

    /// <summary>What <c>kubectl drain</c> does to the storage pods of cordoned nodes, one round at a time.</summary>
    private sealed class Drain(OperatorHarness harness, params string[] nodes)
    {
        public int LeastReady { get; private set; } = int.MaxValue;

        public string Budgets => string.Join("; ", harness.Registry.List(BuiltInTypes.DisruptionBudgets, "default").Select(b => b.ToJsonString()));

        /// <returns>Whether nothing is left on the nodes.</returns>
        public bool GoesOn()
        {
            LeastReady = Math.Min(LeastReady, harness.Pods(Names.Storage).Count(IsReady));
            foreach (var pod in Here().Where(p => p.At("metadata", "deletionTimestamp") is null))
            {
                try
                {
                    harness.Registry.Evict("default", pod.Name(), new DeleteOptions());
                }
                catch (ApiException e) when (e.Code is 429 or 404)
                {
                    // kubectl drain tries again, unless the pod is gone
                }
            }

            return !Here().Any();
        }

        private IEnumerable<System.Text.Json.Nodes.JsonObject> Here() => harness.Pods(Names.Storage).Where(p => nodes.Contains(p.Text("spec", "nodeName")));
    }

    private static bool IsReady(System.Text.Json.Nodes.JsonObject pod) => pod.Objects("status", "conditions").Any(c => c.Text("type") == "Ready" && c.Text("status") == "True");
}
