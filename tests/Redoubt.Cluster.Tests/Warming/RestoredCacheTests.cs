using Redoubt.Tools.Bench;
using static Redoubt.Cluster.Tests.Commands;

namespace Redoubt.Cluster.Tests.Warming;

/// <summary>The working set of a snapshot's source.</summary>
public sealed class RestoredCacheTests
{
    [Fact]
    public async Task A_cluster_restored_from_a_snapshot_warms_itself_with_the_pages_that_its_source_uses()
    {
        await using var clusters = new CommandClusters();
        await ClusterTemplate.UpAsync(clusters.Dir("source"));
        await clusters.SqlAsync("source", """
            CREATE TABLE t (i int, pad text) WITH (fillfactor = 10);
            INSERT INTO t SELECT i, repeat('x', 120) FROM generate_series(1, 20000) i;
            SELECT count(*) FROM t
            """);
        await UntilAsync(clusters, "source", "redoubt_working_set_pages", 3_000);
        await clusters.OnAsync("source", "snapshot", "create", "now");
        await DrillAsync(clusters.Dir("source"), "stop", "compute");
        await SucceedAsync(["snapshot", "restore", "now", "--dir", clusters.Dir("source"), .. clusters.As("copy")]);

        await UntilAsync(clusters, "copy", "redoubt_cache_warmed_pages_total", 2_000);
        Assert.Equal("200010000", await clusters.SqlAsync("copy", "SELECT sum(i) FROM t"));
    }

    private static async Task UntilAsync(CommandClusters clusters, string name, string metric, int least)
    {
        using var http = new HttpClient();
        string? uri = (await clusters.StatusAsync(name)).Processes.Single(p => p.Name == "compute").Metrics;
        await TestCluster.UntilAsync(async () => MetricsText.Parse(await http.GetStringAsync(uri))[metric] >= least, $"{metric} of {name}");
    }
}
