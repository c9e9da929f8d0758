using System.Diagnostics;

namespace Redoubt.Operator.Tests.Runtime;

/// <summary>How much one operator looks after: a dozen clusters, with <c>--soak</c> a thousand.</summary>
[Full]
public sealed class FleetTests
{
    [Fact]
    public async Task One_operator_looks_after_many_clusters_and_asks_the_server_less_than_once_a_minute_for_each()
    {
        var isSoak = Environment.GetEnvironmentVariable("REDOUBT_SOAK") is { Length: > 0 };
        var count = isSoak ? 1000 : 12;
        await using var harness = await OperatorHarness.StartAsync(withOperator: false);
        for (var i = 0; i < count; i++)
        {
            harness.Apply("{storage: {copies: 1}}", $"fleet-{i}");
        }

        harness.StartOperator();
        var clock = Stopwatch.StartNew();
        await AreAsync(() => harness.Metrics.ClusterReady.GetAllLabelValues().Count(l => harness.Metrics.ClusterReady.WithLabels(l).Value == 1) == count, "all clusters are ready");
        var ready = clock.Elapsed;
        double Requests() => harness.Metrics.ApiRequests.GetAllLabelValues().Where(l => l[0] != "watch").Sum(l => harness.Metrics.ApiRequests.WithLabels(l).Value);
        var (before, span) = (0.0, Stopwatch.StartNew());
        await AreAsync(
            () =>
            {
                if (Requests() is var now && now - before > count / 12.0)
                {
                    (before, span) = (now, Stopwatch.StartNew());
                }

                return span.Elapsed > TimeSpan.FromSeconds(5) && harness.IsIdle;
            },
            "five seconds with less than a request for every twelfth cluster");
        var reconciles = harness.Metrics.ReconcileSeconds;
        var (soFar, atWork) = (Requests(), (reconciles.Count, reconciles.Sum));
        await Task.Delay(TimeSpan.FromSeconds(isSoak ? 30 : 5)); // a span that is observed
        var idle = (Requests() - soFar) * (isSoak ? 2 : 12) / count;
        TestContext.Current.TestOutputHelper?.WriteLine(
            $"{count} clusters: ready after {ready.TotalSeconds:0.0} s, {soFar:0} requests and {atWork.Count} plans of {atWork.Sum * 1000 / atWork.Count:0.0} ms; "
            + $"idle {idle:0.00} requests a minute each; {GC.GetTotalMemory(true) >> 20} MiB with the fake nodes");
        Assert.InRange(idle, 0, 1);

        async Task AreAsync(Func<bool> condition, string what)
        {
            while (!condition())
            {
                Assert.True(clock.Elapsed < TimeSpan.FromSeconds(180 + (count / 2)), $"not in time: {what}");
                await Task.Delay(100);
            }
        }
    }
}
