using Npgsql;

namespace Redoubt.Cluster.Tests;

/// <summary>What a transaction had made that died with the compute is gone, in storage too.</summary>
public sealed class DeadTransactionTests
{
    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public async Task Relations_of_a_transaction_that_died_are_gone_and_all_others_stay(int groups)
    {
        await using var cluster = await ClusterTemplate.StartAsync(copies: 1, groups, parameters: new Dictionary<string, string> { ["max_prepared_transactions"] = "5" });
        await cluster.ExecuteAsync("CREATE TABLE kept AS SELECT i FROM generate_series(1, 10000) i");
        await cluster.ExecuteAsync("BEGIN; SAVEPOINT a; CREATE TABLE of_savepoint AS SELECT 1 AS i; RELEASE a; COMMIT");
        await cluster.ExecuteAsync("BEGIN; CREATE TABLE prepared AS SELECT 7 AS i; PREPARE TRANSACTION 'p'");
        await cluster.ExecuteAsync("CREATE INDEX CONCURRENTLY concurrent ON kept (i)");

        // An index gets its file before its transaction has an id; the savepoint's table is of a transaction of its own.
        string[] dead =
        [
            await BeginAsync(cluster, "dead_index", "CREATE INDEX dead_index ON kept (i)"),
            await BeginAsync(cluster, "dead_table", "SAVEPOINT a; CREATE TABLE dead_table AS SELECT i FROM generate_series(1, 10000) i"),
        ];

        await RestartAsync(cluster);
        foreach (string path in dead)
        {
            Assert.True(await cluster.QueryAsync<bool>($"SELECT pg_stat_file('{path}', true) IS NULL"), path + " is still there");
        }

        await cluster.ExecuteAsync("COMMIT PREPARED 'p'");
        await RestartAsync(cluster);
        Assert.Equal("10000 1 7", await cluster.QueryAsync<string>("SELECT (SELECT count(*) FROM kept) || ' ' || (SELECT i FROM of_savepoint) || ' ' || (SELECT i FROM prepared)"));
        Assert.Equal(1, await cluster.QueryAsync<long>("SET enable_seqscan = off; SELECT count(*) FROM kept WHERE i = 5000"));
        if (groups > 1)
        {
            await cluster.VerifyAsync();
        }
    }

    /// <summary>Makes a relation in a transaction that does not end before the compute does; returns its file.</summary>
    private static async Task<string> BeginAsync(TestCluster cluster, string relation, string making)
    {
        var session = await cluster.ConnectAsync();
        await using var command = new NpgsqlCommand($"BEGIN; {making}; SELECT pg_relation_filepath('{relation}')", session);
        string path = (string)(await command.ExecuteScalarAsync())!;

        // Another session's commit makes all log before it durable.
        await cluster.ExecuteAsync("SELECT pg_logical_emit_message(true, 'x', 'x')");
        return path;
    }

    private static async Task RestartAsync(TestCluster cluster)
    {
        await cluster.DrillAsync("kill", "compute");
        await cluster.WaitForAsync("compute", s => s.Processes[0].State == "ready");
    }
}
