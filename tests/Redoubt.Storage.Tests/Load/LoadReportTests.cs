using Redoubt.Control.Load;
using Redoubt.Load.Files;
using Redoubt.Load.Reports;
using Redoubt.Load.Samples;

namespace Redoubt.Storage.Tests.Load;

/// <summary>What a report makes of stored minutes: its queries, blockers, metrics and newest samples.</summary>
public sealed class LoadReportTests
{
    private static readonly Run Primary = new("compute", 1, 1, IsPrimary: true, Minutes.Week), Replica = new("r", 2, 1, false, 0);
    private readonly long _first = Minutes.Now - 2;

    [Fact]
    public async Task A_query_id_and_a_blocker_are_listed_once()
    {
        Term[] queries =
        [
            new("SELECT a + -?", "shop", 7), new("SELECT a + ?", "shop", 7), new("select  a + ?;", "shop", 7),
            new("BEGIN; a", "shop", 7), new("SELECT a + ?", "other", 7),
        ];
        var minute = Minutes.Of(Primary, _first, count: 1);
        var (activity, wait) = (minute.Activities[0], minute.LockWaits[0]);
        minute = minute with
        {
            Activities = [.. queries.Select(query => activity with { Query = query })],
            LockWaits = [.. queries[..4].Select(query => wait with { Blocker = wait.Blocker with { Blocked = query } })],
        };
        var report = await ReportAsync(minute);
        Assert.Equal(
            [("SELECT a + ?", "7", "shop", 6.0), ("BEGIN; a", null, "shop", 2.0), ("SELECT a + ?", "7", "other", 2.0)],
            report.Queries.Select(q => (q.Text, q.QueryId, q.Database, q.Average)));
        Assert.Equal([6, 2, 2], report.Series.Select(series => series.Average));
        var blocker = Assert.Single(report.Blockers);
        Assert.Equal((4711, 8, "SELECT a + ?"), (blocker.Pid, blocker.WaitedSeconds, blocker.BlockedQuery));
        Assert.Equal(["BEGIN; a"], blocker.AlsoBlocked);
    }

    [Fact]
    public async Task Computes_add_up_and_a_reset_or_a_missing_primary_is_a_gap()
    {
        var reset = Minutes.Reading(19) with { Databases = null, Coverage = StatementCoverage.Unknown, Statements = [] };
        var first = reset with { Second = 42, Milliseconds = 0, CpuMs = null };
        var report = await ReportAsync(
            Minutes.Of(Replica, _first),
            Minutes.Of(Primary, _first, count: 30) with { Readings = [Minutes.Reading(9), reset, Minutes.Reading(29)] },
            Minutes.Of(Primary with { Id = 3, Began = 2 }, _first, 42, 18) with
            {
                Readings = [first, Minutes.Reading(49), Minutes.Reading(59)],
            });
        Assert.Equal((Minutes.Time(_first), 10), (report.Metrics!.From, report.Metrics.StepSeconds));
        Assert.Equal([40, null, 40, null, null, 40], report.Metrics.CommitsPerSecond.Take(6));
        Assert.Equal([0.9, null, 0.9, null, null, 0.9], report.Metrics.CacheHitRatio.Take(6));
        Assert.Equal([1, 1, 1, null, null, 1], report.Metrics.CpuCores.Take(6));
        Assert.Equal([14, 14, 14, null, 14, 14], report.Metrics.Connections.Take(6));
        Assert.Equal([new QueryCalls(20, 2.5, 3, IsPartial: false), null], report.Queries.Select(query => query.Calls));
    }

    [Fact]
    public async Task A_replica_that_falls_silent_is_a_gap_before_it_is_left_out()
    {
        var report = await ReportAsync(Minutes.Of(Primary, _first), Minutes.Of(Replica, _first, count: 15));
        Assert.Equal([40, null, 20], report.Metrics!.CommitsPerSecond.Take(3));
    }

    [Fact]
    public async Task An_hour_keeps_the_rates_and_the_gaps()
    {
        var reset = Minutes.Reading(9) with { Databases = null, Coverage = StatementCoverage.Unknown, Statements = [] };
        long start = ((_first / 60) - 2) * 60;
        byte[] hour = LoadFile.OfHour(
            [Minutes.Of(Primary, start), Minutes.Of(Primary, start + 1) with { Readings = [reset, Minutes.Reading(19)] }]);
        var report = await ReportAsync(start, [hour]);
        Assert.Equal([20, null], report.Metrics!.CommitsPerSecond.Take(2));
        Assert.Equal([0.5, 0.5], report.Metrics.CpuCores.Take(2));
        Assert.Equal(new QueryCalls(10, 2.5, 3, IsPartial: false), report.Queries[0].Calls);
    }

    [Theory]
    [InlineData(1, 10, false)]
    [InlineData(1_000_000, 5, true)]
    public async Task Calls_are_a_lower_bound_only_when_others_have_crowded_the_query_out(long othersMicroseconds, int rate, bool isPartial)
    {
        var others = Enumerable.Range(1, 60).Select(id => new StatementCounts("shop", id, 1, othersMicroseconds, 1));
        var crowded = Minutes.Reading(19) with { Statements = [.. others, .. Minutes.Reading(19).Statements] };
        var report = await ReportAsync(Minutes.Of(Primary, _first) with { Readings = [Minutes.Reading(9), crowded] });
        Assert.Equal(new QueryCalls(rate, 2.5, 3, isPartial), report.Queries[0].Calls);
    }

    [Fact]
    public async Task The_newest_sample_has_a_blocker_until_the_wait_ends()
    {
        Minute before = Minutes.Of(Primary, _first, 50, 10) with { Sampled = (1UL << 60) - 1 }, now = Minutes.Of(Primary, _first + 1, 0, 5);
        var blocked = Assert.Single((await ReportAsync(before, now, Minutes.Of(Replica, _first) with { End = RunEnd.Stopped })).Latest!);
        Assert.Equal((3, 2, 15, 7), (blocked.Active, blocked.Waiting, blocked.ContendedSeconds, blocked.Connections));
        Assert.Equal((4711, Minutes.Time(_first, 50), blocked.Time), (blocked.Blocker!.Pid, blocked.Blocker.From, blocked.Blocker.To));

        var free = Assert.Single((await ReportAsync(before, now with { Sampled = 0b111111 })).Latest!);
        Assert.Equal(new LatestSample("compute", Minutes.Time(_first + 1, 6)) { Connections = 7, ConnectionLimit = 97 }, free);
    }

    /// <summary>A character is a second: a digit is the PID that others wait for, and a dot is a sample without a wait.</summary>
    [Theory]
    [InlineData("11..11..11", "1 for 10 s")]
    [InlineData("11..11..11...", "1 for 10 s")]
    [InlineData("11.211..11.2", "1 for 10 s")]
    [InlineData("11..11..11................", null)]
    [InlineData("111111................11", "1 for 2 s")]
    [InlineData("1.....1.....1.", null)]
    [InlineData("123123123123123123", "3 for 1 s")]
    public async Task The_newest_sample_follows_a_blocker_through_the_pauses_of_clients_that_retry(string seconds, string? expected)
    {
        var minute = Minutes.Of(Primary, _first, 0, seconds.Length);
        var waits = minute.LockWaits.Where(wait => seconds[wait.First] != '.')
            .Select(wait => wait with { Blocker = wait.Blocker with { Pid = seconds[wait.First] - '0' } });
        var blocker = Assert.Single((await ReportAsync(minute with { LockWaits = [.. waits] })).Latest!).Blocker;
        Assert.Equal(expected, blocker is null ? null : $"{blocker.Pid} for {(blocker.To - blocker.From).TotalSeconds} s");
    }

    [Theory]
    [InlineData("compute", LoadGapReason.NotRecorded)]
    [InlineData("another", LoadGapReason.Failover)]
    public async Task A_gap_is_a_failover_only_if_another_compute_follows(string next, LoadGapReason reason)
    {
        var later = new Run(next, 3, (_first * 60) + 40, IsPrimary: true, Minutes.Week);
        var report = await ReportAsync(Minutes.Of(Primary, _first, 0, 10), Minutes.Of(later, _first, 40, 10));
        Assert.Equal(new LoadGap(Minutes.Time(_first, 10), Minutes.Time(_first, 40), reason), report.Gaps[0]);
    }

    private static Task<LoadReport> ReportAsync(long from, byte[][] files) => new ReportReader([new Copy(files)], TimeProvider.System)
        .ReadAsync(new() { Volume = "", From = Minutes.Time(from), By = LoadDimension.Query, Points = 1000 }, default);

    private Task<LoadReport> ReportAsync(params Minute[] minutes) => ReportAsync(_first, Array.ConvertAll(minutes, LoadFile.OfMinute));

    private sealed class Copy(byte[][] files) : ILoadCopy
    {
        public Task<IReadOnlyList<LoadHeader>> ListAsync(CancellationToken cancellation) =>
            Task.FromResult<IReadOnlyList<LoadHeader>>([.. files.Select(file => LoadHeader.Read(file))]);

        public Task<IReadOnlyList<ReadOnlyMemory<byte>>> GetAsync(IReadOnlyList<string> names, CancellationToken cancellation) =>
            Task.FromResult<IReadOnlyList<ReadOnlyMemory<byte>>>([.. names.Select(n => files.Single(f => LoadHeader.Read(f).Name == n))]);
    }
}
