using Redoubt.Storage.Disks;
using Redoubt.Storage.Pacing;

namespace Redoubt.Storage.Tests.Hosting;

public sealed class WorkBudgetTests
{
    private const ulong Start = 1 << 30;
    private readonly StoppedTime _time = new();

    [Fact]
    public void Work_that_can_wait_is_slow_only_while_much_log_comes()
    {
        var budget = Root();
        Assert.Equal(1, SlowdownAfter(Start, 5_000)); // what was there at the start did not come now
        Assert.Equal(1, SlowdownAfter(Start + 1_000, 6_000));
        Assert.Equal(WorkBudget.BusySlowdown, SlowdownAfter(Start + 1_000_000, 7_000));
        Assert.Equal(WorkBudget.BusySlowdown, SlowdownAfter(Start + 1_000_000, 7_100));
        Assert.Equal(1, SlowdownAfter(Start + 900_000, 8_000)); // a truncation

        int SlowdownAfter(ulong scl, long ms)
        {
            budget.NoteLog(0, scl, ms);
            return budget.Slowdown;
        }
    }

    [Fact]
    public void Work_that_can_wait_is_slow_only_while_reads_wait_for_the_disk()
    {
        var budget = Root();
        budget.NoteRead(diskMs: 0.5);
        Assert.Equal(1, budget.Slowdown);
        budget.NoteRead(diskMs: 5);
        Assert.Equal(WorkBudget.BusySlowdown, budget.Slowdown);
        _time.Skip(TimeSpan.FromSeconds(3));
        Assert.Equal(1, budget.Slowdown);
    }

    [Theory]
    [InlineData(1, true)]
    [InlineData(12, false)]
    public void Work_rests_for_a_new_writer_only_after_a_recent_load(int quietSeconds, bool rests)
    {
        var budget = Busy(Root());
        for (int second = 1; second <= quietSeconds; second++)
        {
            budget.NoteLog(0, Start, 1_000 + (second * 1_000));
        }

        budget.ExpectWriter();
        Assert.Equal(rests, budget.IsResting);
    }

    [Fact]
    public void A_stream_that_breaks_again_and_again_leaves_most_of_the_time_to_the_work()
    {
        var budget = Busy(Root());
        Assert.False(budget.IsResting);
        int rested = 0;
        for (int i = 0; i < 600; i++)
        {
            budget.ExpectWriter();
            rested += budget.IsResting ? 1 : 0;
            _time.Skip(TimeSpan.FromMilliseconds(100));
        }

        Assert.InRange(rested, 100, 200);
    }

    [Fact]
    public void Work_that_frees_space_never_rests()
    {
        var budget = Busy(new WorkBudget(TestOptions.Of().Root, _time, Space(freeMib: 110)));
        budget.ExpectWriter();
        Assert.True(budget.MustFreeSpace);
        Assert.False(budget.IsResting);
    }

    [Fact]
    public void A_branch_neither_rests_nor_slows_nor_hurries_its_root()
    {
        var root = Root();
        var branch = Busy(root.ForBranch(Space(freeMib: 300)));
        branch.ExpectWriter();
        Assert.Equal((true, WorkBudget.BusySlowdown), (branch.IsResting, branch.Slowdown));
        Assert.True(root.ForBranch(Space(freeMib: 20)).IsUrgent);
        Assert.Equal((false, 1, false), (root.IsResting, root.Slowdown, root.MustFreeSpace));
    }

    [Fact]
    public void A_branch_gives_way_to_its_root_until_its_own_writer_would_wait()
    {
        var root = Busy(Root());
        var branch = root.ForBranch(Space(freeMib: 300));
        root.ExpectWriter();
        Assert.Equal((true, WorkBudget.BusySlowdown), (branch.IsResting, branch.Slowdown));
        branch.EndRest();
        Assert.Equal((false, true), (branch.IsResting, root.IsResting));
    }

    /// <summary>Tells a budget of a second in which much WAL came.</summary>
    internal static WorkBudget Busy(WorkBudget budget)
    {
        budget.NoteLog(0, 0, 0);
        budget.NoteLog(0, Start, 1_000);
        return budget;
    }

    internal static DiskSpace Space(long freeMib) => new(TestOptions.Of().Root, () => (400L << 20, freeMib << 20));

    private WorkBudget Root() => new(TestOptions.Of().Root, _time, Space(freeMib: 300));
}
