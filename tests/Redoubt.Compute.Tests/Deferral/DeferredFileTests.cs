using System.Globalization;
using Redoubt.Compute.Cache;
using Redoubt.Local.Toolchain;
using Redoubt.Protocol;

namespace Redoubt.Compute.Tests.Deferral;

/// <summary>A stock PostgreSQL on a directory whose relation files it has not used yet.</summary>
[Full]
public sealed class DeferredFileTests
{
    private const string Tables = """
        DO $$ BEGIN FOR i IN 1..20 LOOP
            EXECUTE format('CREATE TABLE t%s (id serial PRIMARY KEY, v text); INSERT INTO t%1$s SELECT generate_series(1, %1$s00)', i);
        END LOOP; END $$
        """;

    private const string Sizes = """
        SELECT concat_ws(' ', pg_database_size('template0'), pg_relation_size('t20'), pg_tablespace_size('far'),
                         (SELECT string_agg(f || ':' || (pg_stat_file('base/5/' || f)).size, ' ' ORDER BY f)
                            FROM pg_ls_dir('base/5') f WHERE f ~ '^[0-9]+(_init|_vm)?$'))
        """;

    [Fact]
    public Task Unused_files_are_not_created_and_PostgreSQL_cannot_tell() => CompareAsync(17);

    [Theory, Soak]
    [InlineData(18)]
    [InlineData(19)]
    public Task Nor_can_later_versions(int version) => CompareAsync(version);

    [Fact]
    public async Task Databases_with_unused_files_are_copied_moved_and_dropped_also_by_a_replica()
    {
        await using var volume = await RealVolume.StartFromTemplateAsync(VolumeShape.ForCopies(1));
        var primary = await StartAsync(volume, "first");
        await RunAsync(primary, "CREATE TABLESPACE far LOCATION ''", "CREATE TABLESPACE taken LOCATION ''", "CREATE DATABASE a");
        await primary.AskAsync($"{Tables}; CREATE UNLOGGED TABLE u (i int PRIMARY KEY)", "postgres", database: "a");
        await RunAsync(primary, "CREATE DATABASE b TEMPLATE a", "CREATE DATABASE moved TEMPLATE a",
            "CREATE DATABASE gone TEMPLATE a TABLESPACE taken", "CREATE TABLE kept TABLESPACE taken AS SELECT 1", "CHECKPOINT");
        primary.KillAndWipe();

        primary = await StartAsync(volume, "second");
        var replica = await StartAsync(volume, "replica", ("REDOUBT_ROLE", "replica"));
        await RunAsync(primary, "CREATE DATABASE copied TEMPLATE a STRATEGY file_copy", "CREATE DATABASE logged TEMPLATE b",
            "ALTER DATABASE moved SET TABLESPACE far", "ALTER DATABASE moved SET TABLESPACE pg_default", "DROP DATABASE gone");
        var refusal = await Assert.ThrowsAsync<Npgsql.NpgsqlException>(() => primary.ExecuteAsync("DROP TABLESPACE taken"));
        Assert.Contains("is not empty", refusal.Message, StringComparison.Ordinal);
        await RunAsync(primary, "DROP TABLE kept", "DROP TABLESPACE taken", "DROP TABLESPACE far");
        await ReplayedAsync(primary, replica);
        foreach (var agent in new[] { primary, replica })
        {
            Assert.Equal("0", await agent.QueryAsync("SELECT count(*) FROM pg_ls_dir('pg_tblspc')"));
            foreach (string database in new[] { "copied", "logged", "moved" })
            {
                Assert.Equal("2000", await agent.AskAsync("SELECT count(*) FROM t20", "postgres", database: database));
            }
        }
    }

    [Fact]
    public async Task A_directory_that_release_0_3_0_left_cleanly_is_reused_and_one_that_is_behind_the_volume_is_not()
    {
        await using var volume = await RealVolume.StartFromTemplateAsync(VolumeShape.ForCopies(1));
        var agent = await StartAsync(volume, "one");
        await RunAsync(agent, "CREATE UNLOGGED TABLE u AS SELECT 7", "COPY u TO PROGRAM 'cat >/dev/null'"); // creates all files
        Assert.Equal(0, await agent.StopAsync());
        string data = Path.Combine(agent.Folder, "pgdata");
        string[] mark = File.ReadAllLines(data + ".clean");
        Assert.Equal("3", mark[2]);
        File.WriteAllLines(data + ".clean", mark[..2]);
        File.Delete(data + ".relations");
        File.Delete(Path.Combine(data, DeferredFiles.SavedPath));

        agent = await StartAsync(volume, "one");
        Assert.Equal("7", await agent.QueryAsync("TABLE u"));
        Assert.Equal(0, await agent.StopAsync());

        agent = await StartAsync(volume, "two");
        await agent.ExecuteAsync("CREATE TABLE later AS SELECT 8");
        Assert.Equal(0, await agent.StopAsync());
        agent = await StartAsync(volume, "one");
        Assert.Equal("8 1", await agent.QueryAsync("SELECT (TABLE later) || ' ' || pg_stat_get_tuples_inserted('later'::regclass)"));
    }

    private static async Task CompareAsync(int version)
    {
        await using var volume = await RealVolume.StartEmptyAsync(VolumeShape.ForCopies(1, groups: 2), version);
        var primary = await StartAsync(volume, "first");
        await RunAsync(primary, Tables, "CREATE TABLESPACE far LOCATION ''", "CREATE TABLE f TABLESPACE far AS SELECT 1", "VACUUM t19, f",
            "COPY f TO PROGRAM 'cat >/dev/null'", "CHECKPOINT");
        string real = await primary.QueryAsync(Sizes), unused = await primary.QueryAsync("SELECT pg_relation_filepath('t20')");
        string dropped = await primary.QueryAsync("SELECT pg_relation_filepath('t1')");
        primary.KillAndWipe();

        primary = await StartAsync(volume, "second");
        var replica = await StartAsync(volume, "replica", ("REDOUBT_ROLE", "replica"));
        foreach (var agent in new[] { primary, replica })
        {
            Assert.Equal(real, await agent.QueryAsync(Sizes));
            Assert.False(File.Exists(Path.Combine(agent.Folder, "pgdata", unused)));
        }

        await RunAsync(primary, "DROP TABLE t1", "TRUNCATE t2", "DELETE FROM t19 WHERE id > 5", "VACUUM t19", "CHECKPOINT");
        Assert.Equal(0, await primary.StopAsync());

        // The cache must go on knowing that the WAL has the unused table, or it could never evict its pages.
        var known = new ForkSizes(SealedFile.Read(Path.Combine(primary.Folder, "pgdata.relations")));
        uint number = uint.Parse(Path.GetFileName(unused), CultureInfo.InvariantCulture);
        Assert.Contains(number, known.All.ToArray().Select(f => f.Rel.RelNumber));

        primary = await StartAsync(volume, "second");
        await primary.WhenLoggedAsync("Reusing the data directory");
        await primary.ExecuteAsync("INSERT INTO t18 VALUES (0)");
        await ReplayedAsync(primary, replica);
        foreach (var agent in new[] { primary, replica })
        {
            Assert.Equal("t 0 8192 1801 2000", await agent.QueryAsync($"""
                SELECT concat_ws(' ', pg_stat_file('{dropped}', true) IS NULL, (SELECT count(*) FROM t2), pg_relation_size('t19'),
                                 (SELECT count(*) FROM t18), (SELECT count(*) FROM t20))
                """));
        }

        if (version == 17)
        {
            await CheckBaseBackupAsync(primary);
        }
    }

    private static async Task CheckBaseBackupAsync(RealAgent agent)
    {
        string backup = agent.Folder + "-backup", port = await agent.QueryAsync("SHOW port");
        var taken = await Tool.RunAsync(
            Path.Combine(await PostgresBinaries.EnsureAsync(17), "pg_basebackup"),
            ["-h", "127.0.0.1", "-p", port, "-U", "postgres", "-D", backup, "-c", "fast", "--no-sync"]);
        Assert.True(taken.ExitCode == 0, taken.Error);
        foreach (string table in new[] { "t17", "f" })
        {
            string file = await agent.QueryAsync($"SELECT pg_relation_filepath('{table}')");
            Assert.Equal(
                await agent.QueryAsync($"SELECT encode(pg_read_binary_file('{file}'), 'hex')"),
                Convert.ToHexStringLower(File.ReadAllBytes(Path.Combine(backup, file))));
        }
    }

    private static async Task RunAsync(RealAgent agent, params string[] statements)
    {
        foreach (string statement in statements)
        {
            await agent.ExecuteAsync(statement);
        }
    }

    private static async Task ReplayedAsync(RealAgent primary, RealAgent replica)
    {
        string written = await primary.QueryAsync("SELECT pg_current_wal_flush_lsn()::text");
        await Wait.UntilAsync("replay", async () => await replica.QueryAsync($"SELECT pg_last_wal_replay_lsn() >= '{written}'") == "True");
    }

    private static Task<RealAgent> StartAsync(RealVolume volume, string name, params (string Name, string Value)[] more) =>
        volume.StartAgentAsync(name, more
            .Append(("REDOUBT_PARAMETERS_FILE", volume.WriteFile("parameters", "autovacuum = 'off'\nallow_in_place_tablespaces = 'on'\n")))
            .Append(("REDOUBT_CACHE_WARMING", "0"))
            .ToDictionary());
}
