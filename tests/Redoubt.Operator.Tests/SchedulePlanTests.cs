using k8s.Models;
using Redoubt.Control.Resources;
using Redoubt.Operator.Planning;

namespace Redoubt.Operator.Tests;

/// <summary>When schedules make snapshots, and which they delete.</summary>
public sealed class SchedulePlanTests
{
    private static readonly DateTime Monday = new(2026, 3, 2, 0, 0, 0, DateTimeKind.Utc);

    private static SnapshotSchedule Schedule(string times, string? last = null, int keep = 2, bool paused = false) => new()
    {
        Metadata = new V1ObjectMeta { Name = "nightly", NamespaceProperty = "n", CreationTimestamp = Monday },
        Spec = new SnapshotScheduleSpec { Cluster = "demo", Schedule = times, Keep = keep, Paused = paused },
        Status = last is null ? null : new SnapshotScheduleStatus { LastTime = last },
    };

    private static DatabaseSnapshot Snapshot(string name, string phase, string? schedule = "nightly") => new()
    {
        Metadata = new V1ObjectMeta { Name = name, Labels = schedule is null ? null : new Dictionary<string, string> { [Names.ScheduleLabel] = schedule } },
        Status = new DatabaseSnapshotStatus { Phase = phase },
    };

    private static SchedulePlan Plan(DateTime now, SnapshotSchedule schedule, params DatabaseSnapshot[] snapshots) =>
        SchedulePlan.Of(new SnapshotsView("n", "demo", new DatabaseCluster { Metadata = new V1ObjectMeta() }, snapshots, [schedule], now));

    [Theory]
    [InlineData(2, null, null)]
    [InlineData(3, null, "nightly-20260302-0300")]
    [InlineData(4, "2026-03-02T03:00:00Z", null)]
    [InlineData(24 * 3, "2026-03-02T03:00:00Z", "nightly-20260304-0300")]
    [InlineData(24 * 400, "2026-03-02T03:00:00Z", "nightly-20270405-0300")]
    public void One_snapshot_is_made_at_each_time_and_one_for_all_that_were_missed(int hours, string? last, string? made)
    {
        var now = Monday.AddHours(hours);
        var plan = Plan(now, Schedule("0 3 * * *", last));
        Assert.Equal(made, plan.Create.SingleOrDefault()?.Metadata.Name);
        Assert.True(plan.Next > now && plan.Next <= now.AddDays(1), $"{plan.Next}");
    }

    [Fact]
    public void The_newest_that_are_there_stay_and_those_of_others_too()
    {
        var plan = Plan(
            Monday, Schedule("@daily"), Snapshot("nightly-1", "Ready"), Snapshot("nightly-2", "Ready"), Snapshot("nightly-3", "Ready"), Snapshot("nightly-4", "Waiting"), Snapshot("a", "Ready", null));
        Assert.Equal("nightly-1", Assert.Single(plan.Delete).Metadata.Name);
    }

    [Fact]
    public void Snapshots_that_are_gone_are_deleted_once_enough_newer_ones_are_ready()
    {
        DatabaseSnapshot[] some = [Snapshot("nightly-1", "Gone"), Snapshot("nightly-2", "Gone"), Snapshot("nightly-3", "Ready")];
        Assert.Empty(Plan(Monday, Schedule("@daily"), some).Delete);
        Assert.Equal(["nightly-2", "nightly-1"], Plan(Monday, Schedule("@daily"), [.. some, Snapshot("nightly-4", "Ready")]).Delete.Select(s => s.Metadata.Name));
    }

    [Fact]
    public void A_schedule_without_its_cluster_makes_none_and_says_so()
    {
        var plan = SchedulePlan.Of(new SnapshotsView("n", "demo", null, [], [Schedule("@daily")], Monday.AddDays(3)));
        Assert.Empty(plan.Create);
        var status = Assert.Single(plan.Statuses).Status;
        Assert.Null(status.NextTime);
        Assert.Contains("There is no DatabaseCluster demo", status.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(63)]
    [InlineData(64)]
    [InlineData(200)]
    public void A_long_name_gives_a_valid_label_that_tells_its_snapshots_from_those_of_a_similar_name(int length)
    {
        var (mine, similar) = (Schedule("@daily", keep: 1), Schedule("@daily"));
        (mine.Metadata.Name, similar.Metadata.Name) = (new string('a', length), new string('a', length - 1) + "b");
        DatabaseSnapshot[] made = [.. new[] { (mine, 1), (mine, 2), (similar, 1) }.Select(s => Plan(Monday.AddDays(s.Item2), s.Item1).Create.Single())];
        foreach (var snapshot in made)
        {
            snapshot.Status = new DatabaseSnapshotStatus { Phase = "Ready" };
            Assert.Matches("^[a-z0-9]([-_.a-z0-9]{0,61}[a-z0-9])?$", snapshot.Metadata.Labels[Names.ScheduleLabel]);
        }

        Assert.Equal(length <= 63, made[0].Metadata.Labels[Names.ScheduleLabel] == mine.Metadata.Name);
        Assert.Same(made[0], Assert.Single(Plan(Monday, mine, made).Delete));
    }

    [Theory]
    [InlineData("61 * * * *", false, "write for example")]
    [InlineData("0 0 30 2 *", false, "never matches a date")]
    [InlineData("* * * * *", true, "Paused")]
    public void A_schedule_that_makes_none_says_why(string times, bool paused, string why)
    {
        var plan = Plan(Monday.AddDays(1), Schedule(times, paused: paused));
        Assert.Empty(plan.Create);
        Assert.Null(plan.Next);
        Assert.Contains(why, Assert.Single(plan.Statuses).Status.Message, StringComparison.Ordinal);
    }
}
