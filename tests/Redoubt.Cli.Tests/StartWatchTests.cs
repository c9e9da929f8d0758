using Redoubt.Local.Clusters;
using Redoubt.Local.Up;

namespace Redoubt.Cli.Tests;

/// <summary>When <c>up</c> and the restores stop waiting, and print the cluster's phase.</summary>
public sealed class StartWatchTests
{
    private readonly StartWatch _watch = new();

    [Theory]
    [InlineData(1)]
    [InlineData(25)]
    [InlineData(179)]
    public void A_replica_is_waited_for_however_long_the_primary_took(int seconds)
    {
        Assert.False(IsComplete(0, "Starting", "starting"));
        Assert.False(IsComplete(seconds, "Degraded", "recovering"));
        Assert.False(IsComplete(seconds + 30, "Degraded", "recovering"));
        Assert.False(_watch.IsOverdue);
        Assert.True(IsComplete(seconds + 31, "Ready", "ready"));
    }

    [Theory]
    [InlineData("recovering", 0, 60)]
    [InlineData("recovering", 1, 20)]
    [InlineData("stopped", 0, 20)]
    public void A_cluster_that_stays_degraded_is_reported_so(string replica, int restarts, int seconds)
    {
        Assert.False(IsComplete(100, "Degraded", replica, restarts));
        Assert.False(IsComplete(100 + seconds, "Degraded", replica, restarts));
        Assert.True(IsComplete(101 + seconds, "Degraded", replica, restarts));
    }

    [Fact]
    public void A_failed_replica_is_not_waited_for() => Assert.True(IsComplete(1, "Degraded", "failed"));

    [Fact]
    public void A_cluster_that_does_not_serve_is_overdue_after_three_minutes()
    {
        Assert.Equal((false, false), (IsComplete(179, "Starting", "starting"), _watch.IsOverdue));
        Assert.Equal((false, true), (IsComplete(180, "Starting", "starting"), _watch.IsOverdue));
    }

    private bool IsComplete(int second, string phase, string replica, int restarts = 0)
    {
        ClusterStatus.Member primary = new() { Name = "compute", Role = "primary", State = "ready", DataDir = "" };
        var other = primary with { Name = "replica-0", Role = "replica", State = replica, Restarts = restarts };
        return _watch.IsComplete(new() { Name = "trial", Phase = phase, Processes = [primary, other] }, TimeSpan.FromSeconds(second));
    }
}
