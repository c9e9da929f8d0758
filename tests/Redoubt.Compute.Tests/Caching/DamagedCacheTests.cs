using Npgsql;
using Redoubt.Protocol;
using Redoubt.Wal;
using static Redoubt.Compute.Tests.Caching.CacheProbe;

namespace Redoubt.Compute.Tests.Caching;

/// <summary>Whatever happens to the cache's files, an answer is right, or an error for a page that only the cache had.</summary>
[Full]
public sealed class DamagedCacheTests
{
    private const string Schema = """
        CREATE TABLE t (id serial PRIMARY KEY, amount int, pad text);
        INSERT INTO t (amount, pad) SELECT 1000, repeat('p', 200) FROM generate_series(1, 10000)
        """;

    private const string Total = "SELECT count(*) || ' ' || sum(amount) || ' ' || (SELECT count(*) FROM t WHERE id < 500) FROM t";
    private const string Right = "10000 10000000 499";

    [Theory]
    [InlineData(1, 17)]
    [InlineData(3, 18)]
    public async Task Every_damaged_page_of_a_primary_and_a_replica_is_fetched_again_and_counted(int groups, int version)
    {
        await using var volume = await RealVolume.StartEmptyAsync(VolumeShape.ForCopies(1, groups), version);
        var primary = await volume.StartSmallAsync("primary");
        await primary.RunAsync(Schema, "VACUUM t", "CREATE EXTENSION pg_buffercache");
        var replica = await volume.StartSmallAsync("replica", isReplica: true);
        var random = new Random(version);
        for (int round = 0; round < 3; round++)
        {
            await primary.RunAsync("UPDATE t SET amount = amount + CASE id % 20 WHEN 0 THEN 7 ELSE -7 END WHERE id % 10 = 0");
            await replica.CatchUpWithAsync(primary);
            foreach (var agent in new[] { replica, primary })
            {
                Assert.Equal(Right, await agent.QueryAsync(Total));
                await agent.RunAsync("CHECKPOINT", "SELECT count(pg_buffercache_evict(bufferid)) FROM pg_buffercache");
                long before = await agent.CountAsync("damaged");
                DamageEveryPage(agent, random);
                Assert.Equal(Right, await agent.QueryAsync(Total));
                Assert.InRange(await agent.CountAsync("damaged") - before, 300, long.MaxValue);
            }
        }

        // Neither a rewrite nor the next start makes damage last.
        DamageEveryPage(primary, random);
        await primary.ExecuteAsync("VACUUM FULL t");
        Assert.Equal(0, await primary.StopAsync());
        DamageEveryPage(primary, random);
        primary = await volume.StartSmallAsync("primary");
        await primary.WhenLoggedAsync("Reusing the data directory");
        Assert.Equal(Right, await primary.QueryAsync(Total));
        Assert.Equal("10001", await primary.QueryAsync("SELECT nextval('t_id_seq')"));
        await primary.ExecuteAsync("CHECKPOINT");
        primary.Kill();
        DamageEveryPage(primary, random);
        primary = await volume.StartSmallAsync("primary");
        Assert.Equal(Right, await primary.QueryAsync(Total));
    }

    [Fact]
    public async Task A_file_that_was_cut_extended_replaced_or_deleted_hides_no_row()
    {
        await using var volume = await RealVolume.StartEmptyAsync(VolumeShape.ForCopies(1, 1), 17);
        var agent = await volume.StartSmallAsync("one");
        await agent.RunAsync(Schema);
        await agent.FlushAsync();
        string file = await agent.FileOfAsync("t");
        byte[] older = await File.ReadAllBytesAsync(file, TestContext.Current.CancellationToken);
        await agent.RunAsync("UPDATE t SET amount = 0", "UPDATE t SET amount = 1000", "VACUUM t");
        Action[] accidents =
        [
            () => Cut(file),
            () => File.AppendAllBytes(file, older),
            () => File.WriteAllBytes(file, older),
            () => File.Delete(file),
        ];
        foreach (var accident in accidents)
        {
            await agent.FlushAsync();
            accident();
            Assert.Equal(Right, await agent.QueryAsync(Total));
            Assert.Equal(0, await agent.StopAsync());
            accident();
            agent = await volume.StartSmallAsync("one");
            Assert.Equal(Right, await agent.QueryAsync(Total));
        }
    }

    [Fact]
    public async Task A_copy_of_a_database_has_the_files_that_were_cut_or_deleted_and_not_read_since()
    {
        await using var volume = await RealVolume.StartEmptyAsync(VolumeShape.ForCopies(1, 1), 17);
        var agent = await volume.StartSmallAsync("one");
        await agent.RunAsync(Schema, "CREATE TABLE u AS TABLE t", "CREATE TABLE v AS TABLE t");
        string[] files = [await agent.FileOfAsync("t"), await agent.FileOfAsync("u"), await agent.FileOfAsync("v")];
        string size = await agent.QueryAsync("SELECT pg_relation_size('t')");
        Assert.Equal(0, await agent.StopAsync());
        Cut(files[0]);
        File.Delete(files[1]);
        Array.ForEach(Directory.GetFiles(Path.GetDirectoryName(files[2])!, Path.GetFileName(files[2]) + "*"), File.Delete);

        agent = await volume.StartSmallAsync("one");
        await Wait.UntilAsync("the first look at the files", async () => !(await agent.MetricsAsync()).Contains("disk_used_bytes 0\n"));
        Assert.Equal(size, await agent.QueryAsync("SELECT pg_relation_size('t')"));
        Assert.Equal("10000", await agent.QueryAsync("SELECT count(*) FROM v"));
        await agent.AskAsync("CREATE DATABASE copy TEMPLATE postgres STRATEGY file_copy", "postgres");
        Assert.Equal("10000", await agent.AskAsync("SELECT count(*) FROM u", "postgres", database: "copy"));
    }

    [Fact]
    public async Task A_file_that_was_created_and_never_opened_keeps_its_length()
    {
        await using var volume = await RealVolume.StartEmptyAsync(VolumeShape.ForCopies(1, 1), 17);
        var agent = await volume.StartSmallAsync("one");
        await agent.RunAsync(Schema);
        agent.KillAndWipe();
        agent = await volume.StartSmallAsync("two");
        await agent.ExecuteAsync("COPY (SELECT 1) TO PROGRAM 'cat >/dev/null'"); // creates all files
        Cut(await agent.FileOfAsync("t"));
        Assert.Equal(Right, await agent.QueryAsync(Total));
        Assert.False(File.Exists(Path.Combine(agent.Folder, "pgdata", Cache.DeferredFiles.SavedPath)));
    }

    [Fact]
    public async Task A_damaged_relation_cache_file_is_made_again()
    {
        await using var volume = await RealVolume.StartEmptyAsync(VolumeShape.ForCopies(1, 1), 17);
        var agent = await volume.StartSmallAsync("one");
        const string Query = "SELECT relnatts FROM pg_class WHERE relname = 'pg_proc'";
        string right = await agent.QueryAsync(Query), path = Path.Combine(agent.Folder, "pgdata/base/5/pg_internal.init");
        var written = File.GetLastWriteTimeUtc(path);
        Assert.Equal(right, await agent.QueryAsync(Query));
        Assert.Equal(written, File.GetLastWriteTimeUtc(path));

        Flip(path, File.ReadAllBytes(path).AsSpan().IndexOf("relnatts\0"u8));
        Assert.Equal(right, await agent.QueryAsync(Query));
    }

    [Fact]
    public async Task A_snapshot_never_takes_a_damaged_page_of_subtransactions_for_true()
    {
        static string Inserts(int count, string table) =>
            $"DO $$ BEGIN FOR i IN 1..{count} LOOP BEGIN INSERT INTO {table} VALUES (i); EXCEPTION WHEN others THEN END; END LOOP; END $$";

        await using var volume = await RealVolume.StartEmptyAsync(VolumeShape.ForCopies(1, 1), 17);
        var agent = await volume.StartSmallAsync("one");
        await agent.RunAsync("CREATE TABLE t (i int)", "CREATE TABLE filler (i int)");
        await using var source = NpgsqlDataSource.Create(agent.ConnectionString);
        await using var writer = await source.OpenConnectionAsync(TestContext.Current.CancellationToken);
        await using var reader = await source.OpenConnectionAsync(TestContext.Current.CancellationToken);
        await writer.RunAsync($"BEGIN; {Inserts(200, "t")}");
        await agent.ExecuteAsync("INSERT INTO filler VALUES (0)");
        await reader.RunAsync("BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT 1");
        await writer.RunAsync("COMMIT");

        // More pages than its 16 buffers hold.
        await agent.RunAsync(Inserts(40_000, "filler"), "CHECKPOINT");
        string path = Path.Combine(agent.Folder, "pgdata/pg_subtrans/0000");
        File.WriteAllBytes(path, new byte[new FileInfo(path).Length]);
        var error = await Assert.ThrowsAsync<PostgresException>(() => reader.RunAsync("SELECT count(*) FROM t"));
        Assert.Equal(PostgresErrorCodes.IoError, error.SqlState);
    }

    [Fact]
    public async Task A_damaged_free_space_map_that_storage_lacks_is_emptied()
    {
        await using var volume = await RealVolume.StartEmptyAsync(VolumeShape.ForCopies(1, 1), 17);
        var agent = await volume.StartSmallAsync("one");
        await agent.RunAsync(Schema, "ALTER TABLE t SET UNLOGGED", "VACUUM t");
        await agent.FlushAsync();
        Flip(await agent.FileOfAsync("t") + "_fsm", 100);
        await agent.RunAsync("INSERT INTO t (amount) VALUES (0)", "DELETE FROM t WHERE amount = 0");
        Assert.Equal((1, Right), (await agent.CountAsync("damaged"), await agent.QueryAsync(Total)));
    }

    [Theory]
    [InlineData("pgdata.map")]
    [InlineData("pgdata.relations")]
    [InlineData("pgdata/pg_stat_tmp/deferred-files")]
    public async Task A_directory_whose_own_records_are_damaged_is_not_reused(string name)
    {
        await using var volume = await RealVolume.StartEmptyAsync(VolumeShape.ForCopies(1, 1), 17);
        var agent = await volume.StartSmallAsync("one");
        await agent.RunAsync(Schema, "ALTER TABLE t SET UNLOGGED");
        Assert.Equal(0, await agent.StopAsync());
        Flip(Path.Combine(agent.Folder, name), 48);
        agent = await volume.StartSmallAsync("one");
        Assert.Equal(Right, await agent.QueryAsync(Total));
        Assert.DoesNotContain("Reusing the data directory", agent.Log, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_damaged_page_of_an_unlogged_table_is_an_error_and_never_reaches_storage()
    {
        await using var volume = await RealVolume.StartEmptyAsync(VolumeShape.ForCopies(1, 1), 17);
        var agent = await volume.StartSmallAsync("one");
        await agent.RunAsync(Schema, "ALTER TABLE t SET UNLOGGED");
        await agent.FlushAsync();
        Flip(await agent.FileOfAsync("t"), (100 * PageRedo.PageSize) - 100);

        var error = await Assert.ThrowsAsync<NpgsqlException>(() => agent.QueryAsync(Total));
        Assert.Equal(PostgresErrorCodes.IoError, Assert.IsType<PostgresException>(error.InnerException).SqlState);
        Assert.Equal(1, await agent.CountAsync("failed_reads"));
        Assert.Equal(0, await agent.StopAsync());
        Assert.Matches(@"block 99 of base/5/\d+ is damaged on the cache's disk(?!,)", agent.Log);
        var other = await volume.StartSmallAsync("other");
        Assert.Equal("0", await other.QueryAsync("SELECT count(*) FROM t"));
    }

    [Fact]
    public async Task An_older_file_of_an_unlogged_table_never_passes_for_the_saved_one()
    {
        await using var volume = await RealVolume.StartEmptyAsync(VolumeShape.ForCopies(1, 1), 17);
        var agent = await volume.StartSmallAsync("one");
        await agent.RunAsync("CREATE UNLOGGED TABLE u AS SELECT 'old' AS v");
        string file = await agent.FileOfAsync("u");
        Assert.Equal(0, await agent.StopAsync());
        byte[] older = File.ReadAllBytes(file);
        var time = File.GetLastWriteTimeUtc(file);

        agent = await volume.StartSmallAsync("one");
        await agent.RunAsync("UPDATE u SET v = 'new'");
        await agent.FlushAsync();
        File.WriteAllBytes(file, older);
        File.SetLastWriteTimeUtc(file, time);
        Assert.Equal(0, await agent.StopAsync());
        var other = await volume.StartSmallAsync("other");
        Assert.Equal("0", await other.QueryAsync("SELECT count(*) FROM u"));
    }

    /// <summary>The directory is what release 0.4.0 leaves: no map, and pages that nothing proves.</summary>
    [Fact]
    public async Task A_directory_without_a_map_keeps_its_unlogged_tables_and_takes_the_rest_from_storage()
    {
        await using var volume = await RealVolume.StartEmptyAsync(VolumeShape.ForCopies(1, 1), 17);
        var agent = await volume.StartSmallAsync("one");
        await agent.RunAsync(Schema, "CREATE UNLOGGED TABLE u AS TABLE t");
        string file = await agent.FileOfAsync("t"), data = Path.Combine(agent.Folder, "pgdata");
        Assert.Equal(0, await agent.StopAsync());
        File.WriteAllLines(data + ".clean", [.. File.ReadAllLines(data + ".clean")[..2], "2"]);
        File.WriteAllBytes(data + ".relations", Cache.SealedFile.Read(data + ".relations"));
        string list = Path.Combine(data, Cache.DeferredFiles.SavedPath);
        File.WriteAllBytes(list, Cache.SealedFile.Read(list));
        File.Delete(data + ".map");
        File.WriteAllBytes(file, new byte[new FileInfo(file).Length]);

        agent = await volume.StartSmallAsync("one");
        await agent.WhenLoggedAsync("Reusing the data directory");
        Assert.Equal(Right, await agent.QueryAsync(Total));
        Assert.Equal("10000 10001", await agent.QueryAsync("SELECT count(*) || ' ' || nextval('t_id_seq') FROM u"));
    }

    private static void DamageEveryPage(RealAgent agent, Random random)
    {
        string data = Path.Combine(agent.Folder, "pgdata");
        foreach (string path in Directory.GetFiles(data, "*", SearchOption.AllDirectories))
        {
            long pages = RelPath.TryParse(Path.GetRelativePath(data, path), out _) ? new FileInfo(path).Length / PageRedo.PageSize : 0;
            for (long page = 0; page < pages; page++)
            {
                Flip(path, (page * PageRedo.PageSize) + random.Next(PageRedo.PageSize));
            }
        }
    }

    private static void Cut(string path) => File.WriteAllBytes(path, File.ReadAllBytes(path)[..(5 * PageRedo.PageSize)]);
}
