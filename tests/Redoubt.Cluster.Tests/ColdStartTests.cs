namespace Redoubt.Cluster.Tests;

/// <summary>A cold start costs the same whatever the size of the data, and replays nothing.</summary>
public sealed class ColdStartTests
{
    [Fact, Quick]
    public async Task A_cold_start_replays_nothing_and_fetches_only_what_is_touched()
    {
        await using var cluster = await ClusterTemplate.StartAsync(copies: 1);
        cluster.Supervisor.SetComputeVariable("REDOUBT_CACHE_WARMING", "0");
        await cluster.ExecuteAsync("CREATE TABLE small (i int)");
        double before = await ColdStartAsync(cluster);
        await cluster.ExecuteAsync("CREATE TABLE big AS SELECT i, repeat(md5(i::text), 60) AS pad FROM generate_series(1, 52000) i");
        long bytes = await cluster.QueryAsync<long>("SELECT pg_total_relation_size('big')");
        Assert.True(bytes > 100_000_000);
        double after = await ColdStartAsync(cluster);
        double limit = (4 * before) + 2_000;
        TestContext.Current.SendDiagnosticMessage($"cold start: {before:0} ms empty, {after:0} ms with {bytes >> 20} MiB");

        var status = await cluster.StatusAsync();
        Assert.InRange(status.Network!.PageBytesReceived, 1, 30_000_000);
        Assert.True(await cluster.QueryAsync<bool>("SELECT pad = repeat(md5('52000'), 60) FROM big WHERE ctid > '(12900,0)' AND i = 52000"));

        // Other work on the machine can delay any one start; a cost of the data would be in each.
        for (int more = 0; after > limit && more < 3; more++)
        {
            after = await ColdStartAsync(cluster);
        }

        Assert.InRange(after, 1, limit);
        Assert.DoesNotContain("redo starts at", cluster.LogOf("compute"), StringComparison.Ordinal);
        Assert.DoesNotContain("automatic recovery", cluster.LogOf("compute"), StringComparison.Ordinal);
    }

    /// <summary>Milliseconds that the agent reports for its start, after a wipe.</summary>
    private static async Task<double> ColdStartAsync(TestCluster cluster)
    {
        await cluster.DrillAsync("wipe", "compute");
        var status = await cluster.WaitForAsync("compute", s => s.Processes[0].State == "ready");
        double took = status.Processes[0].StartedMs!.Values.Sum();
        Assert.InRange(took, 1, 60_000);
        return took;
    }
}
