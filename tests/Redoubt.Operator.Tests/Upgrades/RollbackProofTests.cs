using k8s.Models;
using Redoubt.Control.Resources;
using Redoubt.Control.Status;
using Redoubt.Operator.Planning;

namespace Redoubt.Operator.Tests.Upgrades;

/// <summary>A rollback asks the earlier volume's storage for its snapshot before it stops anything.</summary>
public sealed class RollbackProofTests
{
    [Theory]
    [InlineData("empty", false)]
    [InlineData("without the pin", false)]
    [InlineData("being rebuilt", false)]
    [InlineData("empty", true)]
    public void The_newer_version_serves_until_storage_has_the_snapshot(string disk, bool isDecided)
    {
        var world = new UpgradeWorld();
        world.Change(spec => spec.Postgres.Version = 18);
        world.Settle();
        var (primary, snapshot) = (world.Status.Primary, world.All<DatabaseSnapshot>().Single());
        var held = new HoldingReport(HoldingKinds.Snapshot, snapshot.Status!.Pin!, "", snapshot.Status.Lsn!);
        world.Change(spec => (spec.Postgres.Version, spec.RestoreTo) = (17, new RestoreToSpec { Id = "back", Snapshot = snapshot.Name() }));
        if (isDecided)
        {
            world.RunUntil(() => world.Status.Restoring is not null);
        }

        Report(world, report => disk switch
        {
            "empty" => report with { Holdings = [] },
            "without the pin" => report with { Holdings = [held with { LacksPin = true }] },
            _ => report with { Holdings = [held], Segments = [new() { State = SegmentStates.Repairing }] },
        });
        world.Settle(10);
        Assert.Equal((18, primary, null), (world.Status.PostgresVersion, world.Status.Primary, world.Status.Restoring));
        Assert.Contains("demo-before-18 cannot be read", world.Condition(ConditionTypes.Degraded)!.Message);

        Report(world, report => report with { Holdings = [held] });
        world.Settle(20);
        Assert.Equal((17, "True"), (world.Status.PostgresVersion, world.Condition(ConditionTypes.Ready)!.Status));
    }

    private static void Report(UpgradeWorld world, Func<StorageReport, StorageReport> change) => world.Vary = seen => seen with
    {
        Reports = seen.Reports.ToDictionary(
            r => r.Key, PodReport (r) => r.Key == "demo-storage-0" ? r.Value with { Storage = change(r.Value.Storage!) } : r.Value),
    };
}
