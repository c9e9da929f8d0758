namespace Redoubt.Cli.Tests.Testing;

/// <summary>The wait that all suites share.</summary>
public sealed class WaitTests
{
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1), Tick = Second / 10;

    [Fact]
    public void A_subject_that_advances_outlasts_the_patience_and_one_that_stops_does_not()
    {
        var stall = new StallDetector(3 * Second, TimeSpan.Zero);
        Assert.All(Enumerable.Range(0, 10), i => Assert.Null(stall.Look(2 * i * Second, i)));
        Assert.Null(stall.Look(20 * Second, 9));
        Assert.Equal("no progress for 3 s (last: 9)", stall.Look(21 * Second, 9));
    }

    [Fact]
    public void A_subject_that_flaps_makes_no_progress()
    {
        var stall = new StallDetector(3 * Second, TimeSpan.Zero);
        Assert.Equal(4, Enumerable.Range(0, 100).First(i => stall.Look(i * Second, i % 2) is not null));
    }

    [Fact]
    public void A_subject_that_changes_for_ever_ends_the_wait_too()
    {
        var stall = new StallDetector(3 * Second, TimeSpan.Zero);
        Assert.Equal(30, Enumerable.Range(0, 100).First(i => stall.Look(i * Second, i) is not null));
    }

    [Theory]
    [InlineData(100, 0, 1, 100)]
    [InlineData(100, 0, 8, 25)]
    [InlineData(100, 50, 2, 50)]
    [InlineData(100, 100, 0, 10)]
    [InlineData(10_000, 0, 0, 200)]
    public void The_clock_counts_only_what_the_machine_offers(int elapsedMs, int stalledMs, int runnable, int expectedMs) => Assert.Equal(
        TimeSpan.FromMilliseconds(expectedMs),
        FairClock.Advance(TimeSpan.FromMilliseconds(elapsedMs), TimeSpan.FromMilliseconds(stalledMs), runnable, cpus: 2));

    [Fact]
    public async Task Every_form_fails_with_what_it_waited_for()
    {
        var never = new TaskCompletionSource<bool>().Task;
        var polled = await Assert.ThrowsAsync<TimeoutException>(
            () => Wait.UntilAsync("rain", () => false, patience: Tick, describe: () => Task.FromResult("a blue sky")));
        Assert.Equal("Waited in vain for rain: no progress for 0.1 s.\na blue sky", polled.Message);
        await Assert.ThrowsAsync<TimeoutException>(() => Wait.UntilAsync("an answer", () => never, patience: Tick));
        await Assert.ThrowsAsync<TimeoutException>(() => Wait.ForAsync("a task", never, Tick));
        Assert.Throws<TimeoutException>(() => Wait.Until("a flag", () => false, patience: Tick));
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => never.WaitAsync(Wait.Token(Tick)));
    }
}
