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
}
