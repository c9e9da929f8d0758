using System.Threading.Channels;
using Redoubt.WebConsole.Model;
using Redoubt.WebConsole.Server;

namespace Redoubt.Cli.Tests.WebConsole;

public sealed class ConsoleLoadWatchTests
{
    [Fact]
    public async Task Requests_share_a_read_and_one_that_hangs_neither_holds_the_verdict_up_nor_leaves_an_old_one()
    {
        var (answers, time) = (Channel.CreateUnbounded<string>(), new SetTime());
        var watch = new LoadWatch(async (_, stop) => throw new IOException(await answers.Reader.ReadAsync(stop)), time, default);
        await answers.Writer.WriteAsync("first");
        var first = watch.ReadAsync();
        Assert.Equal("first", (await first).Problem);
        Assert.Same(first, watch.ReadAsync());

        time.Now += TimeSpan.FromSeconds(10);
        Assert.Equal("first", (await watch.PeekAsync()).Problem);
        time.Now += TimeSpan.FromSeconds(10);
        Assert.Equal(new RecentLoad(), await watch.PeekAsync());

        await answers.Writer.WriteAsync("second");
        await watch.Idle;
        Assert.Equal("second", (await watch.PeekAsync()).Problem);
    }

    /// <summary>Its timers are due at once.</summary>
    private sealed class SetTime : TimeProvider
    {
        public DateTimeOffset Now { get; set; } = DateTimeOffset.UnixEpoch;

        public override DateTimeOffset GetUtcNow() => Now;

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
            base.CreateTimer(callback, state, TimeSpan.Zero, period);
    }
}
