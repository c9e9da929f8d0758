using Npgsql;
using Redoubt.Processes;

namespace Redoubt.Cluster.Tests;

/// <summary>A replica begins with a checkpoint of its own making (docs/decisions/0113).</summary>
public sealed class ReplicaStartTests
{
    private const string Replica = "replica-0";
    private const string Rows = "SELECT string_agg(what, ' ' ORDER BY what) FROM t";

    [Theory]
    [InlineData(17)]
    [InlineData(18)]
    public async Task A_replica_begins_at_the_end_of_the_log_without_a_checkpoint_and_knows_what_is_under_way(int postgres)
    {
        await using var cluster = await ClusterTemplate.StartAsync(copies: 1, groups: 2, postgres, parameters: new Dictionary<string, string> { ["max_prepared_transactions"] = "5" });
        await cluster.ExecuteAsync("CHECKPOINT");
        await cluster.ExecuteAsync("CREATE TABLE t AS SELECT 'before' AS what; CREATE TABLE locked AS SELECT generate_series(1, 5000)");
        await cluster.ExecuteAsync("BEGIN; SELECT FROM t FOR KEY SHARE; INSERT INTO t VALUES ('prepared'); PREPARE TRANSACTION 'later'");
        await using var open = await cluster.ConnectAsync();
        await AskAsync(open, "BEGIN; LOCK locked; INSERT INTO t VALUES ('open'); SAVEPOINT s; UPDATE t SET what = 'changed' WHERE what = 'before'");
        await cluster.ExecuteAsync("INSERT INTO t VALUES ('younger')");

        // The restore point is a file's first record, and the checkpoint in the file before.
        string end = await cluster.QueryAsync<string>("SELECT pg_switch_wal()::text");
        int checkpointer = await cluster.QueryAsync<int>("SELECT pid FROM pg_stat_activity WHERE backend_type = 'checkpointer'");
        ProcessTree.Pause(checkpointer);
        await cluster.Supervisor.Replicas.AddAsync();

        // On a machine so busy that the primary does not answer in time, it takes the old checkpoint.
        await TestCluster.UntilAsync(async () =>
        {
            bool isNew = await cluster.QueryAsync<bool>($"SELECT redo_lsn >= '{end}' FROM pg_control_checkpoint()", process: Replica);
            _ = isNew ? null : await cluster.DrillAsync("wipe", Replica);
            return isNew;
        }, "a start that replays nothing old");
        ProcessTree.Resume(checkpointer);

        await using (var reader = await cluster.ConnectAsync(process: Replica))
        {
            Assert.Equal("55P03", (await Assert.ThrowsAsync<PostgresException>(() => AskAsync(reader, "SET lock_timeout = 50; SELECT FROM locked"))).SqlState);
            Assert.Equal("before younger", await AskAsync(reader, "BEGIN ISOLATION LEVEL REPEATABLE READ; " + Rows));

            // The next one asks for the file from its beginning.
            Assert.True(ProcessTree.Signal(await cluster.QueryAsync<int>("SELECT pid FROM pg_stat_wal_receiver", process: Replica), ProcessTree.Terminate));
            await AskAsync(open, "COMMIT");
            await cluster.ExecuteAsync("COMMIT PREPARED 'later'");
            await TestCluster.UntilAsync(async () => await cluster.QueryAsync<string>(Rows, process: Replica) == "changed open prepared younger", "the commits");
            Assert.Equal("before younger", await AskAsync(reader, Rows));
        }

        await cluster.VerifyAsync();
    }

    [Fact]
    public async Task It_says_that_it_waits_for_many_subtransactions_and_begins_when_they_have_ended()
    {
        await using var cluster = await ClusterTemplate.StartAsync(copies: 1);

        // It would log the running transactions by itself.
        int backgroundWriter = await cluster.QueryAsync<int>("SELECT pid FROM pg_stat_activity WHERE backend_type = 'background writer'");
        ProcessTree.Pause(backgroundWriter);
        await cluster.ExecuteAsync("CREATE TABLE t (i int)");
        await using var open = await cluster.ConnectAsync();
        await AskAsync(open, $"BEGIN; {ManySubtransactions("t")}; CHECKPOINT");

        var adding = cluster.Supervisor.Replicas.AddAsync();
        await cluster.WaitForAsync("the reason", s => s.Processes.Any(p => p.Message?.Contains("more than 64 subtransactions", StringComparison.Ordinal) == true));
        await AskAsync(open, "COMMIT");
        await adding;
        Assert.Equal(100, await cluster.QueryAsync<long>("SELECT count(*) FROM t", process: Replica));
        ProcessTree.Resume(backgroundWriter);
    }

    /// <summary>Inserts a hundred numbers, each in a subtransaction: more than a snapshot names.</summary>
    internal static string ManySubtransactions(string table) =>
        $"DO $$ BEGIN FOR i IN 1..100 LOOP BEGIN INSERT INTO {table} VALUES (i); EXCEPTION WHEN unique_violation THEN NULL; END; END LOOP; END $$";

    private static async Task<object?> AskAsync(NpgsqlConnection connection, string sql)
    {
        await using var command = new NpgsqlCommand(sql, connection);
        return await command.ExecuteScalarAsync();
    }
}
