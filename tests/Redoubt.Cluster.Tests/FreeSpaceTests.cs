namespace Redoubt.Cluster.Tests;

/// <summary>Free-space maps are not in the log, and yet a compute that starts from storage alone knows where there is room.</summary>
public sealed class FreeSpaceTests
{
    /// <summary>Eight of them fill a page.</summary>
    private const int Rows = 48_000;

    private const int AllowedBlocks = 2;

    /// <summary>What a map says of a freed page that storage had no time to look at.</summary>
    private const string Empty = "8160";

    [Theory]
    [InlineData(17, 1)]
    [InlineData(18, 1)]
    [InlineData(17, 3)]
    public async Task A_cold_started_compute_fills_the_room_that_vacuum_left(int postgres, int groups)
    {
        await using var cluster = await ClusterTemplate.StartAsync(copies: 1, groups: groups, postgres: postgres);
        await cluster.ExecuteAsync("CREATE EXTENSION pg_freespacemap");
        await cluster.ExecuteAsync("CREATE TABLE t (i int, pad text) WITH (autovacuum_enabled = off)");
        await cluster.ExecuteAsync($"INSERT INTO t SELECT i, repeat('x', 900) FROM generate_series(1, {Rows}) i");
        await cluster.ExecuteAsync("CREATE TABLE full_up (i int, pad text) WITH (autovacuum_enabled = off)");
        await cluster.ExecuteAsync($"INSERT INTO full_up SELECT i, repeat('x', 900) FROM generate_series(1, {Rows / 4}) i");
        await cluster.ExecuteAsync("DELETE FROM t WHERE i % 2 = 0");
        await cluster.ExecuteAsync(TestCluster.AwaitOlderSnapshots);
        await cluster.ExecuteAsync("VACUUM t, full_up");

        // VACUUM has no transaction id and waits for no log: a commit behind it does.
        await cluster.ExecuteAsync("CREATE TABLE durable ()");
        long blocks = await BlocksAsync(cluster);
        Assert.True(blocks > 5_000, "the map needs more than one leaf");
        string before = await MapAsync(cluster);

        await StartColdUntilAsync(cluster, async () => await MapAsync(cluster) == before, "the maps as they were");

        await cluster.ExecuteAsync($"INSERT INTO t SELECT i, repeat('y', 900) FROM generate_series(2, {Rows}, 2) i");
        Assert.Equal(Rows, await cluster.QueryAsync<long>("SELECT count(*) FROM t"));
        Assert.InRange(await BlocksAsync(cluster), blocks, blocks + AllowedBlocks);

        // What was filled since is known to be full at the next start.
        await StartColdUntilAsync(
            cluster, async () => await cluster.QueryAsync<long>($"SELECT count(*) FROM pg_freespace('t') WHERE avail > 1000 AND blkno < {blocks - 1}") == 0, "a map without room");
    }

    /// <summary>A standby has no use for the maps, and storage makes none for it.</summary>
    [Fact]
    public async Task A_replica_that_becomes_the_primary_fills_the_room_that_vacuum_left()
    {
        await using var cluster = await ClusterTemplate.StartAsync(copies: 1, replicas: 1);
        await cluster.ExecuteAsync("CREATE EXTENSION pg_freespacemap");
        await cluster.ExecuteAsync("CREATE TABLE t (i int, pad text) WITH (autovacuum_enabled = off)");
        await cluster.ExecuteAsync("CREATE TABLE full_up (i int) WITH (autovacuum_enabled = off)");
        await cluster.ExecuteAsync($"INSERT INTO t SELECT i, repeat('x', 900) FROM generate_series(1, {Rows}) i; INSERT INTO full_up VALUES (1)");
        await cluster.DrillAsync("wipe", "replica-0"); // begins with the maps as holes, and notes in them what it replays
        await cluster.ExecuteAsync("DELETE FROM t WHERE i % 2 = 0");
        await cluster.ExecuteAsync(TestCluster.AwaitOlderSnapshots);
        await cluster.ExecuteAsync("VACUUM t, full_up");
        await cluster.ExecuteAsync("CREATE TABLE durable ()");
        long blocks = await BlocksAsync(cluster);
        const string Room = "SELECT string_agg(avail::text, ',' ORDER BY blkno) FROM pg_freespace('t')";
        string[] before = (await cluster.QueryAsync<string>(Room)).Split(',');
        await TestCluster.UntilAsync(async () => await cluster.QueryAsync<long>("SELECT count(*) FROM pg_class WHERE relname = 'durable'", process: "replica-0") == 1, "the replica to have it all");
        await cluster.Supervisor.Failover.RunAsync(to: null, isPlanned: false);
        string[] after = (await cluster.QueryAsync<string>(Room)).Split(',');
        Assert.Equal(before, after.Select((room, block) => room == Empty ? before[block] : room));
        Assert.Contains(after, room => room != Empty);
        await cluster.ExecuteAsync($"INSERT INTO t SELECT i, repeat('y', 900) FROM generate_series(2, {Rows}, 2) i");
        Assert.InRange(await BlocksAsync(cluster), blocks, blocks + AllowedBlocks);
    }

    [Theory]
    [InlineData(17, 1, false)]
    [InlineData(18, 3, false)]
    [InlineData(17, 1, true)]
    public async Task Every_kind_of_index_keeps_its_free_pages(int postgres, int groups, bool promotes)
    {
        await using var cluster = await ClusterTemplate.StartAsync(copies: 1, groups, postgres, replicas: promotes ? 1 : 0);
        await cluster.ExecuteAsync(
            """
            CREATE EXTENSION pg_freespacemap;
            CREATE EXTENSION bloom;
            CREATE TABLE t (i int, p point, a int[]) WITH (autovacuum_enabled = off);
            CREATE INDEX btree ON t (i);
            CREATE INDEX gin ON t USING gin (a);
            CREATE INDEX gist ON t USING gist (p);
            CREATE INDEX spgist ON t USING spgist (p);
            CREATE INDEX brin ON t USING brin (i);
            CREATE INDEX bloom ON t USING bloom (i);
            INSERT INTO t SELECT i, point(i, i % 97), ARRAY[1] FROM generate_series(1, 20000) i
            """);
        await cluster.ExecuteAsync("DELETE FROM t WHERE i < 19000");
        for (int round = 0; round < 3; round++)
        {
            // A deleted page is free once no older snapshot can reach it.
            await cluster.ExecuteAsync("SELECT txid_current()");
            await cluster.ExecuteAsync(TestCluster.AwaitOlderSnapshots);
            await cluster.ExecuteAsync("VACUUM t");
        }

        await cluster.ExecuteAsync("CREATE TABLE durable ()");
        const string Free = "SELECT coalesce(array_agg(indexrelid::regclass || ' ' || blkno), '{}') "
            + "FROM pg_index, pg_freespace(indexrelid) WHERE indrelid = 't'::regclass AND avail > 4000";
        string[] before = await cluster.QueryAsync<string[]>(Free);
        Assert.Empty(((string[])["bloom", "brin", "btree", "gin", "gist"]).Except(before.Select(page => page.Split(' ')[0])));

        if (promotes)
        {
            await cluster.Supervisor.Failover.RunAsync(to: null, isPlanned: true);
        }
        else
        {
            await StartColdUntilAsync(cluster, () => Task.FromResult(true), "a cold start");
        }

        Assert.Empty(before.Except(await cluster.QueryAsync<string[]>(Free)));
        const string Size = "SELECT pg_relation_size('btree')";
        long size = await cluster.QueryAsync<long>(Size);
        await cluster.ExecuteAsync("INSERT INTO t SELECT i, point(i, i % 97), ARRAY[1] FROM generate_series(20001, 35000) i");
        Assert.Equal(size, await cluster.QueryAsync<long>(Size));
    }

    [Theory]
    [InlineData("b", "CREATE DATABASE b TEMPLATE a")]
    [InlineData("a", "ALTER INDEX ALL IN TABLESPACE pg_default SET TABLESPACE other")]
    public async Task A_copy_of_an_index_keeps_the_pages_that_were_deleted_before_and_freed_after(string database, string copy)
    {
        await using var cluster = await ClusterTemplate.StartAsync(
            copies: 1, parameters: new Dictionary<string, string> { ["allow_in_place_tablespaces"] = "on" });
        await cluster.ExecuteAsync("CREATE TABLESPACE other LOCATION ''");
        await cluster.ExecuteAsync("CREATE DATABASE a");
        await cluster.ExecuteAsync(
            """
            CREATE EXTENSION pg_freespacemap;
            CREATE TABLE t (i int, p point) WITH (autovacuum_enabled = off);
            CREATE INDEX btree ON t (i);
            CREATE INDEX gist ON t USING gist (p);
            INSERT INTO t SELECT i, point(i, i % 97) FROM generate_series(1, 5000) i;
            DELETE FROM t WHERE i < 4900
            """,
            "a");
        await VacuumAsync("a");
        await cluster.ExecuteAsync(copy, "a");
        await VacuumAsync(database);
        const string Free = "SELECT coalesce(array_agg(indexrelid::regclass || ' ' || blkno), '{}') "
            + "FROM pg_index, pg_freespace(indexrelid) WHERE indrelid = 't'::regclass AND avail > 0";
        string[] before = await cluster.QueryAsync<string[]>(Free, database);
        Assert.Equal(["btree", "gist"], before.Select(page => page.Split(' ')[0]).Distinct().Order());
        await cluster.ExecuteAsync("CREATE TABLE durable ()");

        await StartColdUntilAsync(cluster, () => Task.FromResult(true), "a cold start");

        Assert.Empty(before.Except(await cluster.QueryAsync<string[]>(Free, database)));

        async Task VacuumAsync(string where)
        {
            await cluster.ExecuteAsync("SELECT txid_current()");
            await cluster.ExecuteAsync(TestCluster.AwaitOlderSnapshots);
            await cluster.ExecuteAsync("VACUUM t", where);
        }
    }

    /// <summary>On a busy machine one question is not time enough for all pages under a leaf; the next one goes on with the rest.</summary>
    private static Task StartColdUntilAsync(TestCluster cluster, Func<Task<bool>> holds, string what) => TestCluster.UntilAsync(async () =>
    {
        await cluster.DrillAsync("wipe", "compute");
        await cluster.WaitForAsync("compute", s => s.Processes[0].State == "ready");
        return await holds();
    }, what);

    private static Task<long> BlocksAsync(TestCluster cluster) => cluster.QueryAsync<long>("SELECT pg_relation_size('t') / 8192");

    /// <summary>What the maps say: how many blocks have how much room, and a hash over which.</summary>
    private static Task<string> MapAsync(TestCluster cluster) => cluster.QueryAsync<string>(
        """
        SELECT string_agg(format('%s: %s with %s to %s bytes, %s', t, blocks, least, most, hash), '; ' ORDER BY t)
        FROM (SELECT t, count(*) AS blocks, min(avail) AS least, max(avail) AS most, md5(string_agg(avail::text, ',' ORDER BY blkno)) AS hash
              FROM unnest(ARRAY['t', 'full_up']) t, pg_freespace(t::regclass) GROUP BY t) maps
        """);
}
