using Npgsql;

namespace Redoubt.Cluster.Tests.Skipping;

/// <summary>A replica skips the records of pages that it does not hold, and its clients cannot tell.</summary>
public sealed class SkippingTests
{
    private const string Rows = "SELECT i, i % 500, md5(i::text) FROM generate_series(1, 20000) i";

    private const string Schema = $"""
        {ReplicaProbe.Extensions}
        CREATE TABLE unread (id int PRIMARY KEY, kind int, pad text); CREATE INDEX unread_kind ON unread (kind);
        CREATE TABLE partly (LIKE unread); ALTER TABLE partly ADD PRIMARY KEY (id);
        CREATE TABLE paused (LIKE unread); CREATE TABLE held (LIKE unread); CREATE TABLE pruned (LIKE unread);
        CREATE TABLE emptied (LIKE unread); CREATE TABLE shown (LIKE unread);
        INSERT INTO unread {Rows}; INSERT INTO partly {Rows}; INSERT INTO paused {Rows}; INSERT INTO held {Rows};
        INSERT INTO pruned {Rows}; INSERT INTO emptied {Rows}; INSERT INTO shown {Rows} LIMIT 10;
        CREATE TABLE indexed (id int) WITH (fillfactor = 50); INSERT INTO indexed SELECT generate_series(1, 300);
        CREATE INDEX indexed_id ON indexed (id); ALTER TABLE indexed SET (fillfactor = 100);
        """;

    [Theory]
    [InlineData(17, 3)]
    [InlineData(18, 1)]
    [InlineData(19, 1)]
    public async Task Ordinary_changes_fetch_nothing_and_queries_behave_as_on_any_standby(int postgres, int groups)
    {
        await using var cluster = await ClusterTemplate.StartAsync(copies: 1, groups, postgres, parameters: Parameters(delayMs: 0));
        await cluster.ExecuteAsync(Schema);
        await cluster.ExecuteAsync("VACUUM (FREEZE) unread, partly, paused, held, pruned, emptied, shown");

        // A replica whose primary is slow to log a snapshot replays from the last checkpoint, and would create the tables' pages.
        await cluster.ExecuteAsync("CHECKPOINT");
        var replica = await ReplicaProbe.AddAsync(cluster, "replica-0");

        await UnreadPagesAreNotFetchedAsync(cluster, replica);
        await HalvesOfRecordsAreSkippedAsync(cluster, replica);
        await SkippedRecordsCancelOldSnapshotsAsync(cluster, replica);

        // Without a delay, the statement that resumes the replay is cancelled by it.
        await cluster.SetParametersAsync(Parameters(delayMs: -1));
        await TestCluster.UntilAsync(
            async () => await replica.QueryAsync<string>("SHOW max_standby_streaming_delay") == "-1", "the reload");
        await QueriesEndWhileReplayIsPausedAsync(cluster, replica);
        await CursorsOutliveVacuumAsync(cluster, replica);
        await PromotedReplicaIsRightAsync(cluster, replica);
    }

    [Fact]
    public async Task With_skipping_off_every_record_is_replayed()
    {
        await using var cluster = await ClusterTemplate.StartAsync(copies: 1, parameters: Parameters(delayMs: 0));
        await cluster.ExecuteAsync($"{ReplicaProbe.Extensions} CREATE TABLE t (id int, kind int, pad text); INSERT INTO t {Rows}");
        var replica = await ReplicaProbe.AddAsync(cluster, "replica-0", skips: false);
        await cluster.ExecuteAsync("DELETE FROM t WHERE id % 10 = 0");
        await replica.CatchUpAsync();
        Assert.Equal(await BlocksAsync(cluster, "t"), (await replica.HeldAsync("t")).Length);
        Assert.Equal(0, await replica.SkippedAsync());
        await replica.AssertSamePagesAsync("t");
    }

    private static Dictionary<string, string> Parameters(int delayMs) =>
        new() { ["autovacuum"] = "off", ["max_standby_streaming_delay"] = $"{delayMs}" };

    private static Task<long> BlocksAsync(TestCluster cluster, string relation) =>
        cluster.QueryAsync<long>($"SELECT pg_relation_size('{relation}') / 8192");

    private static async Task VacuumAsync(TestCluster cluster, string table)
    {
        await cluster.ExecuteAsync(TestCluster.AwaitOlderSnapshots);
        await cluster.ExecuteAsync($"VACUUM (TRUNCATE off, INDEX_CLEANUP on) {table}");
    }

    private static async Task<object?> RunAsync(NpgsqlConnection connection, string sql)
    {
        await using var command = new NpgsqlCommand(sql, connection);
        return await command.ExecuteScalarAsync();
    }

    private static async Task UnreadPagesAreNotFetchedAsync(TestCluster cluster, ReplicaProbe replica)
    {
        long blocks = await BlocksAsync(cluster, "unread"), indexBlocks = await BlocksAsync(cluster, "unread_pkey");
        await cluster.ExecuteAsync("SELECT FROM unread WHERE id % 70 = 0 FOR UPDATE");
        await cluster.ExecuteAsync("UPDATE unread SET kind = kind + 1 WHERE id % 5 = 0"); // across pages, into new ones; splits
        await cluster.ExecuteAsync("DELETE FROM unread WHERE id % 7 = 0");
        await VacuumAsync(cluster, "unread");
        await cluster.ExecuteAsync("UPDATE unread SET pad = 'hot' WHERE id % 11 = 0");
        await cluster.ExecuteAsync("INSERT INTO unread SELECT i, 7, '' FROM generate_series(19900, 23000) i ON CONFLICT DO NOTHING");
        await cluster.ExecuteAsync("COPY unread FROM PROGRAM 'seq -f %g,7,copied 30000 33000' (FORMAT csv)");
        await cluster.ExecuteAsync("DELETE FROM unread WHERE id BETWEEN 5000 AND 8000"); // whole index pages go
        await VacuumAsync(cluster, "unread");
        await cluster.ExecuteAsync("DELETE FROM unread WHERE id % 300 = 1");
        await replica.CatchUpAsync();

        Assert.True(await BlocksAsync(cluster, "unread_pkey") > indexBlocks, "no page was split");
        Assert.Empty(await replica.HeldAsync("unread", below: blocks));
        Assert.DoesNotContain(await replica.HeldAsync("unread_pkey"), block => block > 0); // VACUUM writes the metapage anew
        Assert.DoesNotContain(await replica.HeldAsync("unread_kind"), block => block > 0);
        Assert.InRange(await replica.SkippedAsync(), 10_000, double.MaxValue);
        await replica.AssertSamePagesAsync("unread", "unread_pkey", "unread_kind");
    }

    /// <summary>Updates lead from held pages to others and back, and splits of leaves that are not held reach a root that is.</summary>
    private static async Task HalvesOfRecordsAreSkippedAsync(TestCluster cluster, ReplicaProbe replica)
    {
        long blocks = await BlocksAsync(cluster, "partly");
        long root = await replica.QueryAsync<long>("SELECT root FROM bt_metap('partly_pkey')");
        await replica.QueryAsync<long>($"SELECT pg_prewarm('partly_pkey', 'buffer', 'main', {root}, {root})");
        await replica.QueryAsync<long>($"SELECT count(get_raw_page('partly', b)) FROM generate_series(0, {blocks} - 1, 2) b");
        long[] held = await replica.HeldAsync("partly");
        Assert.Equal((blocks + 1) / 2, held.Length);

        await cluster.ExecuteAsync("DELETE FROM partly WHERE id > 10000 AND id % 2 = 0");
        await VacuumAsync(cluster, "partly");
        await cluster.ExecuteAsync("UPDATE partly SET pad = pad || '+' WHERE id <= 10000");
        await replica.CatchUpAsync();
        Assert.Equal(held, await replica.HeldAsync("partly", below: blocks));
        Assert.Equal([0, root], await replica.HeldAsync("partly_pkey"));
        await replica.AssertSamePagesAsync("partly", "partly_pkey");
    }

    /// <summary>Each of the three kinds of record that conflict with snapshots, on pages that the replica never has.</summary>
    private static async Task SkippedRecordsCancelOldSnapshotsAsync(TestCluster cluster, ReplicaProbe replica)
    {
        (string Relation, string[] Statements)[] cases =
        [
            ("pruned", ["DELETE FROM pruned WHERE id = 1", "SELECT count(*) FROM pruned"]),
            ("shown", ["INSERT INTO shown VALUES (0)", "VACUUM shown"]),
            ("indexed_id",
            [
                "DELETE FROM indexed WHERE id < 100",
                "SET enable_seqscan = off; SET enable_bitmapscan = off; SELECT count(*) FROM indexed WHERE id < 100",
                "INSERT INTO indexed SELECT generate_series(301, 450)",
            ]),
        ];
        foreach (var (relation, statements) in cases)
        {
            await using var reader = await cluster.ConnectAsync(process: replica.Name);
            await RunAsync(reader, "BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT 1");
            foreach (string statement in statements)
            {
                await cluster.ExecuteAsync(TestCluster.AwaitOlderSnapshots);
                await cluster.ExecuteAsync(statement);
            }

            await replica.CatchUpAsync();
            var error = await Assert.ThrowsAsync<PostgresException>(() => RunAsync(reader, "SELECT 1"));
            Assert.Equal((relation, "40001"), (relation, error.SqlState));
            Assert.Empty(await replica.HeldAsync(relation));
        }
    }

    private static async Task QueriesEndWhileReplayIsPausedAsync(TestCluster cluster, ReplicaProbe replica)
    {
        await cluster.ExecuteAsync("UPDATE paused SET kind = -1 WHERE id % 10 = 0");
        await replica.CatchUpAsync();
        await replica.QueryAsync<string>("SELECT pg_wal_replay_pause()::text");
        await TestCluster.UntilAsync(() => replica.QueryAsync<bool>("SELECT pg_get_wal_replay_pause_state() = 'paused'"), "the pause");
        await cluster.ExecuteAsync("DELETE FROM paused WHERE kind = -1");
        await VacuumAsync(cluster, "paused");
        string end = await replica.FlushAsync();
        await TestCluster.UntilAsync(() => replica.QueryAsync<bool>($"SELECT pg_last_wal_receive_lsn() >= '{end}'"), "the WAL to arrive");

        const string Changed = "SELECT count(*) FROM paused WHERE kind = -1";
        Assert.Equal(2000, await replica.QueryAsync<long>(Changed));
        await replica.QueryAsync<string>("SELECT pg_wal_replay_resume()::text");
        await replica.CatchUpAsync();
        Assert.Equal(0, await replica.QueryAsync<long>(Changed));
    }

    /// <summary>The replay waits for the cursor, which goes on through pages whose deletions were skipped.</summary>
    private static async Task CursorsOutliveVacuumAsync(TestCluster cluster, ReplicaProbe replica)
    {
        await using var reader = await cluster.ConnectAsync(process: replica.Name);
        await RunAsync(reader, "BEGIN; DECLARE c CURSOR FOR SELECT id FROM held; MOVE 1 IN c");
        double skipped = await replica.SkippedAsync();
        await cluster.ExecuteAsync("DELETE FROM held");
        await VacuumAsync(cluster, "held");
        string end = await replica.FlushAsync();
        const string Waits = "SELECT count(*) = 1 FROM pg_stat_activity WHERE wait_event = 'RecoveryConflictSnapshot'";
        await TestCluster.UntilAsync(() => replica.QueryAsync<bool>(Waits), "the replay to wait for the cursor");
        Assert.InRange(await replica.SkippedAsync() - skipped, 10_000, double.MaxValue);

        await using var rest = new NpgsqlCommand("MOVE ALL IN c", reader);
        Assert.Equal(19_999, await rest.ExecuteNonQueryAsync());
        Assert.False(await replica.HasReplayedAsync(end));
        await RunAsync(reader, "COMMIT");
        await replica.CatchUpAsync();
        Assert.Equal(0, await replica.QueryAsync<long>("SELECT count(*) FROM held"));
    }

    /// <summary>It also finds the free space that skipped records have made.</summary>
    private static async Task PromotedReplicaIsRightAsync(TestCluster cluster, ReplicaProbe replica)
    {
        await cluster.ExecuteAsync("DELETE FROM emptied WHERE id % 100 <> 0");
        await VacuumAsync(cluster, "emptied");
        await cluster.ExecuteAsync("UPDATE pruned SET kind = 1 WHERE id % 3 = 0");
        await replica.CatchUpAsync();
        Assert.Empty(await replica.HeldAsync("emptied"));
        const string Digest = "SELECT md5(string_agg(r::text, ';' ORDER BY r)) FROM (TABLE emptied UNION ALL TABLE pruned) r";
        string expected = await cluster.QueryAsync<string>(Digest);
        long blocks = await BlocksAsync(cluster, "emptied");

        await cluster.Supervisor.Failover.RunAsync(replica.Name, isPlanned: true);
        Assert.Equal(expected, await cluster.QueryAsync<string>(Digest));
        await cluster.ExecuteAsync($"INSERT INTO emptied {Rows} LIMIT 15000");
        Assert.Equal(blocks, await BlocksAsync(cluster, "emptied"));
        await cluster.VerifyAsync();
    }
}
