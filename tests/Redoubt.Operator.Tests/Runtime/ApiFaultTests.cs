using System.Collections.Concurrent;
using System.Diagnostics;
using Redoubt.Operator.Planning;

namespace Redoubt.Operator.Tests.Runtime;

/// <summary>An API server that answers, but not with what was asked for: every request fails, rights are taken away, or every watch is too old.</summary>
[Full]
public sealed class ApiFaultTests
{
    /// <summary>Real time, as is the backoff of watches. The limits below grow with the time that has really passed.</summary>
    private static readonly TimeSpan Span = TimeSpan.FromSeconds(6);

    [Theory]
    [InlineData(429)]
    [InlineData(403)]
    public Task A_server_that_fails_every_request_is_asked_ever_less_often_and_followed_when_it_is_well_again(int code) => FailRequestsAsync(code);

    [Fact]
    public Task Watches_that_are_all_too_old_are_not_listed_again_in_a_loop() => ExpireWatchesAsync();

    [Fact]
    public async Task The_status_is_right_within_ten_seconds_of_a_servers_return() => Assert.InRange((await FailRequestsAsync(503)).TotalSeconds, 0, 10);

    [Theory, Soak]
    [InlineData(429)]
    [InlineData(403)]
    [InlineData(410)]
    public async Task The_status_is_right_within_ten_seconds_after_other_faults(int code) =>
        Assert.InRange((await (code == 410 ? ExpireWatchesAsync() : FailRequestsAsync(code))).TotalSeconds, 0, 10);

    private static async Task<TimeSpan> FailRequestsAsync(int code)
    {
        await using var harness = await OperatorHarness.StartAsync();
        harness.Apply("{storage: {copies: 3}}");
        await harness.ReadyAsync();
        var (before, failing) = (Requests(), Stopwatch.StartNew());
        harness.Server.Faults.FailNext(int.MaxValue, code);
        harness.Server.Faults.DropWatches();
        harness.Node.Kill("demo-compute-1", 1);
        harness.Apply("{storage: {copies: 3}, postgres: {parameters: {work_mem: 9MB}}}");
        await Task.Delay(Span); // a span that is observed
        await harness.UntilAsync(() => Requests() - before >= 11, () => "it goes on asking");

        // At the end of their backoff, the watches together ask less than eight times a second.
        Assert.InRange(Requests() - before, 11, 150 + (8 * (int)(failing.Elapsed - Span).TotalSeconds));
        harness.Server.Faults.FailNext(0, code);
        return await FollowsAsync(harness);

        double Requests() => harness.Metrics.ApiRequests.GetAllLabelValues().Sum(l => harness.Metrics.ApiRequests.WithLabels(l).Value);
    }

    private static async Task<TimeSpan> ExpireWatchesAsync()
    {
        await using var harness = await OperatorHarness.StartAsync();
        harness.Apply("{storage: {copies: 3}}");
        await harness.ReadyAsync();
        var requests = new ConcurrentQueue<string>();
        harness.Server.Requested += (_, path) => requests.Enqueue(path);
        var expiring = Stopwatch.StartNew();
        harness.Server.Faults.WatchesExpire = true;
        harness.Server.Faults.DropWatches();
        harness.Node.Kill("demo-compute-1", 1);
        harness.Apply("{storage: {copies: 3}, postgres: {parameters: {work_mem: 9MB}}}");
        await harness.UntilAsync(() => harness.Cluster()?.Status?.Primary == "demo-compute-2", () => "lists are enough to go on");
        await Task.Delay(Span); // a span that is observed
        var pods = requests.Count(p => p.EndsWith("/pods", StringComparison.Ordinal));

        // The backoff ends at one list in two seconds at most, and the wait above takes as long as the machine makes it.
        Assert.InRange(pods, 1, Math.Max(12, 8 + (int)(expiring.Elapsed.TotalSeconds / 2)));
        harness.Server.Faults.WatchesExpire = false;
        return await FollowsAsync(harness);
    }

    /// <returns>How long it took until the status was right again, on the <see cref="FairClock"/>.</returns>
    private static async Task<TimeSpan> FollowsAsync(OperatorHarness harness)
    {
        var began = FairClock.Now;
        await harness.UntilAsync(() => harness.Cluster()?.Status is { Primary: "demo-compute-2", ObservedGeneration: 2 }, () => "the status is right again");
        var took = FairClock.Now - began;
        await harness.ReadyAsync();
        Assert.Equal(3, harness.Pods(Names.Storage).Count);
        return took;
    }
}
