using Redoubt.Compute.Pages;

namespace Redoubt.Compute.Tests;

public sealed class HedgingTests
{
    [Fact]
    public async Task Slow_segments_work_on_a_read_two_at_a_time()
    {
        var metrics = new PageMetrics(Prometheus.Metrics.WithCustomRegistry(Prometheus.Metrics.NewCustomRegistry()));
        var reads = new SegmentReads(new FixedTargets(Target(), Target(), Target()), timeoutMs: 1, metrics);
        var asked = new List<CancellationToken>();
        bool[] working = await reads.GetAsync(0, "something slow", async (_, _, token) =>
        {
            asked.Add(token);
            await Task.Delay(asked.Count < 3 ? Timeout.Infinite : 0, token);
            return asked.Select(t => !t.IsCancellationRequested).ToArray();
        }, TestContext.Current.CancellationToken);
        Assert.Equal([false, true, true], working);
    }

    [Fact]
    public void A_segment_that_has_log_to_apply_first_is_asked_later()
    {
        Assert.InRange(Hedging.Patience(Target(), Target(), asked: 1).TotalMilliseconds, 1, 10);
        Assert.InRange(Hedging.Patience(Target(), Target(behind: 8 << 20), asked: 1).TotalMilliseconds, 100, 200);
        Assert.InRange(Hedging.Patience(Target(), Target(behind: ulong.MaxValue), asked: 1).TotalMilliseconds, 200, 500);
    }

    [Fact]
    public void A_request_of_many_pages_is_not_hedged_as_early_as_a_single_page()
    {
        Assert.InRange(Hedging.Patience(Target(), Target(), asked: 1, pages: 1).TotalMilliseconds, 1, 10);
        Assert.InRange(Hedging.Patience(Target(), Target(), asked: 1, pages: 64).TotalMilliseconds, 30, 50);
    }

    [Fact]
    public void A_read_that_queues_at_a_busy_disk_is_not_sent_to_another_disk_too()
    {
        // A throttled disk has just answered some reads at once, and holds the next for 100 ms.
        var busy = Target();
        busy.Latency.DiskMs = 5;
        Assert.InRange(Hedging.Patience(busy, Target(), asked: 1).TotalMilliseconds, 150, 500);
    }

    private static ReadTarget Target(ulong behind = 0) => new(null!, new SegmentLatency(), behind);
}
