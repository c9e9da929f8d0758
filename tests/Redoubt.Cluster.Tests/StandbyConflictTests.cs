using System.Diagnostics;
using Npgsql;

namespace Redoubt.Cluster.Tests;

/// <summary>When the primary removes what a replica's query still sees: as on any hot standby, somebody has to wait or to give way.</summary>
public sealed class StandbyConflictTests
{
    private const int DelayMs = 1500;

    /// <summary>The size in the WAL of the record that <see cref="ReplayedAsync"/> writes.</summary>
    private const int MarkerBytes = 56;

    private static Dictionary<string, string> Parameters(string feedback) => new()
    {
        ["hot_standby_feedback"] = feedback, ["wal_receiver_status_interval"] = "1", ["max_standby_streaming_delay"] = $"{DelayMs}", ["autovacuum"] = "off",
        ["synchronous_standby_names"] = "*", ["synchronous_commit"] = "local", // whoever waits for standbys never waits for the agent's connection
    };

    [Fact]
    public async Task With_feedback_the_primary_keeps_the_rows_and_without_the_replay_waits_as_long_as_it_may()
    {
        await using var cluster = await ClusterTemplate.StartAsync(copies: 1, replicas: 1, parameters: Parameters("on"));

        // No DDL follows the reader's snapshot: any session could prune the dead catalog rows, and that is a conflict too.
        // CREATE TABLE AS would leave empty pages at the end, which never become all-visible.
        await cluster.ExecuteAsync("CREATE TABLE much (x text); CREATE TABLE t (i int); INSERT INTO t SELECT generate_series(1, 1000)");
        await ReplayedAsync(cluster);
        await using var reader = await cluster.ConnectAsync(process: "replica-0");
        await using var read = new NpgsqlCommand("BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT count(*) FROM t", reader);
        Assert.Equal(1000L, await read.ExecuteScalarAsync());
        read.CommandText = "SELECT pg_snapshot_xmin(pg_current_snapshot())::text";
        string xmin = (string)(await read.ExecuteScalarAsync())!;
        await TestCluster.UntilAsync(
            async () => await cluster.QueryAsync<long>($"SELECT count(*) FROM pg_stat_replication WHERE backend_xmin::text = '{xmin}'") == 1, "the primary to know what the replica needs");

        // Rows are kept; a truncation would take a lock that no feedback holds back. Much more log than fits the socket that nobody reads.
        await cluster.ExecuteAsync("INSERT INTO much SELECT repeat('x', 500) FROM generate_series(1, 20000)");
        await cluster.ExecuteAsync("DELETE FROM t WHERE i > 10");
        await cluster.ExecuteAsync("VACUUM (TRUNCATE off) t");
        await ReplayedAsync(cluster);
        read.CommandText = "SELECT count(*) FROM t";
        Assert.Equal(1000L, await read.ExecuteScalarAsync());
        Assert.Equal(0L, await cluster.QueryAsync<long>("SELECT count(*) FROM pg_stat_replication WHERE sync_state = 'sync'"));

        // The same query is in the way now.
        await cluster.SetParametersAsync(Parameters("off"));
        await TestCluster.UntilAsync(async () => await cluster.QueryAsync<long>("SELECT count(*) FROM pg_stat_replication") == 0, "the primary to keep nothing any more");
        long began = await RestartDelayAsync(cluster);
        await TestCluster.UntilAsync(
            async () =>
            {
                // A walsender leaves pg_stat_replication before it gives up its xmin, and VACUUM skips a page that is pinned.
                await cluster.ExecuteAsync("VACUUM (TRUNCATE off) t");
                return await cluster.QueryAsync<bool>("SELECT relallvisible = relpages FROM pg_class WHERE oid = 't'::regclass");
            },
            "VACUUM to remove the rows");
        await Wait.ForAsync("the replay to give up waiting", ReplayedAsync(cluster), patience: TimeSpan.FromSeconds(60));
        Assert.InRange(Stopwatch.GetElapsedTime(began).TotalMilliseconds, DelayMs * 0.9, double.MaxValue);
        Assert.Equal("40001", (await Assert.ThrowsAsync<PostgresException>(() => read.ExecuteScalarAsync())).SqlState);
        Assert.Equal(10L, await cluster.QueryAsync<long>("SELECT count(*) FROM t", process: "replica-0"));

        // PostgreSQL sends all log to a standby before it ends, and the agent's connection reads none.
        await cluster.SetParametersAsync(Parameters("on"));
        await using var other = await cluster.ConnectAsync(process: "replica-0");
        await using var hold = new NpgsqlCommand("BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT count(*) FROM t", other);
        await hold.ExecuteNonQueryAsync();
        await TestCluster.UntilAsync(async () => await cluster.QueryAsync<long>("SELECT count(*) FROM pg_stat_replication") == 1, "the primary to keep rows again");
        await cluster.ExecuteAsync("INSERT INTO much SELECT * FROM much");
        await cluster.Supervisor.Failover.RunAsync(to: null, isPlanned: true);
        await TestCluster.UntilAsync(
            () => Task.FromResult(cluster.LogOf("compute").Contains("Stopped; the WAL is durable", StringComparison.Ordinal)), "the old primary to stop");
        Assert.DoesNotContain("did not stop within", cluster.LogOf("compute"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_first_client_of_a_new_primary_cannot_remove_what_a_replica_sees()
    {
        await using var cluster = await ClusterTemplate.StartAsync(copies: 1, replicas: 2, parameters: Parameters("on"));
        await cluster.ExecuteAsync("CREATE TABLE t AS SELECT i FROM generate_series(1, 1000) i");
        await ReplayedAsync(cluster);
        await using var reader = await cluster.ConnectAsync(process: "replica-0");
        await using var read = new NpgsqlCommand("BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT count(*) FROM t", reader);
        Assert.Equal(1000L, await read.ExecuteScalarAsync());
        const string Kept = "SELECT count(*) FROM pg_stat_replication WHERE backend_xmin IS NOT NULL";
        await TestCluster.UntilAsync(async () => await cluster.QueryAsync<long>(Kept) == 1, "the primary to know what the replica needs");
        await cluster.ExecuteAsync("DELETE FROM t");
        foreach (var replace in new Func<Task>[] { () => cluster.DrillAsync("kill", "compute"), () => cluster.Supervisor.Failover.RunAsync("replica-1", isPlanned: true) })
        {
            // Vacuums from the old primary's last moment to the new one's first.
            const string Started = "SELECT pg_postmaster_start_time()";
            var before = await cluster.QueryAsync<DateTime>(Started);
            var replacing = replace();
            await TestCluster.UntilAsync(
                async () =>
                {
                    try
                    {
                        await cluster.ExecuteAsync("VACUUM (TRUNCATE off) t");
                        return await cluster.QueryAsync<DateTime>(Started) != before;
                    }
                    catch (NpgsqlException)
                    {
                        return false;
                    }
                },
                "a new primary");
            await cluster.ExecuteAsync("VACUUM (TRUNCATE off) t");
            await replacing;
            await ReplayedAsync(cluster);
            read.CommandText = "SELECT count(*) FROM t";
            Assert.Equal(1000L, await read.ExecuteScalarAsync());
        }
    }

    /// <summary>Returns a timestamp that is no later than the one from which the replica counts <c>max_standby_streaming_delay</c>.</summary>
    /// <remarks>It counts from the last time that replay had caught up with the newest piece of WAL (<c>XLogReceiptTime</c>, xlogrecovery.c). If two
    /// pieces arrive before replay wakes, the idle time before them counts too. A single record that finds replay idle always restarts the count.</remarks>
    private static async Task<long> RestartDelayAsync(TestCluster cluster)
    {
        long began = 0;
        await TestCluster.UntilAsync(
            async () =>
            {
                string from = await cluster.QueryAsync<string>("SELECT pg_last_wal_replay_lsn()::text", process: "replica-0");
                began = Stopwatch.GetTimestamp();
                await ReplayedAsync(cluster);
                return await cluster.QueryAsync<bool>($"SELECT pg_last_wal_receive_lsn() - '{from}' = {MarkerBytes}", process: "replica-0");
            },
            "one record to reach the replica alone");
        return began;
    }

    /// <summary>Writes and flushes a marker, and waits for its replay: VACUUM returns before its WAL is flushed.</summary>
    private static async Task ReplayedAsync(TestCluster cluster)
    {
        string lsn = await cluster.QueryAsync<string>("SELECT pg_logical_emit_message(false, 'x', '', flush => true)::text");
        await Wait.UntilAsync($"the replica to replay {lsn}", () => new Skipping.ReplicaProbe(cluster, "replica-0").HasReplayedAsync(lsn));
    }
}
