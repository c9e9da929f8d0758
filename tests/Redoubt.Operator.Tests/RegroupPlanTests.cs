using Redoubt.Operator.Tests.Upgrades;

namespace Redoubt.Operator.Tests;

/// <summary>Another number of protection groups is another volume, to which no reader of the WAL can follow.</summary>
public sealed class RegroupPlanTests
{
    [Fact]
    public void A_change_of_groups_waits_for_slots_and_standby_clusters_to_go()
    {
        var world = new UpgradeWorld();
        world.Slots.Add("debezium");
        world.Vary = seen => seen with { Standbys = ["far"] };
        world.Change(spec => spec.Storage.Groups = 2);
        world.Settle(3);
        Assert.Null(world.Status.Restoring);
        Assert.Contains("replication slot debezium, standby cluster far cannot follow", world.Status.Message, StringComparison.Ordinal);

        world.Slots.Clear();
        world.Vary = seen => seen;
        world.RunUntil(() => world.Status.Restoring is not null);
    }
}
