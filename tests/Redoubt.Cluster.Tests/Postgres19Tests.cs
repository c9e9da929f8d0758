using System.Text.Json;
using Redoubt.Cluster.Tests.Branches;
using Redoubt.Cluster.Tests.Gateway;
using Redoubt.Cluster.Tests.Imports;
using Redoubt.Cluster.Tests.Streams;
using Redoubt.Control.Status;

namespace Redoubt.Cluster.Tests;

/// <summary>What PostgreSQL 19 does in new ways, through each mechanism. <see cref="TestMajor"/> runs the other tests on it.</summary>
public sealed class Postgres19Tests
{
    private const int Major = 19;
    private const string Extensions = "CREATE EXTENSION pg_visibility; CREATE EXTENSION pgrowlocks";
    private const string Table = "CREATE TABLE t (id int PRIMARY KEY, v int, pad text) WITH (autovacuum_enabled = off)";
    private const string Visible = "SELECT all_visible FROM pg_visibility_map_summary('t')";
    private const string WrongBits = "SELECT (SELECT count(*) FROM pg_check_visible('t')) + count(*) FROM pg_visibility('t') "
        + "WHERE all_visible AND NOT pd_all_visible";

    [Fact]
    public async Task Failovers_and_a_wipe_keep_visibility_bits_multixacts_and_a_logical_slot_at_wal_level_replica()
    {
        await using var cluster = await ClusterTemplate.StartAsync(
            copies: 1, postgres: Major, replicas: 1, parameters: new Dictionary<string, string> { ["max_prepared_transactions"] = "2" });
        await cluster.ExecuteAsync($"{Extensions}; {Table}");
        await cluster.ExecuteAsync("SELECT pg_create_logical_replication_slot('consumer', 'test_decoding')");
        await cluster.ExecuteAsync("INSERT INTO t SELECT i, 0, 'x' FROM generate_series(1, 3000) i");
        await cluster.ExecuteAsync("REPACK (CONCURRENTLY) t");
        await ScanUntilVisibleAsync(cluster);
        foreach (string name in (string[])["a", "b"])
        {
            await cluster.ExecuteAsync($"BEGIN; SELECT FROM t WHERE id <= 10 FOR KEY SHARE; PREPARE TRANSACTION '{name}'");
        }

        Func<Task>[] changes =
        [
            () => cluster.Supervisor.Failover.RunAsync(to: null, isPlanned: false),
            () => cluster.Supervisor.Failover.RunAsync(to: null, isPlanned: true),
            async () =>
            {
                var before = await cluster.StatusAsync();
                await cluster.DrillAsync("wipe", before.Processes[0].Name);
                await cluster.WaitForAsync("the cold start", s => s.Phase == ClusterPhases.Ready && s.Epoch > before.Epoch);
            },
        ];
        foreach (var (round, change) in changes.Index())
        {
            await cluster.WaitForAsync("the replica", s => s.Phase == ClusterPhases.Ready);
            await change();
            await cluster.ExecuteAsync($"INSERT INTO t VALUES (-1 - {round}, 0, 'x')");
            Assert.Equal(
                "replica logical",
                await cluster.QueryAsync<string>("SELECT current_setting('wal_level') || ' ' || current_setting('effective_wal_level')"));
            Assert.Equal(10, await cluster.QueryAsync<long>("SELECT count(*) FROM pgrowlocks('t') WHERE multi AND cardinality(xids) = 2"));
            Assert.InRange(await cluster.QueryAsync<long>(Visible), 10, 20);
            Assert.Equal(0, await cluster.QueryAsync<long>(WrongBits));
        }

        await cluster.ExecuteAsync("COMMIT PREPARED 'a'");
        await cluster.ExecuteAsync("ROLLBACK PREPARED 'b'");
        Assert.Equal(3003, await cluster.QueryAsync<long>(
            "SELECT count(*) FROM pg_logical_slot_get_changes('consumer', NULL, NULL) WHERE data LIKE 'table public.t: INSERT%'"));
        await cluster.VerifyAsync();
    }

    [Fact]
    public async Task Pages_that_a_scan_marked_all_visible_come_back_so_through_a_small_cache()
    {
        await using var cluster = await ClusterTemplate.StartAsync(
            copies: 1, postgres: Major, replicas: 1, cacheSizeMb: 128,
            parameters: new Dictionary<string, string> { ["shared_buffers"] = "16MB" });
        await cluster.ExecuteAsync($"{Extensions}; {Table}; ALTER TABLE t SET (fillfactor = 10)");
        await cluster.ExecuteAsync("INSERT INTO t SELECT i, 0, repeat('x', 1000) FROM generate_series(1, 20000) i"); // a page each
        await ScanUntilVisibleAsync(cluster);
        Assert.Equal(0, await cluster.QueryAsync<long>(WrongBits));
        Assert.True((await cluster.MetricsAsync("compute"))["redoubt_cache_evicted"] > 1000, "hardly a page was evicted");

        // An index-only scan would count these rows if their pages had come back without the flag.
        await cluster.ExecuteAsync("DELETE FROM t WHERE id % 10 = 0");
        const string Count = "SET enable_seqscan = off; SET enable_bitmapscan = off; SELECT count(*) FROM t WHERE id > 0";
        Assert.Equal(18_000, await cluster.QueryAsync<long>(Count));
        await TestCluster.UntilAsync(async () => await cluster.QueryAsync<long>(Count, process: "replica-0") == 18_000, "the replica");
        await cluster.Supervisor.Failover.RunAsync(to: null, isPlanned: false);
        Assert.Equal(0, await cluster.QueryAsync<long>(WrongBits));
        Assert.Equal(18_000, await cluster.QueryAsync<long>(Count));
    }

    [Fact]
    public async Task Up_calls_it_a_preview_and_a_branch_has_the_rows_and_holds_a_subscription_of_a_foreign_server()
    {
        await using var clusters = new CommandClusters();
        var up = await Commands.RunAsync(
            "up", "--postgres", "19", "--copies", "1", "--name", "source", "--dir", clusters.Dir("source"), "--port", Commands.FreePort(),
            "--gateway", "--detach");
        Assert.True(up.ExitCode == 0, up.Error);
        Assert.Single(up.Error.Split('\n'), line => line.Contains("is a preview", StringComparison.Ordinal));
        await clusters.SqlAsync("source", $"""
            {Table}; INSERT INTO t SELECT i, 1, 'x' FROM generate_series(1, 1000) i;
            CREATE EXTENSION postgres_fdw;
            CREATE SERVER publisher FOREIGN DATA WRAPPER postgres_fdw OPTIONS (host '127.0.0.1', port '{Commands.FreePort()}');
            CREATE USER MAPPING FOR postgres SERVER publisher;
            CREATE SUBSCRIPTION s SERVER publisher PUBLICATION p WITH (connect = false, retain_dead_tuples = true)
            """);

        var branch = JsonElement.Parse(await clusters.OnAsync("source", "branch", "create", "b", "-o", "json"));
        string uri = branch.GetProperty("uri").GetString()!;
        Assert.Equal("True", await BranchCluster.SqlAsync(uri, "SELECT subserver = 0 AND subslotname IS NULL FROM pg_subscription"));
        Assert.Equal(
            "True", await BranchCluster.SqlAsync(uri, "SELECT subretaindeadtuples AND NOT subretentionactive FROM pg_subscription"));
        await BranchCluster.SqlAsync(uri, "UPDATE t SET v = 2");
        Assert.Equal("2000", await BranchCluster.SqlAsync(uri, "SELECT sum(v) FROM t"));
        Assert.Equal("1000", await clusters.SqlAsync("source", "SELECT sum(v) FROM t"));
    }

    [Fact]
    public async Task A_session_moves_through_a_switchover_and_a_sleep()
    {
        var (started, port) = await GatewayCluster.StartAsync(replicas: 1, postgres: Major);
        await using var cluster = started;
        await using var client = await TenantClient.OfNpgsqlAsync(port);
        await client.OrderAsync();
        await cluster.Supervisor.Failover.RunAsync(to: null, isPlanned: true);
        await client.OrderAsync();
        await cluster.SleepAsync();
        await client.OrderAsync();
    }

    [Fact]
    public async Task A_stream_has_no_event_for_a_repack_and_goes_on_after_it()
    {
        await using var cluster = new StreamCluster();
        await cluster.UpAsync(Major, "wal_level: logical", copies: 1);
        var stream = new TestStream(cluster, "packed", "postgres");
        await stream.SqlAsync("CREATE TABLE t (id int PRIMARY KEY); INSERT INTO t VALUES (1)");
        await stream.CreateAsync();
        await stream.CatchUpAsync(tables: 1);
        foreach (string sql in (string[])["INSERT INTO t VALUES (2)", "REPACK t", "INSERT INTO t VALUES (3)", "REPACK (CONCURRENTLY) t"])
        {
            await stream.SqlAsync(sql);
        }

        await stream.CatchUpAsync();
        await cluster.DrillAsync("kill", stream.Reader);
        await stream.SqlAsync("INSERT INTO t VALUES (4)");
        await stream.CatchUpAsync();
        Assert.Equal("r1 c2 c3 c4", stream.Outline(stream.TopicOf("t")));
    }

    [Fact]
    public async Task A_physical_import_brings_multixacts_and_turns_checksums_off()
    {
        await using var rig = await PhysicalRig.StartAsync(Major);
        await rig.Source.ExecuteAsync($"{Extensions}; {Table}; INSERT INTO t SELECT i, 0, 'x' FROM generate_series(1, 3000) i");
        const string Multi = "BEGIN; SELECT FROM t WHERE id < 9 FOR SHARE; SAVEPOINT s; UPDATE t SET v = v + 1 WHERE id < 9; COMMIT";
        await rig.Source.ExecuteAsync(Multi);
        await rig.ImportAsync();
        await rig.CaughtUpAsync();
        await rig.Source.ExecuteAsync($"{Multi}; SELECT count(pad) FROM t");
        await rig.SucceedAsync("import", "cutover");
        Assert.Equal("off 16 t", await rig.SqlAsync(
            "SELECT concat_ws(' ', current_setting('data_checksums'), sum(v), EXISTS (SELECT FROM pg_get_multixact_members('1'))) FROM t"));
        Assert.Equal("0", await rig.SqlAsync(WrongBits));
    }

    private static async Task ScanUntilVisibleAsync(TestCluster cluster)
    {
        await cluster.ExecuteAsync(TestCluster.AwaitOlderSnapshots);
        await cluster.ExecuteAsync("SELECT count(pad) FROM t");
        Assert.InRange(await cluster.QueryAsync<long>(Visible), 10, long.MaxValue);
    }
}
