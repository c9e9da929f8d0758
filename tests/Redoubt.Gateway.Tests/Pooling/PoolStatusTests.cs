using Redoubt.Control.Resources;
using Redoubt.Control.Status;

namespace Redoubt.Gateway.Tests.Pooling;

/// <summary>A gateway's report is bounded.</summary>
public sealed class PoolStatusTests
{
    [Fact]
    public void The_totals_count_the_pools_that_a_report_does_not_list()
    {
        var pools = Enumerable.Range(0, 150).Select(n => new PoolReport { Database = $"d{n}", Role = "app", Waiting = 1, Pinned = 2 });
        var report = new PoolStatus(IsOn: true, [.. pools], []).AddTo(new GatewayReport());
        var totals = GatewayTotals.Pooling(size: 20, [report, report], most: 1000);
        Assert.Equal((300, 600, GatewayReport.MaxListed), (totals.Waiting, totals.Pinned, totals.Pools!.Count));
    }
}
