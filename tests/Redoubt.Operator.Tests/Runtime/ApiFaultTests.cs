using System.Collections.Concurrent;
using System.Diagnostics;
using Redoubt.Operator.Planning;

namespace Redoubt.Operator.Tests.Runtime;

/// <summary>An API server that answers, but not with what was asked for: every request fails, rights are taken away, or every watch is too old.</summary>
[Full]
public sealed class ApiFaultTests
{
    private static readonly TimeSpan Span = TimeSpan.FromSeconds(6);

    [Theory]
    [InlineData(429)]
    [InlineData(403)]
    [InlineData(503)]
    public async Task A_server_that_fails_every_request_is_asked_ever_less_often_and_followed_when_it_is_well_again(int code)
    {
        await using var harness = await OperatorHarness.StartAsync();
        harness.Apply("{storage: {copies: 3}}");
        await harness.ReadyAsync();
        var before = Requests();
        harness.Server.Faults.FailNext(int.MaxValue, code);
        harness.Server.Faults.DropWatches();
        harness.Node.Kill("demo-compute-1", 1);
        harness.Apply("{storage: {copies: 3}, postgres: {parameters: {work_mem: 9MB}}}");
        await Task.Delay(Span); // a span that is observed
        Assert.InRange(Requests() - before, 11, 150);
        harness.Server.Faults.FailNext(0, code);
        await FollowsAsync(harness);

        double Requests() => harness.Metrics.ApiRequests.GetAllLabelValues().Sum(l => harness.Metrics.ApiRequests.WithLabels(l).Value);
    }

    [Fact]
    public async Task Watches_that_are_all_too_old_are_not_listed_again_in_a_loop()
    {
        await using var harness = await OperatorHarness.StartAsync();
        harness.Apply("{storage: {copies: 3}}");
        await harness.ReadyAsync();
        var requests = new ConcurrentQueue<string>();
        harness.Server.Requested += (_, path) => requests.Enqueue(path);
        harness.Server.Faults.WatchesExpire = true;
        harness.Server.Faults.DropWatches();
        harness.Node.Kill("demo-compute-1", 1);
        harness.Apply("{storage: {copies: 3}, postgres: {parameters: {work_mem: 9MB}}}");
        await harness.UntilAsync(() => harness.Cluster()?.Status?.Primary == "demo-compute-2", () => "lists are enough to go on");
        await Task.Delay(Span); // a span that is observed
        var pods = requests.Count(p => p.EndsWith("/pods", StringComparison.Ordinal));
        Assert.InRange(pods, 1, 12);
        harness.Server.Faults.WatchesExpire = false;
        await FollowsAsync(harness);
    }

    private static async Task FollowsAsync(OperatorHarness harness)
    {
        var clock = Stopwatch.StartNew();
        await harness.UntilAsync(() => harness.Cluster()?.Status is { Primary: "demo-compute-2", ObservedGeneration: 2 }, () => "the status is right again");
        Assert.InRange(clock.Elapsed.TotalSeconds, 0, 10);
        await harness.ReadyAsync();
        Assert.Equal(3, harness.Pods(Names.Storage).Count);
    }
}
