using Redoubt.Control.Streams;

namespace Redoubt.Cluster.Tests.Streams;

/// <summary>A stream's snapshots, and what a stream leaves the primary to do.</summary>
[Collection(typeof(SharedStreamCluster))]
public sealed class StreamSnapshotTests(StreamCluster cluster)
{
    [Fact]
    public async Task An_interrupted_snapshot_resumes_and_the_primary_neither_scans_nor_decodes()
    {
        // A snapshot that ends before the kill proves nothing, so a larger one follows.
        for (int rows = 60_000; !await TryInterruptAsync(rows); rows *= 2)
        {
            Assert.True(rows < 2_000_000, "no snapshot was caught under way");
        }
    }

    [Fact, Soak]
    public async Task Deleting_a_stream_in_its_snapshot_leaves_no_pin()
    {
        await using var stream = await cluster.PrepareAsync("unfinished");
        await new Workload(stream, seed: 1).AddTableAsync("plain", 1_000_000);
        await stream.CreateAsync();
        await cluster.DrillAsync("stop", stream.Process);
        Assert.True(await stream.HasPinAsync());
        await cluster.OnAsync("stream", "delete", stream.Name);
        await stream.AssertGoneAsync();
    }

    [Fact]
    public async Task A_quiet_table_holds_no_log_and_a_table_that_is_added_later_gets_its_rows_first()
    {
        await using var stream = await cluster.PrepareAsync("quiet");
        var workload = new Workload(stream, seed: 1);
        await workload.AddTableAsync("busy", 100);
        await stream.SqlAsync("CREATE TABLE quiet (id int PRIMARY KEY); INSERT INTO quiet VALUES (1)");
        await stream.CreateAsync("--tables", "quiet");
        await stream.CatchUpAsync(tables: 1);

        await workload.WriteAsync(20);
        string? written = await stream.SqlAsync("SELECT pg_switch_wal()::text");

        // A slot can begin only at a record of the running transactions, which PostgreSQL writes every 15 s by itself.
        await using (var session = await cluster.ConnectAsync(stream.Database))
        {
            await TestCluster.UntilAsync(
                async () => await Gateway.GatewayCluster.ScalarAsync(
                    session,
                    $"SELECT restart_lsn > '{written}', pg_log_standby_snapshot(), pg_sleep(0.2) FROM pg_replication_slots") is true,
                "the slot to release the other table's log");
        }

        Assert.Equal([stream.TopicOf("quiet")], new EventFolder(stream.Folder).Committed().Keys);
        using (var stop = new CancellationTokenSource())
        {
            var clients = workload.RunAsync(stop.Token);
            await cluster.OnAsync("stream", "update", stream.Name, "--tables", "quiet,busy");
            await stream.SqlAsync("INSERT INTO quiet VALUES (2)");
            await stop.CancelAsync();
            await clients;
        }

        await workload.WriteAsync(10);
        await stream.CatchUpAsync(tables: 2);
        await stream.AssertFoldsAsync("busy");
        Assert.Equal("r1 c2", stream.Outline(stream.TopicOf("quiet")));
    }

    private async Task<bool> TryInterruptAsync(int rows)
    {
        await using var stream = await cluster.PrepareAsync($"resumed{rows}");
        var workload = new Workload(stream, seed: 1);
        await workload.AddTableAsync("plain", rows);
        string topic = stream.TopicOf("plain");
        var consumer = new EventFolder(stream.Folder);
        await stream.CreateAsync();
        await TestCluster.UntilAsync(() => Task.FromResult(consumer.Committed().GetValueOrDefault(topic) > 0), "the first rows");
        await cluster.DrillAsync("stop", stream.Process);
        var fold = new TableFold("plain");
        fold.Apply(consumer.ReadNew(topic));
        long before = fold.Counts["r"];
        if (before > rows * 0.9)
        {
            return false;
        }

        // The rest of the snapshot shows the same point in time as its beginning, and these changes follow it.
        Assert.True(await stream.HasPinAsync());
        await workload.WriteAsync(20);
        await ForgetScansAsync(stream);
        await cluster.DrillAsync("wipe", stream.Reader);
        await cluster.DrillAsync("start", stream.Process);
        var status = await stream.CatchUpAsync(tables: 1);
        Assert.Equal("0 0 0", await stream.SqlAsync("""
            SELECT (SELECT seq_tup_read + idx_tup_fetch + heap_blks_hit + heap_blks_read
                    FROM pg_stat_user_tables JOIN pg_statio_user_tables USING (relid))
                || ' ' || (SELECT count(*) FROM pg_stat_activity WHERE backend_type = 'walsender' AND datname IS NOT NULL)
                || ' ' || (SELECT total_bytes FROM pg_stat_replication_slots)
            """));
        fold.Apply(consumer.ReadNew(topic));
        fold.AssertEquals(await stream.RowsAsync("plain"));

        // The new process has published only the rest. Its count includes tombstones, which a folder leaves out.
        Assert.InRange(status.Events, 1, fold.Counts.Values.Sum() + fold.Counts.GetValueOrDefault("d") - before);
        Assert.Equal(StreamStates.Streaming, Assert.Single(status.Tables).State);
        await TestCluster.UntilAsync(async () => !await stream.HasPinAsync(), "the pin to go");

        await cluster.OnAsync("stream", "delete", stream.Name);
        await stream.AssertGoneAsync();
        Assert.Empty(consumer.ReadNew(topic));
        return true;
    }

    /// <summary>Resets the table's statistics once the test's own sessions have reported theirs, and keeps autovacuum off it.</summary>
    private static async Task ForgetScansAsync(TestStream stream)
    {
        await stream.SqlAsync("ALTER TABLE plain SET (autovacuum_enabled = off)");
        const string Others = "SELECT count(*) FROM pg_stat_activity WHERE datname = current_database() AND pid <> pg_backend_pid()";
        await TestCluster.UntilAsync(async () => await stream.SqlAsync(Others) == "0", "the other sessions to end");
        await stream.SqlAsync("SELECT pg_stat_reset()");
    }
}
