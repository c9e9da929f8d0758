using System.Text.Json.Nodes;
using Npgsql;
using Redoubt.Local;
using Redoubt.Wal;

namespace Redoubt.Cluster.Tests;

/// <summary>A replica shows a moment of the past, and stays there (docs/decisions/0114).</summary>
public sealed class PastTests
{
    [Fact]
    public async Task The_past_can_be_read_while_the_cluster_goes_on()
    {
        await using var cluster = await ClusterTemplate.StartAsync(copies: 1, groups: 2);
        await cluster.ExecuteAsync("CREATE TABLE t AS SELECT i FROM generate_series(1, 5000) i");

        // In the middle of a transaction, which that moment shows as not committed.
        await using var connection = await cluster.ConnectAsync();
        await using var command = new NpgsqlCommand("BEGIN; DELETE FROM t WHERE i > 10", connection);
        await command.ExecuteNonQueryAsync();
        await cluster.ExecuteAsync("CREATE TABLE other ()");
        string lsn = await cluster.QueryAsync<string>("SELECT pg_current_wal_flush_lsn()::text");
        string time = await cluster.QueryAsync<string>("SELECT to_char(clock_timestamp() AT TIME ZONE 'UTC', 'YYYY-MM-DD\"T\"HH24:MI:SS.US\"Z\"')");
        command.CommandText = "COMMIT";
        await command.ExecuteNonQueryAsync();
        await cluster.ExecuteAsync("DROP TABLE t; CREATE TABLE t (j text)");
        await cluster.ExecuteAsync("VACUUM");

        foreach (string moment in (string[])[lsn, time])
        {
            string replica = await ShowAsync(cluster, moment);
            Assert.Equal(5000 * 5001L / 2, await cluster.QueryAsync<long>("SELECT sum(i) FROM t", process: replica));
        }

        var refused = await Assert.ThrowsAsync<CliException>(() => cluster.Supervisor.Replicas.AddAsync("FF/0"));
        Assert.Contains("the WAL ends at", refused.Message, StringComparison.Ordinal);
        Assert.Contains("did not exist yet", (await Assert.ThrowsAsync<CliException>(() => ShowAsync(cluster, "0/10"))).Message, StringComparison.Ordinal);
        Assert.Equal([lsn, time], (await cluster.StatusAsync()).Processes.Where(p => p.Role == "replica").Select(p => p.AsOf));
    }

    [Fact]
    public async Task The_primary_keeps_no_rows_for_the_past()
    {
        await using var cluster = await ClusterTemplate.StartAsync(
            copies: 1, parameters: new Dictionary<string, string> { ["hot_standby_feedback"] = "on", ["wal_receiver_status_interval"] = "1s" });
        await cluster.ExecuteAsync("CREATE TABLE t AS SELECT generate_series(1, 1000) i");
        string past = await ShowAsync(cluster, await cluster.QueryAsync<string>("SELECT pg_current_wal_flush_lsn()::text"));
        await cluster.ExecuteAsync("DELETE FROM t");
        string deleted = await cluster.QueryAsync<string>("SELECT pg_current_xact_id()::text");

        // When what a younger replica needs has reached the primary, the older one's would have, too.
        await cluster.Supervisor.Replicas.AddAsync();
        await TestCluster.UntilAsync(
            () => cluster.QueryAsync<bool>($"SELECT EXISTS (SELECT FROM pg_stat_replication WHERE backend_xmin::text::bigint >= {deleted})"), "feedback of the replica that follows");
        await TestCluster.UntilAsync(
            async () =>
            {
                await cluster.ExecuteAsync("VACUUM t");
                return await cluster.QueryAsync<long>("SELECT pg_relation_size('t')") == 0;
            },
            "the rows to go");
        Assert.Equal(1000, await cluster.QueryAsync<long>("SELECT count(*) FROM t", process: past));
    }

    [Fact]
    public async Task On_a_quiet_cluster_a_time_is_shown_as_it_was_or_refused()
    {
        await using var cluster = await ClusterTemplate.StartAsync(copies: 1, parameters: new Dictionary<string, string> { ["autovacuum"] = "off" });
        ((Dictionary<string, string>)cluster.Supervisor.Definitions.Single(d => d.Name == "compute").Environment)["REDOUBT_HORIZON_AGE_MS"] = "1000";
        await cluster.DrillAsync("kill", "compute");
        await cluster.ExecuteAsync("CREATE TABLE t AS SELECT 1 AS i");
        string forgotten = DateTimeOffset.UtcNow.ToString("O");
        await cluster.ExecuteAsync("UPDATE t SET i = 2");
        await cluster.ExecuteAsync("CHECKPOINT");
        long updated = await cluster.QueryAsync<long>("SELECT (pg_current_wal_flush_lsn() - '0/0')::bigint");

        // So much log, without a commit, moves the horizon at once; its next step is half a minute away.
        await cluster.ExecuteAsync("SELECT pg_logical_emit_message(false, 'x', repeat('x', 17 << 20), true)");
        await TestCluster.UntilAsync(async () => await PersistedAsync(cluster, 0, "horizon") > updated, "the horizon to pass the update");
        var refused = await Assert.ThrowsAsync<CliException>(() => cluster.Supervisor.Replicas.AddAsync(forgotten));
        Assert.Contains("does not reach back", refused.Message, StringComparison.Ordinal);

        string beforeMistake = DateTimeOffset.UtcNow.ToString("O");
        await cluster.ExecuteAsync("DROP TABLE t");
        string replica = await ShowAsync(cluster, beforeMistake);
        Assert.Equal(2, await cluster.QueryAsync<int>("SELECT i FROM t", process: replica));
    }

    [Theory]
    [InlineData(17)]
    [InlineData(18)]
    public async Task Nothing_that_was_under_way_at_that_moment_is_waited_for(int postgres)
    {
        await using var cluster = await ClusterTemplate.StartAsync(copies: 1, postgres: postgres, parameters: new Dictionary<string, string> { ["max_prepared_transactions"] = "1" });
        await cluster.ExecuteAsync("CREATE TABLE dropped AS SELECT 1 AS i; CREATE TABLE emptied AS SELECT 20 AS i; CREATE TABLE filled AS SELECT 300 AS i");
        await cluster.ExecuteAsync("BEGIN; TRUNCATE emptied; PREPARE TRANSACTION 'later'");
        await using var connection = await cluster.ConnectAsync();
        await using var command = new NpgsqlCommand($"BEGIN; DROP TABLE dropped; {ReplicaStartTests.ManySubtransactions("filled")}; CHECKPOINT", connection);
        await command.ExecuteNonQueryAsync();

        // One in the middle of a page, one where a file ends.
        string inside = await cluster.QueryAsync<string>("SELECT pg_logical_emit_message(false, 'x', 'x', true)::text");
        var switched = Lsn.Parse(await cluster.QueryAsync<string>("SELECT pg_switch_wal()::text"));
        command.CommandText = "COMMIT";
        await command.ExecuteNonQueryAsync();
        await cluster.ExecuteAsync("COMMIT PREPARED 'later'");

        foreach (string moment in (string[])[inside, (WalAddress.SegmentStart(switched) + WalAddress.SegmentSize).ToString()])
        {
            string replica = await ShowAsync(cluster, moment);
            Assert.Equal(321, await cluster.QueryAsync<long>("SET lock_timeout = '5s'; SELECT sum(i) FROM (TABLE dropped UNION ALL TABLE emptied UNION ALL TABLE filled) t", process: replica));
            Assert.True(await cluster.QueryAsync<bool>($"SELECT pg_last_wal_replay_lsn() = '{moment}'", process: replica));
        }
    }

    [Fact]
    public async Task A_snapshot_is_shown_when_log_and_versions_of_its_time_are_gone_and_holds_no_others()
    {
        const string Sum = "SELECT sum(v) FROM t";
        await using var cluster = await ClusterTemplate.StartAsync(copies: 1, groups: 2);
        foreach (var process in cluster.Supervisor.Definitions)
        {
            var environment = (Dictionary<string, string>)process.Environment;
            (environment["REDOUBT_LOG_FILE_MB"], environment["REDOUBT_LOG_RETENTION_MB"], environment["REDOUBT_HORIZON_AGE_MS"]) = ("1", "2", "1000");
            await cluster.DrillAsync("kill", process.Name);
        }

        await cluster.ExecuteAsync("CREATE TABLE t AS SELECT 1 AS v, repeat('x', 200) FROM generate_series(1, 20000)");
        using var snapshots = cluster.Snapshots();
        var at = new Lsn((await snapshots.CreateAsync("then", "", "", default)).Lsn);
        await ForgetAsync((long)at.Value);

        string replica = await ShowAsync(cluster, at.ToString());
        await ForgetAsync(await cluster.QueryAsync<long>("SELECT (pg_current_wal_flush_lsn() - '0/0')::bigint"));
        Assert.Equal(20000, await cluster.QueryAsync<long>(Sum, process: replica));
        Assert.Contains("does not reach back", (await Assert.ThrowsAsync<CliException>(() => ShowAsync(cluster, (at + 8).ToString()))).Message, StringComparison.Ordinal);

        await snapshots.DeleteAsync("then", default);
        await cluster.WaitForAsync("the replica to say why it ends", s => s.Processes.Single(p => p.Name == replica).Message?.Contains("does not reach back", StringComparison.Ordinal) == true);

        Task ForgetAsync(long lsn) => TestCluster.UntilAsync(
            async () =>
            {
                await cluster.ExecuteAsync("UPDATE t SET v = v + 1");
                await Task.Delay(500); // so much log a second is enough
                long[] begins = await Task.WhenAll(from g in Enumerable.Range(0, 2) from what in (string[])["horizon", "baseEnd"] select PersistedAsync(cluster, g, what));
                return begins.Min() > lsn;
            },
            "versions and log to go");
    }

    /// <returns>The replica's name.</returns>
    private static async Task<string> ShowAsync(TestCluster cluster, string moment) => (await cluster.Supervisor.Replicas.AddAsync(moment)).Split(' ')[0];

    /// <summary>A position in the segment file of the first copy.</summary>
    private static async Task<long> PersistedAsync(TestCluster cluster, int group, string position)
    {
        string[] lines = await File.ReadAllLinesAsync(Path.Combine(cluster.Supervisor.Definitions[0].DataDir, $"group-{group}", "segment"));
        return (long)JsonNode.Parse(string.Concat(lines[1..]), new() { PropertyNameCaseInsensitive = true })![position]!;
    }
}
