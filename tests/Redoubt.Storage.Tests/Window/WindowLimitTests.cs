using Redoubt.Control.History;
using Redoubt.Control.Status;
using Redoubt.Storage.Disks;
using Redoubt.Storage.Window;

namespace Redoubt.Storage.Tests.Window;

/// <summary>What shortens a history window, and what the status then says.</summary>
public sealed class WindowLimitTests
{
    private const int Gib = 1 << 30;
    private const long Volume = 100L * Gib;

    /// <summary>Ten files of a GiB, which end at 100, 200 and so on.</summary>
    private static readonly WindowUsage Usage =
        new([.. Enumerable.Range(1, 10).Select(i => ((ulong)i, Gib, 100UL * (ulong)i))], [], 40L * Gib, 1050, 0);

    [Theory]
    [InlineData(18, 0, null)]
    [InlineData(16, 200, HistoryLimits.Space)]
    [InlineData(9, 1050, HistoryLimits.Space)]
    public void It_gives_up_as_much_as_keeps_the_disk_from_getting_low(long freeGib, int start, string? limit) =>
        Assert.Equal(((ulong)start, limit), Advance(Usage, freeGib));

    [Fact]
    public void A_large_drop_leaves_the_window_only_for_a_limit_that_the_user_set_or_for_free_space()
    {
        var dropped = Usage with { Drops = [(250, 20L * Gib)] };
        Assert.Equal((0UL, null), Advance(dropped));
        Assert.Equal((0UL, null), Advance(Usage with { Drops = [(250, 2L * Gib)] }, maxBytes: 25L * Gib));
        Assert.Equal((250UL, HistoryLimits.Size), Advance(dropped, maxBytes: 25L * Gib));
        Assert.Equal((1050UL, HistoryLimits.Space), Advance(dropped, freeGib: 9));
    }

    [Fact]
    public void The_index_of_its_wal_stays_within_its_share_of_memory() =>
        Assert.Equal((333UL, HistoryLimits.Memory), Advance(Usage with { IndexedFrom = 333 }));

    [Fact]
    public void Its_files_stay_within_their_share_of_the_descriptors() =>
        Assert.Equal((600UL, HistoryLimits.OpenFiles), Advance(Usage, files: 4));

    [Fact]
    public void The_status_is_what_a_write_quorum_reaches()
    {
        var noon = new DateTimeOffset(2020, 1, 1, 12, 0, 0, TimeSpan.Zero);
        HistoryReport At(int second) => new() { FromLsn = $"0/{second}", FromTime = noon.AddSeconds(second + 0.5), Bytes = second };
        var summary = WindowSummary.Of(TimeSpan.FromHours(2), 2, [At(10), At(1), At(9)]);
        var status = summary.Status;
        Assert.Equal((true, "0/9", "2020-01-01T12:00:10Z", 10L), (summary.IsKept, status.FromLsn, status.FromTime, status.Bytes));
        Assert.Null(WindowSummary.Of(TimeSpan.FromHours(2), 2, [At(1), null, new HistoryReport()]).IsKept);
    }

    [Fact]
    public void The_default_limit_bounds_the_wal_and_keeps_a_larger_dropped_table() =>
        Assert.Equal((800UL, HistoryLimits.Size), Advance(Usage with { Drops = [(950, 20L * Gib)] }, ceiling: 4L * Gib));

    [Fact]
    public void A_small_window_stays_on_a_nearly_full_disk_until_that_is_low()
    {
        var small = Usage with { Files = [(1, 16 << 20, 100)] };
        Assert.Equal((0UL, null), Advance(small, freeGib: 12));
        Assert.Equal((250UL, HistoryLimits.Space), Advance(small with { Drops = [(250, Gib)] }, freeGib: 12));
        Assert.Equal((1050UL, HistoryLimits.Space), Advance(small, freeGib: 9));
    }

    [Fact]
    public void Branches_share_a_quarter_of_the_limit_and_the_root_has_what_they_leave()
    {
        var options = (TestOptions.Of() with { HistoryMaxBytes = 400 }).Root;
        var budget = new WindowBudget(options, new DiskSpace(options, () => (Volume, Volume)));
        budget.Note("small", 10);
        Assert.Equal((390, 90), (budget.ForRoot, budget.ForBranch("old")));
        budget.Note("old", 90);
        Assert.Empty(budget.Overdrawn());
        budget.Note("new", 20);
        Assert.Equal((300, 70, 45), (budget.ForRoot, budget.ForBranch("old"), budget.ForBranch("new")));
        Assert.Equal(["old"], budget.Overdrawn());
    }

    [Theory]
    [InlineData(10, 50, 800)]
    [InlineData(11, 50, 900)]
    [InlineData(10, 17, 1000)]
    public void The_history_of_a_branch_gives_way_to_its_data_and_to_the_disk(long usedGib, long freeGib, int start)
    {
        var options = TestOptions.Of().Root;
        var disk = new DiskSpace(options, () => (Volume, freeGib * Gib));
        var space = new BranchSpace(options, disk) { Limit = 16L * Gib, OtherBytes = () => usedGib * Gib };
        var window = new HistoryWindow(options, space, new WindowBudget(options, disk)) { MaxFiles = 100 };
        window.Note(0, Usage);
        window.Advance(aged: 0, lsn => lsn);
        Assert.Equal((ulong)start, window.Start);
    }

    private static (ulong Start, string? Limit) Advance(
        WindowUsage usage, long freeGib = 50, int files = 10, long maxBytes = 0, long ceiling = 0)
    {
        var options = (TestOptions.Of() with { HistoryMaxBytes = maxBytes, HistoryCeilingBytes = ceiling }).Root;
        var disk = new DiskSpace(options, () => (Volume, freeGib * Gib));
        var window = new HistoryWindow(options, disk, new WindowBudget(options, disk)) { MaxFiles = files };
        window.Note(0, usage);
        window.Advance(aged: 0, lsn => lsn);
        return (window.Start, window.Limit);
    }
}
