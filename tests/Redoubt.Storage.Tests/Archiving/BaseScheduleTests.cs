using Redoubt.Storage.Archiving;

namespace Redoubt.Storage.Tests.Archiving;

public sealed class BaseScheduleTests
{
    private const long MiB = 1 << 20;
    private const long GiB = 1 << 30;
    private const long PagesPerMiB = 128;
    private readonly BaseSchedule _schedule;
    private BaseSchedule.Facts _now = new(Newest: 1000, End: 1000, VolumeBytes: 40 * GiB, StoredBytes: 40 * GiB, Rows: 0);
    private long _readBytes = 4 * MiB;
    private int _plans;

    public BaseScheduleTests()
    {
        _schedule = new BaseSchedule(256 * MiB, () =>
        {
            _plans++;
            return _readBytes;
        });
        _schedule.Written(0);
    }

    [Fact]
    public void Bases_follow_a_load_while_it_runs_and_once_more_at_its_end()
    {
        _now = _now with { VolumeBytes = 6 * GiB };
        Assert.Equal([300, 300], Run(turns: 7, mib: 100, rows: 100 * PagesPerMiB));

        // Autovacuum keeps the volume from resting.
        Assert.Equal([105], Run(turns: 200, mib: 1, rows: PagesPerMiB));
    }

    [Fact]
    public void The_interval_grows_with_the_volume()
    {
        _now = _now with { VolumeBytes = 1024 * GiB, StoredBytes = 1024 * GiB };
        Assert.Equal([4100, 4100], Run(turns: 100, mib: 100, rows: 100 * PagesPerMiB));
    }

    [Fact]
    public void Scattered_updates_wait_for_a_quarter_of_the_volume()
    {
        Assert.Equal([10_300], Run(turns: 110, mib: 100, rows: 500 * PagesPerMiB));
        Assert.Equal(0, _plans);
    }

    [Fact]
    public void A_base_that_would_read_much_waits_for_the_log_or_for_rest()
    {
        _readBytes = 4 * GiB;
        Assert.Equal([1100], Run(turns: 16, mib: 100, rows: 100 * PagesPerMiB));
        Assert.Equal(3, _plans);
        Assert.Equal([500], Run(turns: 10, mib: 0, rows: 0));
    }

    /// <returns>MiB of WAL before each base backup that became due.</returns>
    private List<long> Run(int turns, long mib, long rows)
    {
        var bases = new List<long>();
        for (int turn = 0; turn < turns; turn++)
        {
            _now = _now with { End = _now.End + (ulong)(mib * MiB), Rows = _now.Rows + rows };
            if (_schedule.IsDue(_now, isOld: false))
            {
                bases.Add(_now.LogBytes / MiB);
                _schedule.Written(_now.Rows);
                _now = _now with { Newest = _now.End };
            }
        }

        return bases;
    }
}
