using Redoubt.Orchestration.Pools;
using Redoubt.Protocol.V1;

namespace Redoubt.Orchestration.Tests;

/// <summary>Which node of a pool gets a copy.</summary>
public sealed class PlacementTests
{
    private const long GiB = 1L << 30;
    private static readonly string[] Zones = ["a", "b", "c"];

    private readonly List<PoolMember> _nodes = [];

    private Placement Placement => new(_nodes, overcommit: 1);

    [Theory]
    [InlineData(3)]
    [InlineData(6)]
    public void Copies_and_archivers_spread_evenly_and_new_nodes_get_their_share_with_the_fewest_moves(int copies)
    {
        AddNodes(6);
        foreach (string volume in Enumerable.Range(0, 30).Select(number => $"volume {number}"))
        {
            int first = Array.IndexOf(Zones, Placement.FirstZone(volume));
            for (uint copy = 0; copy < copies; copy++)
            {
                Place(new TenantStatus { Id = new() { Volume = volume }, Index = copy }, Zones[(first + copy) % Zones.Length]);
            }
        }

        Assert.All(_nodes, node => Assert.Equal(5 * copies, node.Status.Tenants.Count));
        Assert.All(_nodes.GroupBy(n => n.Zone), zone => Assert.Equal(10, zone.Sum(n => n.Status.Tenants.Count(t => t.Index == 0))));

        AddNodes(3);
        int moves = 0;
        for (; Placement.WorthMoving().FirstOrDefault() is { } tenant; moves++)
        {
            var from = _nodes.Single(node => node.Status.Tenants.Contains(tenant));
            Place(tenant, from.Zone);
            from.Status.Tenants.Remove(tenant);
        }

        Assert.Equal(10 * copies, moves);
        Assert.All(_nodes, node => Assert.Equal(10 * copies / 3, node.Status.Tenants.DistinctBy(t => t.Id.Volume).Count()));
    }

    [Fact]
    public void No_node_gets_a_second_copy_or_more_quota_than_it_may_promise_or_any_copy_while_it_is_short_of_space()
    {
        AddNodes(3);
        Place(new TenantStatus { Id = new() { Volume = "large" }, QuotaBytes = 90 * GiB }, "a");
        _nodes[1].Status.DiskMessage = "volume 95 % full";

        Assert.Null(Placement.Choose("large", "a", 0, []));
        Assert.Null(Placement.Choose("next", "a", 0, ["node-0"]));
        Assert.Null(Placement.Choose("next", "b", 0, []));
        Assert.Null(Placement.Choose("next", "a", 11 * GiB, []));
        Assert.Equal("node-0", Placement.Choose("next", "a", 10 * GiB, []));
        Assert.Equal("node-0", new Placement(_nodes, overcommit: 2).Choose("next", "a", 11 * GiB, []));
        Assert.True(Placement.Fits(_nodes[0], "large", 100 * GiB));
    }

    private void AddNodes(int count) => _nodes.AddRange(Enumerable.Range(_nodes.Count, count)
        .Select(i => new PoolMember($"node-{i}", Zones[i % Zones.Length], new NodeStatus { TotalBytes = 100 * GiB })));

    private void Place(TenantStatus tenant, string zone)
    {
        string? chosen = Placement.Choose(tenant.Id.Volume, zone, (long)tenant.QuotaBytes, []);
        _nodes.Single(node => node.Name == chosen).Status.Tenants.Add(tenant);
    }
}
