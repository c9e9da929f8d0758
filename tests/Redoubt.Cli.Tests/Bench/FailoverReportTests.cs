using Redoubt.Tools.Bench;
using Redoubt.Tools.Bench.Failover;

namespace Redoubt.Cli.Tests.Bench;

public sealed class FailoverReportTests
{
    [Fact]
    public void A_row_is_the_median_of_its_rounds_and_all_lost_nodes_share_the_one_time_until_NotReady()
    {
        var report = new BenchReport("failover");
        FailoverReport.Fill(report,
        [
            new(FailoverSample.PodDeleted, 3, 2, 5, 100),
            new(FailoverSample.PodDeleted, 1, 1, 4, 100),
            new(FailoverSample.PodDeleted, 1.5, 1, 6, 100),
            new(FailoverSample.NodeCutOff, 8, 8, 50, 100),
            new(FailoverSample.NodeCutOff, 12, 12, null, 100),
            new(FailoverSample.NodeWithOperator, 20, 20, null, 100),
        ]);

        Assert.Equal(
            [("pod deleted", 1.5, 5, 0.3), ("node cut off", 10, 50, 0.2), ("node with the leading operator", 20, 50, 0.4)],
            report.Rows.Where(row => row.Of is null).Select(row => (row.Name, row.Redoubt!.Value, row.Peer!.Value, row.Ratio!.Value)));
        Assert.Contains(report.Rows, row => row is { Of: "pod deleted", Redoubt: 3, Peer: 3, PeerName: "target" });
    }
}
