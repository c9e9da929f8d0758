using Redoubt.Storage.Segments;

namespace Redoubt.Storage.Tests;

public sealed class WriteLoadTests
{
    [Fact]
    public void Work_that_can_wait_is_slow_only_while_much_log_comes()
    {
        const ulong Start = 1 << 30;
        var load = new WriteLoad();
        Assert.Equal(1, SlowdownAfter(Start, 5_000)); // what was there at the start did not come now
        Assert.Equal(1, SlowdownAfter(Start + 1_000, 6_000));
        Assert.Equal(WriteLoad.BusySlowdown, SlowdownAfter(Start + 1_000_000, 7_000));
        Assert.Equal(WriteLoad.BusySlowdown, SlowdownAfter(Start + 1_000_000, 7_100));
        Assert.Equal(1, SlowdownAfter(Start + 900_000, 8_000)); // a truncation
        Assert.True(load.WasBusy);
        for (int second = 9; second < 20; second++)
        {
            load.Look(Start, second * 1_000);
        }

        Assert.False(load.WasBusy);

        int SlowdownAfter(ulong scl, long ms)
        {
            load.Look(scl, ms);
            return load.Slowdown;
        }
    }
}
