using Npgsql;
using Redoubt.Compute.Cache;
using Redoubt.Processes.PageMaps;
using Redoubt.Protocol;

namespace Redoubt.Compute.Tests.Caching;

/// <summary>A compute that drops every page it may gives the answers of one that keeps them all.</summary>
[Full]
public sealed class DroppedPageTests
{
    private const string Evict = "SELECT count(pg_buffercache_evict(bufferid)) FROM pg_buffercache";

    private static readonly string[] Work =
    [
        "CREATE EXTENSION amcheck; CREATE EXTENSION pg_visibility; CREATE EXTENSION pg_buffercache",
        "CREATE TABLESPACE far LOCATION ''",
        """
        CREATE TABLE t (id serial PRIMARY KEY, n int, tags int[], place point, pad text);
        INSERT INTO t (n, tags, place, pad) SELECT i, ARRAY[i % 9], point(i, i % 70), repeat('p', 200) FROM generate_series(1, 20000) i;
        CREATE INDEX ON t USING gin (tags); CREATE INDEX ON t USING gist (place); CREATE INDEX ON t USING spgist (place);
        CREATE INDEX ON t USING hash (n); CREATE INDEX ON t USING brin (n);
        CREATE UNLOGGED TABLE u AS TABLE t; CREATE INDEX u_id ON u (id); CREATE TABLE seen (what text, n bigint)
        """,

        // A cursor sees the rows of earlier commands of its transaction, and not those of later ones.
        $"""
        DO $$ DECLARE c CURSOR FOR SELECT sum(n) FROM t; total bigint; BEGIN
            UPDATE t SET n = n + 1 WHERE id % 3 = 0;
            FOR i IN 1..400 LOOP INSERT INTO t (n) VALUES (i); END LOOP;
            OPEN c;
            FOR i IN 1..400 LOOP INSERT INTO t (id, n) VALUES (-i, i); END LOOP;
            UPDATE t SET n = n + 100 WHERE id % 6 = 0;
            DELETE FROM t WHERE id > 20200;
            PERFORM ({Evict});
            FETCH c INTO total;
            INSERT INTO seen VALUES ('cursor', total);
        END $$
        """,
        "INSERT INTO t (id, n) SELECT i, 0 FROM generate_series(19000, 21000) i ON CONFLICT (id) DO UPDATE SET n = t.n + 1",
        "DELETE FROM t WHERE id > 12000",
        "VACUUM t",
        $"{Evict}; INSERT INTO seen SELECT 'flags', count(*) FROM pg_visibility('t') WHERE all_visible AND NOT pd_all_visible",
        "INSERT INTO t (id, n, pad) SELECT i, i, repeat('q', 200) FROM generate_series(30001, 36000) i",
        "ALTER INDEX u_id SET TABLESPACE far; ALTER TABLE u SET TABLESPACE far; ALTER INDEX t_pkey SET TABLESPACE far",
        "CREATE DATABASE copy STRATEGY file_copy",
        "UPDATE t SET n = -n WHERE id % 7 = 0",
        "CHECKPOINT",
        Evict,
    ];

    private const string Answers = """
        SET enable_seqscan = off;
        SELECT concat_ws(' ', (SELECT md5(string_agg(t::text, ',' ORDER BY id)) FROM t),
            (SELECT string_agg(s::text, ',' ORDER BY what) FROM seen s), (SELECT count(*) FROM t WHERE tags @> '{3}'),
            (SELECT count(*) FROM t WHERE place <@ box '((0,0),(5000,30))'), (SELECT count(*) FROM t WHERE n = 77),
            bt_index_check('t_pkey', true), (SELECT count(*) FROM verify_heapam('t')))
        """;

    [Theory]
    [InlineData(1, 18)]
    [InlineData(3, 17)]
    public async Task A_primary_and_its_replica_answer_as_with_all_pages_kept(int groups, int version)
    {
        await using var kept = await RealVolume.StartEmptyAsync(VolumeShape.ForCopies(1, 1), version);
        var oracle = await kept.StartSmallAsync("oracle");
        await oracle.RunAsync(Work);
        string expected = await oracle.QueryAsync(Answers);
        Assert.Equal(0, await oracle.CountAsync("dropped"));

        await using var volume = await RealVolume.StartEmptyAsync(VolumeShape.ForCopies(1, groups), version);
        var primary = await volume.StartSmallAsync("primary", drops: true);
        var replica = await volume.StartSmallAsync("replica", drops: true, isReplica: true);
        await primary.RunAsync(Work);
        Assert.Equal(expected, await primary.QueryAsync(Answers));
        Assert.Equal("20000", await primary.QueryAsync("SET enable_seqscan = off; SELECT count(pad) FROM u WHERE id > 0"));
        Assert.Equal("t", await primary.AskAsync("SELECT left((count(*) > 3000)::text, 1) FROM pg_proc", "postgres", database: "copy"));
        await replica.CatchUpWithAsync(primary);
        Assert.Equal(expected, await replica.QueryAsync(Answers));
        Assert.All([await primary.CountAsync("dropped"), await replica.CountAsync("dropped")], dropped => Assert.True(dropped > 500));

        // The outdated bytes in the files are believed neither after a clean stop nor after a crash.
        Assert.Equal(0, await primary.StopAsync());
        primary = await volume.StartSmallAsync("primary");
        await primary.WhenLoggedAsync("Reusing the data directory");
        Assert.Equal(expected, await primary.QueryAsync(Answers));
        Assert.Equal(0, await primary.StopAsync());
        primary = await volume.StartSmallAsync("primary", drops: true);
        await primary.RunAsync("UPDATE t SET n = n + 1", "CHECKPOINT");
        expected = await primary.QueryAsync(Answers);
        primary.Kill();
        primary = await volume.StartSmallAsync("primary");
        Assert.Equal(expected, await primary.QueryAsync(Answers));
        Assert.Equal(0, await primary.CountAsync("damaged"));
    }

    [Fact]
    public async Task A_page_that_was_split_during_a_vacuum_is_dropped_and_keeps_its_cycle_id()
    {
        const string Marked = """
            SELECT count(*) FROM generate_series(1, (pg_relation_size('t_pkey') / 8192 - 1)::int) block
            WHERE substr(get_raw_page('t_pkey', block), 8191) <> '\x0000'
            """;
        await using var volume = await RealVolume.StartEmptyAsync(VolumeShape.ForCopies(1, 1), 17);
        var agent = await volume.StartSmallAsync("one", drops: true);
        await agent.RunAsync(
            "CREATE EXTENSION pageinspect; CREATE TABLE t (i int PRIMARY KEY); INSERT INTO t SELECT generate_series(10, 1000000, 10)",
            "DELETE FROM t WHERE i = 10");
        await agent.FlushAsync();

        // The index's last leaf is pinned by a cursor, so the VACUUM waits there.
        await using var source = NpgsqlDataSource.Create(agent.ConnectionString);
        await using var holder = await source.OpenConnectionAsync(TestContext.Current.CancellationToken);
        await using var hold = new NpgsqlCommand(
            "BEGIN; SET enable_seqscan = off; DECLARE c CURSOR FOR SELECT i FROM t ORDER BY i DESC; FETCH c", holder);
        await hold.ExecuteNonQueryAsync(TestContext.Current.CancellationToken);
        var vacuum = agent.ExecuteAsync("VACUUM (INDEX_CLEANUP on) t");
        const string Waits = "SELECT bool_or(wait_event = 'BufferPin') FROM pg_stat_activity";
        await Wait.UntilAsync("the VACUUM to wait", async () => await agent.QueryAsync(Waits) == "True");
        await agent.ExecuteAsync("INSERT INTO t SELECT generate_series(15, 50000, 10)");
        string marked = await agent.QueryAsync(Marked);
        Assert.NotEqual("0", marked);

        await agent.FlushAsync();
        using var map = PageMap.Open(PageMap.PathOf(agent.Folder));
        new MapSweep(map).Run(readPoint: 0, finishedAt: ulong.MaxValue);
        var index = FileId.Of(await agent.QueryAsync("SELECT pg_relation_filepath('t_pkey')"));
        Assert.DoesNotContain(map.Scan(), entry => entry.File == index && entry.Number != MapEntry.OfFile && entry.Pinned != 0);
        Assert.Equal(marked, await agent.QueryAsync(Marked));
        await holder.CloseAsync();
        await vacuum;
    }

    [Fact]
    public async Task A_load_and_its_checkpoint_need_no_disk_and_leave_nothing_in_the_map()
    {
        await using var volume = await RealVolume.StartEmptyAsync(VolumeShape.ForCopies(1, 1), 17);
        var agent = await volume.StartSmallAsync("one", drops: true);
        await agent.RunAsync("CREATE TABLE t (id int, pad text)", "CREATE TABLE first AS SELECT 1");
        await agent.RunAsync(
            "BEGIN; TRUNCATE first; INSERT INTO t SELECT i, repeat('p', 1000) FROM generate_series(1, 20000) i; COMMIT", "CHECKPOINT");
        string file = await agent.FileOfAsync("t");
        Assert.Equal(0, LocalFiles.AllocatedOf(file));
        Assert.Equal("200010000", await agent.QueryAsync("SELECT sum(id) FROM t"));

        var id = FileId.Of(Path.GetRelativePath(Path.Combine(agent.Folder, "pgdata"), file));
        using var map = PageMap.Open(PageMap.PathOf(agent.Folder));
        await Wait.UntilAsync("the map to forget the chunks", async () =>
        {
            await agent.ExecuteAsync("SELECT pg_log_standby_snapshot(), pg_logical_emit_message(true, 'test', '')");
            return !map.Scan().Any(entry => entry.File == id && entry.Number != MapEntry.OfFile && entry.PagesAbove(PageSum.Absent) == 0);
        });
    }
}
