using Redoubt.Orchestration.Pools;

namespace Redoubt.Orchestration.Tests;

/// <summary>Which outdated node of a pool restarts.</summary>
public sealed class NodeRollTests
{
    private static readonly NodeRoll.Node A = new("a", IsOutdated: true, IsUp: true), B = A with { Name = "b" }, C = A with { Name = "c" };

    [Fact]
    public void A_node_restarts_when_the_last_one_answers_and_its_copies_are_complete()
    {
        var restarted = A with { IsOutdated = false };

        Assert.Equal(new("a", null), NodeRoll.Next([A, B, C], [Orders()]));
        Assert.Equal(new(null, "a to start"), NodeRoll.Next([restarted with { IsUp = false }, B, C], []));
        Assert.Equal(new(null, "copy 0 of orders on a to be complete"), NodeRoll.Next([restarted, B, C], [Orders("a")]));
        Assert.Equal(new("b", null), NodeRoll.Next([restarted, B, C], [Orders()]));
        Assert.Equal(new(null, null), NodeRoll.Next([restarted], [Orders()]));
    }

    [Fact]
    public void A_weak_volume_holds_only_the_nodes_that_it_depends_on()
    {
        Assert.Equal("c", NodeRoll.Next([A, B, C], [Orders("c")]).Restart);
        Assert.Equal("d", NodeRoll.Next([A, B, C, A with { Name = "d" }], [Orders("b", "c")]).Restart);
    }

    [Fact]
    public void A_node_that_is_down_goes_first() =>
        Assert.Equal("c", NodeRoll.Next([A, B, C with { IsUp = false }], [Orders("b", "c")]).Restart);

    [Fact]
    public void A_move_and_a_copy_outside_the_pool_are_waited_for()
    {
        NodeRoll.Volume entering = new("new", [new(0, "a", true), new(1, null, false), new(2, null, true)]);

        Assert.Equal(new(null, "the move of a copy of orders to end"), NodeRoll.Next([A, B, C], [Orders() with { IsMoving = true }]));
        Assert.Equal(new(null, "copy 1 of new to be complete"), NodeRoll.Next([A], [entering]));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_volume_of_one_copy_holds_no_node(bool isComplete) =>
        Assert.Equal("a", NodeRoll.Next([A], [new("single", [new(0, "a", isComplete)])]).Restart);

    private static NodeRoll.Volume Orders(params string[] incomplete) =>
        new("orders", [.. new[] { A, B, C }.Select((node, index) => new NodeRoll.Copy(index, node.Name, !incomplete.Contains(node.Name)))]);
}
