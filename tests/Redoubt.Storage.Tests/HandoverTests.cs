using Redoubt.Storage.Segments;

namespace Redoubt.Storage.Tests;

public sealed class HandoverTests
{
    [Fact]
    public void Streams_that_end_all_the_time_hold_background_work_up_for_a_fifth_of_it()
    {
        var time = new SkippedTime();
        var handover = new Handover(time);
        Assert.False(handover.IsUnderWay);
        int held = 0;
        for (int second = 0; second < 100; second++, time.Skip(TimeSpan.FromSeconds(1)))
        {
            handover.Begin();
            held += handover.IsUnderWay ? 1 : 0;
        }

        Assert.InRange(held, 18, 22);
    }
}
