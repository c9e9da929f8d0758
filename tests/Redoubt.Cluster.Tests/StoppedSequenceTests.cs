namespace Redoubt.Cluster.Tests;

public sealed class StoppedSequenceTests
{
    [Fact]
    public async Task A_sequence_whose_exact_value_a_clean_stop_has_logged_passes_verification()
    {
        await using var cluster = await ClusterTemplate.StartAsync(copies: 1);
        await cluster.ExecuteAsync("CREATE SEQUENCE s; SELECT nextval('s'), nextval('s')");
        await cluster.DownAndUpAsync();
        await cluster.VerifyAsync();
        Assert.Equal(3, await cluster.QueryAsync<long>("SELECT nextval('s')"));
    }

    [Fact]
    public async Task Saved_unlogged_tables_pass_verification_and_a_replica_does_not_take_them()
    {
        await using var cluster = await ClusterTemplate.StartAsync(copies: 1, replicas: 1);
        await cluster.ExecuteAsync("CREATE UNLOGGED TABLE u (i serial PRIMARY KEY); INSERT INTO u SELECT generate_series(1, 5000)");
        await cluster.DownAndUpAsync();
        await cluster.ExecuteAsync("DELETE FROM u WHERE i > 100");
        await cluster.VerifyAsync();
        Assert.Equal(100, await cluster.QueryAsync<long>("SELECT count(*) FROM u"));

        await cluster.Supervisor.Failover.RunAsync(null, true);
        await cluster.ExecuteAsync("INSERT INTO u VALUES (1)");
        await cluster.VerifyAsync();
        Assert.Equal(1, await cluster.QueryAsync<long>("SELECT count(*) FROM u"));
    }
}
