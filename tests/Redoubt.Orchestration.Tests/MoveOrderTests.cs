using Redoubt.Orchestration.Pools;
using Redoubt.Protocol.V1;

namespace Redoubt.Orchestration.Tests;

/// <summary>Which moves of a pool start, and where to.</summary>
public sealed class MoveOrderTests
{
    private const long GiB = 1L << 30;

    [Fact]
    public void The_weakest_volumes_go_first_and_a_lost_copy_before_one_that_serves()
    {
        WantedMove[] wanted = [Drained("whole", 2), Drained("serving", 1), Lost("lost", 1), Lost("weakest", 0)];

        Assert.Equal(["weakest", "lost"], Order(Node("x")).Next(wanted, []).Select(each => each.Move.Volume));
    }

    [Fact]
    public void Each_node_of_the_zone_gets_a_few_with_those_under_way()
    {
        var order = Order(Node("x"), Node("y"), Node("z"), Node("far") with { Zone = "b" });

        var granted = order.Next(Enumerable.Range(0, 20).Select(i => Lost($"{i}", 1)), [new(Lost("early", 1), "x")]);

        Assert.Equal(["x", "y", "y", "z", "z"], granted.Select(each => each.To).Order());
    }

    [Fact]
    public void A_volume_moves_one_copy_at_a_time()
    {
        var order = Order(Node("x"), Node("y"));
        WantedMove[] wanted = [Drained("v", 1), Lost("v", 1) with { Copy = 3 }];

        var first = Assert.Single(order.Next(wanted, []));

        Assert.Equal(3, first.Move.Copy);
        Assert.Empty(order.Next(wanted, [first]));
    }

    [Fact]
    public void A_granted_quota_counts_once_and_a_move_without_room_blocks_no_other()
    {
        WantedMove[] wanted = [Sized("first", 60), Sized("second", 60), Sized("small", 40)];
        var granted = Order(Node("x")).Next(wanted, []);

        Assert.Equal(["first", "small"], granted.Select(each => each.Move.Volume));
        Assert.Equal([granted[1]], Order(Node("x", "first")).Next(wanted, [granted[0]]));

        static WantedMove Sized(string volume, long size) => Lost(volume, 1) with { QuotaBytes = size * GiB };
    }

    [Fact]
    public void No_copy_goes_to_its_source_or_to_a_node_with_another() =>
        Assert.Empty(Order(Node("old"), Node("x", "v"), Node("y")).Next([Lost("v", 1) with { Taken = ["y"] }], []));

    [Fact]
    public void No_move_starts_without_a_write_quorum_of_the_other_copies() =>
        Assert.Empty(Order(Node("x")).Next([Drained("v", 0), Lost("w", -1)], []));

    [Fact]
    public void Optional_moves_stop_when_the_granted_ones_even_the_zone_out()
    {
        string[] volumes = ["1", "2", "3"];
        var wanted = volumes.Select(volume => Drained(volume, 2) with { IsOptional = true });

        Assert.Single(Order(Node("old", volumes), Node("new")).Next(wanted, []));
    }

    [Fact]
    public void Optional_moves_leave_the_fullest_node_and_wait_for_the_emptiest()
    {
        PoolMember[] nodes = [Filled("fuller", 20), Filled("fullest", 24), Node("new")];
        var wanted = nodes.SelectMany(node => node.Status.Tenants
            .Select(tenant => Drained(tenant.Id.Volume, 2) with { From = node.Name, IsOptional = true }));

        Assert.Equal([("fullest", "new"), ("fullest", "new")], Order(nodes).Next(wanted, []).Select(each => (each.Move.From!, each.To)));

        static PoolMember Filled(string name, int count) => Node(name, [.. Enumerable.Range(0, count).Select(i => $"{name} {i}")]);
    }

    private static MoveOrder Order(params PoolMember[] nodes) => new(nodes, overcommit: 1);

    private static WantedMove Drained(string volume, int spare) => new(volume, 0, "old", "a", spare, IsSourceLost: false);

    private static WantedMove Lost(string volume, int spare) => Drained(volume, spare) with { IsSourceLost = true };

    private static PoolMember Node(string name, params string[] volumes) => new(name, "a", new NodeStatus
    {
        TotalBytes = 100 * GiB,
        Tenants = { volumes.Select(volume => new TenantStatus { Id = new() { Volume = volume }, UsedBytes = GiB }) },
    });
}
