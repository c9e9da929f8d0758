using Redoubt.Control.Status;
using Redoubt.Local.Clusters;

namespace Redoubt.Cli.Tests;

public sealed class SeedingWatchTests
{
    [Fact]
    public void A_start_is_waited_for_while_a_restore_advances_and_not_while_it_stands_or_repeats_itself()
    {
        var watch = new SeedingWatch();
        Assert.False(watch.HasAdvanced(StatusWith(null)));
        Assert.True(watch.HasAdvanced(StatusWith(new SeedingReport(0, 10, 10_000))));
        Assert.True(watch.HasAdvanced(StatusWith(new SeedingReport(0, 20, 10_000))));
        Assert.False(watch.HasAdvanced(StatusWith(new SeedingReport(0, 20, 10_000, Problem: "the store is down"))));
        Assert.False(watch.HasAdvanced(StatusWith(new SeedingReport(0, 15, 10_000))));
        Assert.True(watch.HasAdvanced(StatusWith(new SeedingReport(0, 20, 10_000, CopiedPages: 64))));
    }

    private static ClusterStatus StatusWith(SeedingReport? seeding) => new()
    {
        Name = "demo",
        Phase = ClusterPhases.Starting,
        Processes =
        [
            new() { Name = "storage-0", Role = ProcessRoles.Storage, State = ProcessStates.Restoring, DataDir = "", Seeding = seeding },
        ],
    };
}
