using System.Globalization;
using Npgsql;
using Redoubt.Local.Toolchain;
using Redoubt.Processes;
using Redoubt.Tools.Bench;
using Redoubt.Wal;

namespace Redoubt.Cluster.Tests;

/// <summary>A compute whose disk is a fraction of the database: what people do with a database works, and kills lose nothing.</summary>
public sealed class SmallCacheTests
{
    [Fact]
    public Task A_disk_of_128_MB_holds_a_database_of_three_times_as_much() => HoldAsync(mib: 128, scale: 3, fillFactor: 10);

    [Fact, Soak]
    public Task A_disk_of_500_MB_holds_a_database_of_5_GB()
    {
        return HoldAsync(mib: 500, scale: 300, fillFactor: 100);
    }

    [Fact]
    public async Task A_replica_reads_a_database_of_twice_its_disk_and_goes_on_as_the_primary()
    {
        SmallDisks.RequireMounts();
        Assert.SkipWhen(PostgresBinaries.FindClient("pgbench") is null, "pgbench is not installed");
        using var disk = new SmallDisks(128, "replica-0");
        await using var cluster = await ClusterTemplate.StartAsync(copies: 1, replicas: 1, prepare: disk.Mount);
        const int scale = 2, rows = scale * 100_000;
        await new PgBench(cluster.ConnectionString()).InitializeAsync(scale, TestContext.Current.CancellationToken, fillFactor: 10);
        int server = (await cluster.StatusAsync()).Processes.Single(p => p.Role == "replica").PostgresPid!.Value;
        for (int round = 1; round <= 3; round++)
        {
            // Reads of all of it, and in any order, while the log changes it.
            var changing = ChangeAsync(cluster, round);
            while (!changing.IsCompleted)
            {
                Assert.Equal(rows, await cluster.QueryAsync<long>("SELECT count(*) FROM pgbench_accounts", process: "replica-0"));
                Assert.Equal(1000, await cluster.QueryAsync<long>("SELECT count(filler) FROM generate_series(1, 1000) i JOIN pgbench_accounts ON aid = i * 199", process: "replica-0"));
            }

            await changing;
            long written = rows / 50 * Enumerable.Range(1, round).Sum();
            await TestCluster.UntilAsync(async () => written == await cluster.QueryAsync<long>("SELECT sum(abalance) FROM pgbench_accounts", process: "replica-0"), "the replica to have the changes");
        }

        // A sort of 160 MB on a disk of 128.
        Assert.Equal(160_000_000, await cluster.QueryAsync<long>("SELECT sum(length(t)) FROM (SELECT repeat(md5(i::text), 20) t FROM generate_series(1, 250000) i ORDER BY 1) s", process: "replica-0"));
        Assert.Equal(server, (await cluster.StatusAsync()).Processes.Single(p => p.Role == "replica").PostgresPid);
        await cluster.Supervisor.Failover.RunAsync(to: null, isPlanned: false);
        await cluster.ExecuteAsync("UPDATE pgbench_accounts SET abalance = 0 WHERE aid % 50 < 3");
        Assert.Equal(rows / 50 * 3, await cluster.QueryAsync<long>("SELECT sum(abalance) FROM pgbench_accounts"));
        await cluster.VerifyAsync();
    }

    [Fact]
    public async Task A_replica_catches_up_with_more_new_pages_than_its_disk_holds()
    {
        SmallDisks.RequireMounts();
        using var disk = new SmallDisks(128, "replica-0");
        await using var cluster = await ClusterTemplate.StartAsync(copies: 1, replicas: 1, prepare: disk.Mount);

        // Its agent sees no position of storage between the first page and the last.
        var paused = ProcessTree.Pause((await cluster.StatusAsync()).Processes.Single(p => p.Role == "replica").Pid!.Value);
        await cluster.ExecuteAsync("CREATE TABLE t WITH (fillfactor = 10) AS SELECT repeat('t', 500) FROM generate_series(1, 30000)");
        await cluster.ExecuteAsync("CREATE TABLE done ()");
        var end = Lsn.Parse(await cluster.QueryAsync<string>("SELECT pg_current_wal_flush_lsn()::text"));
        await cluster.WaitForAsync(
            "storage to apply it", s => s.Processes.Any(p => p.Segments is [var segment] && Lsn.Parse(segment.AppliedLsn) >= end));
        paused.ToList().ForEach(ProcessTree.Resume);
        await TestCluster.UntilAsync(
            () => cluster.QueryAsync<bool>("SELECT to_regclass('done') IS NOT NULL", process: "replica-0"), "the replica to replay it");
        Assert.Equal(30000, await cluster.QueryAsync<long>("SELECT count(*) FROM t", process: "replica-0"));
    }

    [Fact]
    public async Task A_database_larger_than_the_disk_is_copied()
    {
        SmallDisks.RequireMounts();
        using var disk = new SmallDisks(128, "compute");
        await using var cluster = await ClusterTemplate.StartAsync(copies: 1, prepare: disk.Mount);
        await cluster.ExecuteAsync("CREATE DATABASE shop");
        await cluster.ExecuteAsync("CREATE TABLE sales AS SELECT i, repeat('s', 1000) AS filler FROM generate_series(1, 170000) i", "shop");
        string sum = await cluster.QueryAsync<string>("SELECT count(*) || ' ' || sum(i) || ' ' || sum(length(filler)) FROM sales", "shop");
        await cluster.ExecuteAsync("CREATE DATABASE copy TEMPLATE shop STRATEGY wal_log");
        Assert.Equal(sum, await cluster.QueryAsync<string>("SELECT count(*) || ' ' || sum(i) || ' ' || sum(length(filler)) FROM sales", "copy"));
        await cluster.VerifyAsync();
    }

    [Theory]
    [InlineData("compute")]
    [InlineData("replica-0")]
    public async Task Log_as_fast_as_it_can_be_written_does_not_fill_a_computes_disk(string process)
    {
        SmallDisks.RequireMounts();
        using var disk = new SmallDisks(128, process);
        await using var cluster = await ClusterTemplate.StartAsync(copies: 1, replicas: 1, prepare: disk.Mount);
        await cluster.ExecuteAsync("CREATE TABLE t AS SELECT i, repeat('t', 1000) AS filler FROM generate_series(1, 50000) i");
        await Task.WhenAll(Enumerable.Range(0, 4).Select(_ => cluster.WriteLogAsync(100)));
        await cluster.ExecuteAsync("INSERT INTO t VALUES (0, 'the last')");
        await TestCluster.UntilAsync(async () => await cluster.QueryAsync<long>("SELECT count(*) FROM t", process: "replica-0") == 50001, "the replica to have all");
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Log_finds_room_without_a_checkpoint_and_nobody_reads_zeros_for_what_has_gone(bool hasSlot)
    {
        SmallDisks.RequireMounts();
        using var disk = new SmallDisks(128, "compute");
        await using var cluster = await ClusterTemplate.StartAsync(copies: 1, prepare: disk.Mount, parameters: new Dictionary<string, string> { ["max_prepared_transactions"] = "5" });
        await cluster.ExecuteAsync("CREATE TABLE t (i int)");
        string begin = await cluster.QueryAsync<string>("SELECT pg_current_wal_flush_lsn()::text");
        if (hasSlot)
        {
            await cluster.ExecuteAsync("SELECT pg_create_physical_replication_slot('nobody', true)");
        }

        int checkpointer = await cluster.QueryAsync<int>("SELECT pid FROM pg_stat_activity WHERE backend_type = 'checkpointer'");
        _ = ProcessTree.Pause(checkpointer);
        await cluster.ExecuteAsync("BEGIN; INSERT INTO t VALUES (1); PREPARE TRANSACTION 'p'");
        await cluster.WriteLogAsync(300);
        long written = await cluster.QueryAsync<long>($"SELECT (pg_current_wal_flush_lsn() - '{begin}')::int8");
        using (var standby = await ReplicationSocket.ConnectAsync(cluster.Supervisor.Host.Port, "late"))
        {
            await standby.SendAsync($"START_REPLICATION PHYSICAL {begin}");
            try
            {
                // Storage supplies what it has not trimmed yet. XLogData has a header of 25 bytes.
                for (long received = 0; received < written;)
                {
                    if (await standby.ReadAsync() is ('d', [(byte)'w', ..] data))
                    {
                        Assert.True(data.AsSpan(25).IndexOf(new byte[8192]) < 0, $"A page of zeros follows the first {received} bytes.");
                        received += data.Length - 25;
                    }
                }
            }
            catch (NpgsqlException error) when (!hasSlot)
            {
                Assert.Contains("could not read", error.Message, StringComparison.Ordinal);
            }
        }

        // PostgreSQL reads in the log what it has prepared.
        await cluster.ExecuteAsync("COMMIT PREPARED 'p'");
        ProcessTree.Resume(checkpointer);
        Assert.Equal(1, await cluster.QueryAsync<long>("SELECT count(*) FROM t"));
        await cluster.DownAndUpAsync();
        Assert.Equal(1, await cluster.QueryAsync<long>("SELECT count(*) FROM t"));
        Assert.DoesNotContain("replication slots need are removed", cluster.LogOf("compute"), StringComparison.Ordinal);
        Assert.Equal(hasSlot ? 1 : 0, await cluster.QueryAsync<long>("SELECT count(restart_lsn) FROM pg_replication_slots"));
    }

    [Fact]
    public async Task What_can_only_be_here_leaves_room_for_the_log()
    {
        SmallDisks.RequireMounts();
        using var disk = new SmallDisks(128, "compute");
        await using var cluster = await ClusterTemplate.StartAsync(copies: 1, prepare: disk.Mount);
        await cluster.ExecuteAsync("CREATE UNLOGGED TABLE u (t text)");
        for (string? state = null; state != PostgresErrorCodes.DiskFull;)
        {
            try
            {
                await cluster.ExecuteAsync("INSERT INTO u SELECT repeat(md5(i::text), 60) FROM generate_series(1, 5000) i");
            }
            catch (PostgresException e)
            {
                state = e.SqlState;
            }
        }

        for (int i = 0; i < 10; i++)
        {
            await cluster.WriteLogAsync(10);
        }

        // A start finds room, too: what the life before has left goes.
        await cluster.DrillAsync("stop", "compute");
        using (disk.Fill())
        {
            await cluster.DrillAsync("start", "compute");
            await cluster.ExecuteAsync("DROP TABLE u");
        }

        await cluster.ExecuteAsync("CREATE TABLE t AS SELECT repeat(md5(i::text), 60) FROM generate_series(1, 20000) i");
    }

    [Fact]
    public async Task Pages_are_evicted_for_the_WAL_that_a_start_fetches()
    {
        SmallDisks.RequireMounts();
        using var disk = new SmallDisks(128, "compute");
        string data = "";
        await using var cluster = await ClusterTemplate.StartAsync(copies: 1, prepare: paths =>
        {
            disk.Mount(paths);
            data = Path.Combine(paths.Process("compute"), "pgdata");
        });
        await cluster.ExecuteAsync(
            "CREATE TABLE t WITH (fillfactor = 10, autovacuum_enabled = off) AS SELECT repeat('t', 500) FROM generate_series(1, 20000)");

        // A start keeps the pages of the run before only if that has started on a full disk too.
        await cluster.DrillAsync("kill", "compute");
        await cluster.ExecuteAsync("SELECT count(*) FROM t; SELECT pg_switch_wal()");
        await cluster.ExecuteAsync("CHECKPOINT");
        await cluster.WriteLogAsync(15);
        await cluster.ExecuteAsync("CREATE TABLE flushed ()");

        // With the old WAL deleted, the next start finds so much free that it evicts nothing, but too little for the WAL and the reserve.
        _ = ProcessTree.Pause((await cluster.StatusAsync()).Processes.Single(p => p.Role == "primary").Pid!.Value);
        string earlier = Path.Combine(data, "pg_wal", ".earlier");
        File.Delete(earlier);
        await File.WriteAllBytesAsync(Path.Combine(data, "..", "other"), new byte[Math.Max(0, NativeFile.Room(data).Free - (5 << 20))]);
        await cluster.DrillAsync("kill", "compute");
        bool HasFailed() => cluster.LogOf("compute").Contains("cannot get WAL before", StringComparison.Ordinal);
        await TestCluster.UntilAsync(() => Task.FromResult(HasFailed() || File.Exists(earlier)), "the earlier WAL");
        Assert.False(HasFailed(), cluster.LogOf("compute"));
        Assert.InRange(NativeFile.Room(data).Free, 4 << 20, long.MaxValue);
    }

    [Fact]
    public async Task An_index_that_is_logged_after_its_build_fails_alone_when_it_outgrows_the_disk()
    {
        SmallDisks.RequireMounts();
        using var disk = new SmallDisks(128, "compute");
        await using var cluster = await ClusterTemplate.StartAsync(copies: 1, prepare: disk.Mount, parameters: new Dictionary<string, string> { ["shared_buffers"] = "1MB" });
        await cluster.ExecuteAsync("CREATE TABLE t AS SELECT ARRAY[repeat(md5(i::text), 12)] AS words FROM generate_series(1, 300000) i");
        var error = await Assert.ThrowsAsync<PostgresException>(() => cluster.ExecuteAsync("CREATE INDEX ON t USING gin (words)"));
        Assert.Equal(PostgresErrorCodes.DiskFull, error.SqlState);
        Assert.StartsWith("could not extend", error.MessageText, StringComparison.Ordinal);
    }

    private static async Task ChangeAsync(TestCluster cluster, int round)
    {
        await cluster.ExecuteAsync($"UPDATE pgbench_accounts SET abalance = {round} WHERE aid % 50 = {round}");
        await cluster.ExecuteAsync("VACUUM pgbench_accounts");
    }

    private static async Task HoldAsync(int mib, int scale, int fillFactor)
    {
        SmallDisks.RequireMounts();
        Assert.SkipWhen(PostgresBinaries.FindClient("pgbench") is null, "pgbench is not installed");
        using var disk = new SmallDisks(mib, "compute");
        await using var cluster = await ClusterTemplate.StartAsync(copies: 1, prepare: disk.Mount);
        await new PgBench(cluster.ConnectionString()).InitializeAsync(scale, TestContext.Current.CancellationToken, fillFactor);
        long rows = scale * 100_000L;
        foreach (string work in new[]
        {
            "SELECT sum(abalance) FROM pgbench_accounts",
            "CREATE INDEX ON pgbench_accounts (abalance, aid)",
            "COPY pgbench_accounts TO '/dev/null'", // what pg_dump does
            "UPDATE pgbench_accounts SET abalance = 1 WHERE aid % 50 = 0",
            "VACUUM (ANALYZE) pgbench_accounts",
        })
        {
            await cluster.ExecuteAsync(work);
            await cluster.DrillAsync("kill", "compute");
        }

        Assert.Equal($"{rows} {rows / 50}", await cluster.QueryAsync<string>("SELECT count(*) || ' ' || sum(abalance) FROM pgbench_accounts"));
        await cluster.VerifyAsync();
    }
}
