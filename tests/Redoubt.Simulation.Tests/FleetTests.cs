using Redoubt.Simulation.Fleets;

namespace Redoubt.Simulation.Tests;

/// <summary>Placement and repair in a pool of 30 nodes.</summary>
public sealed class FleetTests
{
    private readonly Fleet _fleet = new(nodes: 30, volumes: 600, new Random(1));

    [Fact]
    public void A_lost_node_is_repaired_onto_its_whole_zone_and_the_weakest_volumes_first()
    {
        _fleet.Lose(["node-0"]);

        var moves = FleetMoves.Run(_fleet, () => _fleet.Repairs, new Random(1));

        Assert.Empty(_fleet.Repairs);
        Assert.Equal(9, moves.DistinctBy(move => move.Granted.To).Count());
        var starts = moves.ToLookup(move => move.Granted.Move.Spare, move => move.CopiesFrom);
        Assert.True(starts[0].Max() <= starts[1].Min());
    }

    [Fact]
    public void New_nodes_get_their_share_and_few_copies_go_elsewhere()
    {
        _fleet.AddNodes(3);

        var moves = FleetMoves.Run(_fleet, () => _fleet.Evening, new Random(1));

        Assert.InRange(_fleet.Spread(tenant => tenant.QuotaBytes).Least, 0.98, 1);
        long share = _fleet.Members.TakeLast(3).Sum(node => node.Status.Tenants.Sum(tenant => (long)tenant.UsedBytes));
        Assert.InRange(moves.Sum(move => move.Granted.Move.UsedBytes), share, 1.3 * share);
    }
}
