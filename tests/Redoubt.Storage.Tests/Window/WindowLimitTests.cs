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

    private static (ulong Start, string? Limit) Advance(WindowUsage usage, long freeGib = 50, int files = 10, long maxBytes = 0)
    {
        var options = TestOptions.Of() with { HistoryWindow = TimeSpan.FromHours(1), HistoryMaxBytes = maxBytes };
        var window = new HistoryWindow(options, new DiskSpace(options, () => (Volume, freeGib * Gib))) { MaxFiles = files };
        window.Note(0, usage);
        window.Advance(aged: 0, lsn => lsn);
        return (window.Start, window.Limit);
    }
}
