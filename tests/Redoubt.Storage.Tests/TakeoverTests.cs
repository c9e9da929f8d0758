using Redoubt.Storage.Chain;
using Redoubt.Storage.Segments;

namespace Redoubt.Storage.Tests;

public sealed class TakeoverTests
{
    private const ulong Begin = SegmentCore.FirstRecordLsn;

    [Fact]
    public void A_stream_that_breaks_again_and_again_leaves_most_of_the_time_to_the_work()
    {
        var time = new SkippedTime();
        var takeover = new Takeover(time);
        Assert.False(takeover.IsUnderWay);
        int rested = 0;
        for (int i = 0; i < 600; i++)
        {
            takeover.Begin();
            rested += takeover.IsUnderWay ? 1 : 0;
            time.Skip(TimeSpan.FromMilliseconds(100));
        }

        Assert.InRange(rested, 100, 200);
    }

    [Fact]
    public void Log_waits_during_a_takeover_until_there_is_so_much_that_the_writer_would()
    {
        using var test = new TestLedger();
        var context = test.Context with { Options = test.Context.Options with { Index = 1 }, Takeover = new Takeover(new StoppedTime()) };
        using var applier = new Applier(context, test.Ledger, test.Slot, () => { });
        var writer = test.OpenWriter(1);
        test.Append(writer, test.Frame(1, 0, Begin + 100));
        test.Ledger.Hear(writer, Begin + 100, Begin + 100, 0);
        context.Takeover.Begin();
        applier.AwaitLag(new AppendSession(1), test.Ledger.ApplyLag - 1, atMostMs: 1);
        applier.ApplySome(inBackground: true);
        Assert.Null(test.Ledger.ApplyFailure);

        // This is no record of PostgreSQL's, but now it is tried.
        applier.AwaitLag(new AppendSession(1), test.Ledger.ApplyLag / 3, atMostMs: 1);
        applier.ApplySome(inBackground: true);
        Assert.NotNull(test.Ledger.ApplyFailure);
    }

    private sealed class StoppedTime : TimeProvider
    {
        public override long GetTimestamp() => 0;
    }
}
