using Npgsql;
using Redoubt.Protocol;
using Redoubt.Wal;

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
            () => File.WriteAllBytes(file, File.ReadAllBytes(file)[..(5 * PageRedo.PageSize)]),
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

    private static void Flip(string path, long at)
    {
        using var file = File.OpenHandle(path, FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite);
        byte[] one = new byte[1];
        RandomAccess.Read(file, one, at);
        one[0] ^= 0x10;
        RandomAccess.Write(file, one, at);
    }
}
