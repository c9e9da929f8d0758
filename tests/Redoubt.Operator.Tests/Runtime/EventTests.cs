using Microsoft.Extensions.Time.Testing;

namespace Redoubt.Operator.Tests.Runtime;

/// <summary>The operator's events on a server that takes few of them.</summary>
[Full]
public sealed class EventTests
{
    private static readonly TimeSpan Step = TimeSpan.FromSeconds(1);

    [Fact]
    public async Task Events_that_the_server_has_no_room_for_come_later_and_hold_nothing_up()
    {
        await using var harness = await OperatorHarness.StartAsync(withOperator: false);
        harness.Time = new FakeTimeProvider(DateTimeOffset.UtcNow);
        harness.Server.Faults.FailNext(int.MaxValue, 429, (_, path) => IsEvent(path));
        harness.StartOperator();
        harness.Apply("{storage: {copies: 1}}");
        await WhileTimePassesAsync(() => OperatorHarness.Is(harness.Cluster(), "Ready"), "the cluster is ready without an event");
        Assert.Empty(harness.Events());
        harness.Server.Faults.FailNext(0);
        await WhileTimePassesAsync(() => harness.Events("ComputeStarted").Count == 1 && harness.Events("Ready").Count == 1, "what happened is told after all");
        Assert.All(harness.Events().GroupBy(e => e.Text("reason")), g => Assert.Single(g));

        Task WhileTimePassesAsync(Func<bool> condition, string what) => harness.AdvanceUntilAsync(Step, condition, () => what);
    }

    [Fact]
    public async Task A_compute_that_ends_again_and_again_makes_few_events_with_counts()
    {
        var time = new FakeTimeProvider(DateTimeOffset.UtcNow);
        await using var harness = await OperatorHarness.StartAsync(withOperator: false);
        harness.Time = time;
        var (began, taken) = (time.GetUtcNow(), 0); // twenty at once, and one more every five seconds
        harness.Server.Faults.FailNext(int.MaxValue, 429, (_, path) => IsEvent(path) && !Takes());
        harness.StartOperator();
        harness.Apply("{storage: {copies: 1}}");
        await harness.AdvanceUntilAsync(Step, () => OperatorHarness.Is(harness.Cluster(), "Ready"), () => "the cluster is ready");
        for (var i = 1; i <= 20; i++)
        {
            var pod = $"demo-compute-{i}";
            harness.Node.Kill(pod, 1, message: $"FATAL:  could not read block {i}");
            time.Advance(TimeSpan.FromMinutes(i == 15 ? 1 : 0)); // a count is written once a minute
            await harness.AdvanceUntilAsync(Step, () => harness.Registry.TryGet(BuiltInTypes.Pods, "default", $"demo-compute-{i + 1}").Text("status", "phase") == "Running", () => $"{pod} is replaced");
        }

        await harness.AdvanceUntilAsync(Step, () => harness.Events("ComputeEnded").Sum(e => e.Integer("count")) >= 10, () => $"they are counted: {string.Join(", ", harness.Events().Select(e => $"{e["reason"]} {e["count"]}"))}");
        Assert.InRange(harness.Events("ComputeEnded").Count, 1, 2);
        Assert.All(harness.Events("ComputeEnded").Where(e => e.Integer("count") > 1), e => Assert.DoesNotMatch(@"block 1\b", e.Text("message")!)); // the newest words, not the first
        Assert.InRange(harness.Events().Count, 4, 25);

        bool Takes() => taken < 20 + ((time.GetUtcNow() - began).TotalSeconds / 5) && Interlocked.Increment(ref taken) > 0;
    }

    private static bool IsEvent(string path) => path.Contains("/events", StringComparison.Ordinal);
}
