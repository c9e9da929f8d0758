using System.Diagnostics;

namespace Redoubt.Operator.Tests.Runtime;

/// <summary>How much one operator looks after: a dozen clusters, with <c>--soak</c> a thousand.</summary>
[Full]
public sealed class FleetTests
{
    [Fact]
    public async Task One_operator_looks_after_many_clusters_and_asks_the_server_less_than_once_a_minute_for_each()
    {
        var count = Tier.IsSoak ? 1000 : 12;
        await using var harness = await OperatorHarness.StartAsync(withOperator: false);
        for (var i = 0; i < count; i++)
        {
            harness.Apply("{storage: {copies: 1}}", $"fleet-{i}");
        }

        harness.StartOperator();
        var clock = Stopwatch.StartNew();
        await Wait.UntilAsync("all clusters to be ready", () => Ready() == count, () => (Ready(), harness.Node.PodsStarted));
        var ready = clock.Elapsed;

        // The status of a new cluster gets its last LSNs up to ten seconds later.
        await harness.PassAsync(TimeSpan.FromSeconds(15));
        var reconciles = harness.Metrics.ReconcileSeconds;
        var (soFar, atWork, began) = (Requests(), (reconciles.Count, reconciles.Sum), harness.Clock.GetUtcNow());
        await harness.PassAsync(TimeSpan.FromMinutes(1));
        var idle = (Requests() - soFar) / (harness.Clock.GetUtcNow() - began).TotalMinutes / count;
        TestContext.Current.TestOutputHelper?.WriteLine(
            $"{count} clusters: ready after {ready.TotalSeconds:0.0} s, {soFar:0} requests and {atWork.Count} plans of {atWork.Sum * 1000 / atWork.Count:0.0} ms; "
            + $"idle {idle:0.00} requests a minute each; {GC.GetTotalMemory(true) >> 20} MiB with the fake nodes");
        Assert.InRange(idle, 0, 1);

        int Ready() => harness.Metrics.ClusterReady.GetAllLabelValues().Count(l => harness.Metrics.ClusterReady.WithLabels(l).Value == 1);

        double Requests() =>
            harness.Metrics.ApiRequests.GetAllLabelValues().Where(l => l[0] != "watch").Sum(l => harness.Metrics.ApiRequests.WithLabels(l).Value);
    }
}
