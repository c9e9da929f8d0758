using Redoubt.Control.History;
using Redoubt.Control.Status;
using Redoubt.Protocol;
using Redoubt.Protocol.Configurations;
using Redoubt.Protocol.V1;
using Redoubt.Storage.Hosting;
using Redoubt.Storage.Tests.Branches.Catalog;
using Redoubt.Wal;
using static Redoubt.Storage.Tests.Branches.Catalog.CatalogVolume;

namespace Redoubt.Storage.Tests.Window;

/// <summary>Storage keeps page versions and WAL back to the start of the history window (docs/decisions/0204).</summary>
public sealed class HistoryWindowTests
{
    private const int FileBytes = 1 << 18;
    private static readonly TimeSpan Hour = TimeSpan.FromHours(1);
    private readonly DateTimeOffset _now = DateTimeOffset.FromUnixTimeSeconds(DateTimeOffset.UtcNow.ToUnixTimeSeconds());

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public async Task A_branch_begins_anywhere_in_the_window_also_after_a_restart_and_a_long_idle_time(int groups)
    {
        await using var cluster = await StartAsync(1, groups, WithWindow);
        int last = groups - 1;
        ulong expired = await ChangeAsync(cluster, 2, _now - (3 * Hour), last);
        ulong before = await ChangeAsync(cluster, 3, _now - (2 * Hour), last);
        ulong inside = await ChangeAsync(cluster, 4, _now - (Hour / 2), last);
        ulong newest = await ChangeAsync(cluster, 5, _now, last);
        await UntilFromAsync(cluster, before);
        Assert.InRange((await cluster.Volume.StateAsync(0, last)).LogStart, 1UL, before);
        Assert.Equal((_now - (2 * Hour), null), (Report(cluster).FromTime, Report(cluster).LimitedBy));

        await cluster.RestartAsync(() => { });
        await UntilFromAsync(cluster, before);
        await RefusedAsync(Refusal.Horizon, $"{new Lsn(before)}", () => cluster.CreateAsync("expired", r => r.Lsn = expired));
        await AssertBranchAsync(cluster, BranchPointTests.At(_now - Hour), before, 3, last);
        await AssertBranchAsync(cluster, r => r.Lsn = inside, inside, 4, last);

        // Without another commit, the state at the window's start is the newest one.
        cluster.Clocks[0].Skip(5 * Hour);
        await UntilFromAsync(cluster, newest);
        await AssertBranchAsync(cluster, BranchPointTests.At(_now + (4 * Hour)), newest, 5, last);
    }

    [Fact]
    [Full]
    public async Task The_window_survives_the_loss_of_every_disk_in_turn()
    {
        await using var cluster = await StartAsync(3, change: WithWindow);
        await ChangeAsync(cluster, 2, _now - (3 * Hour));
        ulong before = await ChangeAsync(cluster, 3, _now - (2 * Hour));
        ulong inside = await ChangeAsync(cluster, 4, _now - (Hour / 2));
        await ChangeAsync(cluster, 5, _now);
        await UntilFromAsync(cluster, before);
        foreach (int copy in cluster.Up)
        {
            await cluster.Volume.StopAsync(copy);
            cluster.Volume.Wipe(copy);
            await cluster.StartAsync(copy);
            await Wait.ForAsync(
                "the copy to count again", () => Task.FromResult(Report(cluster, copy)), report => report.FromLsn == $"{new Lsn(before)}");
            await cluster.Volume.UntilSettledAsync();
            Assert.True(cluster.Volume.Server(copy).Host.Segments[0].Metrics.CorruptionRepaired > 0, "its store was rebuilt");
        }

        await AssertBranchAsync(cluster, BranchPointTests.At(_now - Hour), before, 3);
        await AssertBranchAsync(cluster, r => r.Lsn = inside, inside, 4);
    }

    [Fact]
    [Full]
    public async Task The_window_survives_two_shards_and_the_way_back()
    {
        await using var cluster = await StartAsync(6, change: WithWindow);
        await ChangeAsync(cluster, 2, _now - (3 * Hour));
        ulong before = await ChangeAsync(cluster, 3, _now - (2 * Hour));
        ulong inside = await ChangeAsync(cluster, 4, _now - (Hour / 2));
        await ChangeAsync(cluster, 5, _now);
        await UntilFromAsync(cluster, before);
        await cluster.Volume.ChangeLayoutAsync(PageLayout.TwoShards);
        await AssertBranchAsync(cluster, r => r.Lsn = inside, inside, 4);
        await cluster.Volume.ChangeLayoutAsync(PageLayout.Full);
        Assert.All(cluster.Up, copy => Assert.Equal($"{new Lsn(before)}", Report(cluster, copy).FromLsn));
        await AssertBranchAsync(cluster, BranchPointTests.At(_now - Hour), before, 3);
    }

    [Theory]
    [Full]
    [InlineData(0)]
    [InlineData(60)]
    public async Task One_copy_without_the_setting_or_with_a_clock_far_ahead_shortens_nothing(int windowMinutes)
    {
        await using var cluster = await StartAsync(
            3, change: o => o.Index == 0 ? WithWindow(o) with { HistoryWindow = TimeSpan.FromMinutes(windowMinutes) } : WithWindow(o));
        cluster.Clocks[0].Skip(5 * Hour);
        await ChangeAsync(cluster, 2, _now - (3 * Hour));
        ulong before = await ChangeAsync(cluster, 3, _now - (2 * Hour));
        ulong inside = await ChangeAsync(cluster, 4, _now - (Hour / 2));
        await ChangeAsync(cluster, 5, _now);
        await ChangeAsync(cluster, 6, _now);
        await UntilAsync(
            cluster,
            "the horizons to move, and the first copy to give up WAL",
            () => cluster.Volume.Server(0).Host.Segments[0].State().LogStart > before
                && cluster.Up.All(copy => cluster.Volume.Server(copy).Host.Segments[0].State().Horizon >= before));

        Assert.All(cluster.Up, copy => Assert.Equal(before, cluster.Volume.Server(copy).Host.Segments[0].State().Horizon));
        await AssertBranchAsync(cluster, BranchPointTests.At(_now - Hour), before, 3);
        await AssertBranchAsync(cluster, r => r.Lsn = inside, inside, 4);
    }

    [Fact]
    public async Task A_truncated_table_counts_although_it_makes_no_wal()
    {
        await using var cluster = await StartAsync(1, change: WithWindow);
        await UntilFromAsync(cluster, await cluster.CommitAsync(_now - (2 * Hour)));
        Assert.Equal(0, Report(cluster).Bytes);
        await cluster.AppendAsync(TestRecords.Truncate(cluster.KeyOf(0).Rel, 0), 0);
        var store = cluster.Volume.Server(0).Host.Segments[0].Store;
        await UntilAsync(cluster, "its pages count", () => Report(cluster).Bytes > store.Bytes / 4);
    }

    [Fact]
    public async Task The_size_limit_shortens_the_window_and_the_status_names_a_point_that_works()
    {
        await using var cluster = await StartAsync(1, change: o => WithWindow(o) with { HistoryMaxBytes = 4 * FileBytes });
        ulong first = await ChangeAsync(cluster, 2, _now.AddMinutes(-20));
        for (byte fill = 3; fill < 10; fill++)
        {
            await ChangeAsync(cluster, fill, _now.AddMinutes(fill - 20));
        }

        await UntilAsync(cluster, "the limit", () => Report(cluster) is var report && Lsn.Parse(report.FromLsn).Value > first
            && report.Bytes <= report.MaxBytes && cluster.Volume.Server(0).Host.Segments[0].Log.Finished().Count <= 5);
        var summary = WindowSummary.Of(Hour, 1, [Report(cluster)]);
        Assert.Equal((false, HistoryLimits.Size), (summary.IsKept, summary.Reason));
        ulong from = Lsn.Parse(summary.Status.FromLsn).Value;
        Assert.Equal(from, (await cluster.CreateAsync("lsn", r => r.Lsn = from)).Lsn);
        await cluster.CreateAsync("time", BranchPointTests.At(Report(cluster).FromTime!.Value));
    }

    [Fact]
    public async Task Ending_the_window_frees_its_wal_and_versions()
    {
        await using var cluster = await StartAsync(1, change: WithWindow);
        await ChangeAsync(cluster, 2, _now);
        await ChangeAsync(cluster, 3, _now);
        await ChangeAsync(cluster, 4, _now);
        await UntilAsync(cluster, "maintenance", () => Report(cluster).Bytes > 0);
        Assert.Equal(0UL, (await cluster.Volume.StateAsync(0)).LogStart);
        Assert.True(cluster.Volume.Rows(cluster.KeyOf(0)).Count > 1);

        var change = cluster.Volume.Change;
        await cluster.RestartAsync(() => cluster.Volume.Change = o => change(o) with { HistoryWindow = TimeSpan.Zero });
        var segment = cluster.Volume.Server(0).Host.Segments[0];
        await UntilAsync(cluster, "the space", () => segment.State().LogStart > 0 && cluster.Volume.Rows(cluster.KeyOf(0)).Count == 1);
        Assert.Null(StatusEndpoints.HistoryOf(cluster.Volume.Server(0).Host));
        var reach = StatusEndpoints.ReachOf(cluster.Volume.Server(0).Host);
        Assert.Equal(($"{new Lsn(cluster.End)}", _now), (reach.FromLsn, reach.FromTime));
    }

    [Fact]
    public async Task A_commit_that_is_dated_in_the_future_holds_the_window_for_its_length_only()
    {
        await using var cluster = await StartAsync(1, change: WithWindow);
        ulong end = await cluster.CommitAsync(_now.AddYears(1));
        await cluster.Volume.UntilAppliedAsync(0, end);
        cluster.Clocks[0].Skip(Hour / 10);
        await UntilAsync(cluster, "maintenance", () => true);
        Assert.True(Lsn.Parse(Report(cluster).FromLsn).Value < end);
        cluster.Clocks[0].Skip(Hour);
        await UntilFromAsync(cluster, end);
    }

    [Fact]
    public async Task A_long_chain_inside_the_window_gets_an_image_and_keeps_its_versions()
    {
        await using var cluster = await StartAsync(1, change: WithWindow);
        var key = cluster.KeyOf(0);
        await cluster.AppendAsync(TestRecords.FullPage(key, TestRecords.Page(1, lower: 200)), 0);
        await cluster.Volume.UntilAppliedAsync(0, cluster.End);
        var ends = new List<ulong>();
        for (byte fill = 10; fill < 60; fill++)
        {
            ends.Add(await cluster.AppendAsync(TestRecords.Generic(key, 100, [fill]), 0));
        }

        await UntilAsync(cluster, "an image", () => cluster.Volume.Rows(key)[^1] == (ends[^1], 0));
        await AssertBranchAsync(cluster, r => r.Lsn = ends[5], ends[5], 15);
        await AssertBranchAsync(cluster, r => r.Lsn = ends[^1], ends[^1], 59);
    }

    private static StorageOptions WithWindow(StorageOptions options) =>
        options with { HistoryWindow = Hour, LogRetentionBytes = FileBytes, LogFileBytes = FileBytes };

    private static HistoryReport Report(CatalogVolume cluster, int copy = 0) =>
        StatusEndpoints.HistoryOf(cluster.Volume.Server(copy).Host)!;

    /// <summary>A transaction with more than a log file of WAL, which fills a group's page. It is a batch of its own.</summary>
    private static async Task<ulong> ChangeAsync(CatalogVolume cluster, byte fill, DateTimeOffset time, int group = 0)
    {
        for (int i = 0; i < 3; i++)
        {
            await cluster.AppendAsync(TestRecords.LogicalMessage(FileBytes * 2 / 5), group);
        }

        await cluster.WriteAsync(fill, group);
        ulong end = await cluster.CommitAsync(time);
        await Task.WhenAll(cluster.Up.Select(copy => cluster.Volume.UntilAppliedAsync(copy, end)));
        return end;
    }

    private static Task UntilFromAsync(CatalogVolume cluster, ulong from) => UntilAsync(
        cluster,
        $"the window begins at {new Lsn(from)}",
        () => cluster.Up.All(copy => Report(cluster, copy).FromLsn == $"{new Lsn(from)}"
            && cluster.Volume.Server(copy).Host.Segments.All(s => s.State().Horizon == from)));

    /// <summary>Runs maintenance, with a writer that needs no old version, until a condition holds.</summary>
    private static async Task UntilAsync(CatalogVolume cluster, string what, Func<bool> condition)
    {
        await cluster.OfferHorizonAsync();
        await Until(
            () =>
            {
                foreach (int copy in cluster.Up)
                {
                    // The horizon moves in steps of time.
                    cluster.Clocks[copy].Skip(TimeSpan.FromSeconds(2));
                    cluster.Volume.Server(copy).Host.Segments.ForEach(s => s.FlushNow());
                    cluster.Volume.Server(copy).Host.Segments.ForEach(s => s.Upkeep());
                }

                return condition();
            },
            what);
    }

    private static async Task AssertBranchAsync(CatalogVolume cluster, Action<CreateBranchRequest> at, ulong lsn, byte fill, int group = 0)
    {
        var branch = await cluster.CreateAsync($"at{lsn}", at);

        // The quorum that stored the entry need not include the first copy.
        await Until(() => cluster.Branches(0).Catalog.View.PinOf(branch.Volume) is not null, "the first copy knows the branch");
        var pin = cluster.Branches(0).Catalog.View.PinOf(branch.Volume)!;
        Assert.Equal((lsn, lsn, lsn), (branch.Lsn, pin.At, ControlState.Decode(pin.Control).Lsn.Value));
        Assert.Equal(fill, await cluster.ReadAsync(branch, group));
    }
}
