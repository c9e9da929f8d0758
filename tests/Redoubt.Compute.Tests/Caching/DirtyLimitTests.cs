using Redoubt.Compute.Cache;

namespace Redoubt.Compute.Tests.Caching;

public sealed class DirtyLimitTests
{
    private const long MiB = 1 << 20;
    private static readonly TimeSpan Tenth = TimeSpan.FromSeconds(0.1);

    private readonly DirtyLimit _limit = new() { FileCache = 1200 * MiB };

    [Fact]
    public void Memory_absorbs_a_burst_however_slow_the_disk_is()
    {
        _limit.NoteBatch(MiB, Tenth, dirty: 99 * MiB);
        Assert.Equal((100 * MiB, 150 * MiB), (_limit.Most, _limit.MostForced));
    }

    [Fact]
    public void Dirty_pages_stay_below_the_free_space_that_they_leave()
    {
        _limit.FreeSpace = 40 * MiB;
        Assert.Equal((10 * MiB, 15 * MiB), (_limit.Most, _limit.MostForced));
    }

    [Theory]
    [InlineData(0.1, 1)]
    [InlineData(10, 25)]
    [InlineData(1000, 100)]
    public void A_saturated_disk_gets_a_quarter_of_a_second_of_work(double mibOfBatch, long mostMib)
    {
        _limit.NoteBatch((long)(mibOfBatch * MiB), Tenth, dirty: 100 * MiB);
        Assert.True(_limit.IsSaturated);
        Assert.Equal((mostMib * MiB, 150 * MiB), (_limit.Most, _limit.MostForced));
    }

    [Fact]
    public void Saturation_lasts_until_the_disk_is_mostly_idle()
    {
        _limit.NoteBatch(MiB, Tenth, dirty: 100 * MiB);
        Work(busyTenths: 3);
        Assert.True(_limit.IsSaturated);
        Work(busyTenths: 1);
        Assert.Equal(100 * MiB, _limit.Most);

        void Work(int busyTenths)
        {
            for (int turn = 0; turn < 100; turn++)
            {
                _limit.NoteBatch(MiB, busyTenths * Tenth, dirty: MiB);
                _limit.NoteIdle(2 * Tenth);
            }
        }
    }
}
