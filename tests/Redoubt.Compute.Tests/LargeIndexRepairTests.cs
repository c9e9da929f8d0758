using Redoubt.Compute.Repairs;
using Redoubt.Protocol;

namespace Redoubt.Compute.Tests;

/// <summary>A copied BRIN index that is too large to rebuild before the first client answers no query until it is rebuilt.</summary>
[Full]
public sealed class LargeIndexRepairTests
{
    [Fact]
    public async Task An_index_that_is_not_rebuilt_is_not_used()
    {
        const string Plan = "SET enable_seqscan = off; EXPLAIN (FORMAT JSON) SELECT FROM t WHERE n = 1";
        await using var volume = await RealVolume.StartFromTemplateAsync(VolumeShape.ForCopies(1));
        var agent = await volume.StartAgentAsync("compute");
        await agent.ExecuteAsync("CREATE TABLE t AS SELECT generate_series(1, 1000) AS n; CREATE INDEX ranges ON t USING brin (n)");

        await agent.ExecuteAsync(PageRepair.IndexCommand("'ranges'::regclass", mostTableBytes: 0));
        Assert.DoesNotContain("ranges", await agent.QueryAsync(Plan), StringComparison.Ordinal);

        await agent.ExecuteAsync("REINDEX INDEX CONCURRENTLY ranges");
        Assert.Contains("ranges", await agent.QueryAsync(Plan), StringComparison.Ordinal);
    }
}
