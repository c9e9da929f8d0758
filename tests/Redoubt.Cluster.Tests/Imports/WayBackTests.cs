using Npgsql;
using Redoubt.Control.Imports;
using Redoubt.Local.Toolchain;
using static Redoubt.Cluster.Tests.Imports.SourceServer;

namespace Redoubt.Cluster.Tests.Imports;

/// <summary>The old server after a cutover: its clients, their late writes, and migrations that are run on both sides.</summary>
public sealed class WayBackTests
{
    private const string Schema = """
        CREATE TABLE versions (version int PRIMARY KEY); CREATE UNLOGGED TABLE cache (n int);
        CREATE TABLE events (day int PRIMARY KEY, kind varchar CHECK (kind IN ('a', 'b'))) PARTITION BY LIST (day);
        CREATE VIEW days AS SELECT day FROM events;
        CREATE FUNCTION small(n int) RETURNS bool IMMUTABLE LANGUAGE sql AS 'SELECT n < 9';
        CREATE FUNCTION even(n int) RETURNS bool IMMUTABLE LANGUAGE sql AS 'SELECT n % 2 = 0'; ALTER TABLE events ADD CHECK (even(day));
        CREATE TABLE doomed (id int PRIMARY KEY CHECK (small(id)))
        """;

    private const string Migration = """
        BEGIN READ WRITE; ALTER TABLE events ADD note text; CREATE TABLE events_2 PARTITION OF events FOR VALUES IN (2);
        CREATE TABLE kinds (id serial PRIMARY KEY); INSERT INTO kinds DEFAULT VALUES; DROP TABLE doomed; DROP FUNCTION small;
        ALTER FUNCTION even SET search_path = public; INSERT INTO versions VALUES (2); COMMIT
        """;

    [Theory]
    [InlineData(15, "postgres", ImportGoal.Rollback, ImportPhases.RolledBack)]
    [InlineData(17, Admin, ImportGoal.Cancel, ImportPhases.Complete)]
    public async Task The_old_server_gets_everything_after_a_migration_on_both_sides(int major, string user, ImportGoal goal, string phase)
    {
        const string Contents = """
            SELECT concat_ws(' ', (SELECT max(note) FROM events), (SELECT count(*) FROM versions), (SELECT count(*) FROM kinds),
              (TABLE cache), lo_get(7))
            """;
        await using var import = await StockImport.StartAsync(major, user);
        await import.Other.ExecuteAsync(Schema, user: Admin);
        import.Change(order => order with { Reverse = true });
        await import.ReachAsync(ImportGoal.Cutover, ImportPhases.Reversing);
        await import.Other.ExecuteAsync(Migration, user: user);
        await import.Cluster.ExecuteAsync(
            $"{Migration}; INSERT INTO events VALUES (2, 'a', 'new'); INSERT INTO cache VALUES (5); SELECT lo_from_bytea(7, 'a')",
            user: user);
        await import.AssertEqualAsync();
        await import.Cluster.ExecuteAsync("INSERT INTO kinds DEFAULT VALUES; INSERT INTO versions VALUES (3)");

        var report = await import.ReachAsync(goal, phase);
        Assert.DoesNotContain(report.Warnings!, warning => warning.Contains("lack", StringComparison.Ordinal));
        Assert.Equal(@"new 2 2 5 \x61", await import.Other.QueryAsync<string>(Contents));
        Assert.Equal(goal == ImportGoal.Rollback, await import.Other.QueryAsync<bool>("SELECT to_regnamespace('redoubt_import') IS NULL"));
        await StockImport.AssertCleanAsync(import.Other);
        await StockImport.AssertCleanAsync(import.Cluster);
    }

    [Fact]
    public async Task Migrations_that_differ_refuse_the_rollback_and_a_cancel_warns()
    {
        await using var import = await StockImport.StartAsync(15);
        await import.Other.ExecuteAsync(Schema);
        import.Change(order => order with { Reverse = true });
        await import.ReachAsync(ImportGoal.Cutover, ImportPhases.Reversing);
        await import.Other.ExecuteAsync("BEGIN READ WRITE; CREATE OR REPLACE VIEW days AS SELECT day FROM events WHERE day > 1; COMMIT");
        Assert.Contains("The target's schema has changed", await import.RefusalAsync(ImportGoal.Rollback), StringComparison.Ordinal);
        await import.Cluster.ExecuteAsync("CREATE OR REPLACE VIEW days AS SELECT day FROM events WHERE day > 2");

        Assert.Contains("view public.days differs", await import.RefusalAsync(ImportGoal.Rollback), StringComparison.Ordinal);
        await import.ReachAsync(ImportGoal.Cancel, ImportPhases.Complete);
        await import.WarningAsync("may lack commits");
    }

    [Fact]
    public async Task A_rollback_replaces_a_late_write_only_with_consent_and_passes_a_policy_that_was_forced_since()
    {
        const string Later = """
            BEGIN READ WRITE; CREATE UNLOGGED TABLE carts (n int); ALTER TABLE t ENABLE ROW LEVEL SECURITY, FORCE ROW LEVEL SECURITY
            """;
        await using var import = await StockImport.StartAsync(17);
        await import.Other.ExecuteAsync("CREATE ROLE web; CREATE TABLE t (id int PRIMARY KEY); ALTER TABLE t OWNER TO web");
        import.Change(order => order with { Reverse = true });
        await import.ReachAsync(ImportGoal.Cutover, ImportPhases.Reversing);
        await import.Other.ExecuteAsync($"{Later}; INSERT INTO carts VALUES (1); COMMIT");
        await import.Cluster.ExecuteAsync($"{Later}; TRUNCATE t; INSERT INTO t VALUES (1); COMMIT");

        Assert.EndsWith("--skip 'postgres:late writes'", await import.RefusalAsync(ImportGoal.Rollback), StringComparison.Ordinal);
        Assert.Equal(1, await import.Other.QueryAsync<int>("TABLE carts"));
        import.Skip("postgres:late writes");
        var report = await import.ReachAsync(ImportGoal.Rollback, ImportPhases.RolledBack);
        Assert.StartsWith("Table public.carts", Assert.Single(report.Warnings!, w => w.Contains("a write")), StringComparison.Ordinal);
        Assert.Equal(1, await import.Other.QueryAsync<int>("TABLE t"));
    }

    [Theory]
    [InlineData("INSERT INTO carts VALUES (1)", "carts")]
    [InlineData("SELECT lo_create(0), pg_stat_force_next_flush()", "pg_largeobject_metadata")]
    public async Task A_late_write_survives_a_rollback_and_a_cancel_after_any_number_of_warnings(string write, string table)
    {
        const string UnderManyNames = """
            DO $$ BEGIN FOR i IN 1..250 LOOP
              EXECUTE format('ALTER TABLE t RENAME TO t%s; DELETE FROM t%1$s; ALTER TABLE t%1$s RENAME TO t', i);
            END LOOP; END $$
            """;
        await using var import = await StockImport.StartAsync(17);
        await import.Other.ExecuteAsync("CREATE TABLE t (id int PRIMARY KEY); CREATE UNLOGGED TABLE carts (n int)");
        import.Change(order => order with { Reverse = true });
        await import.ReachAsync(ImportGoal.Cutover, ImportPhases.Reversing);
        await import.Other.ExecuteAsync($"BEGIN READ WRITE; {UnderManyNames}; COMMIT");
        await import.WarningAsync("took a write");
        await import.Other.ExecuteAsync($"BEGIN READ WRITE; {write}; COMMIT");

        Assert.EndsWith("--skip 'postgres:late writes'", await import.RefusalAsync(ImportGoal.Rollback), StringComparison.Ordinal);
        var report = await import.ReachAsync(ImportGoal.Cancel, ImportPhases.Complete);
        Assert.Contains(report.Warnings!, warning => warning.Contains("late writes", StringComparison.Ordinal));
        Assert.InRange(report.Warnings!.Count, 100, 110);
        Assert.Equal(1, await import.Other.QueryAsync<long>($"SELECT count(*) FROM {table}"));
    }

    [Fact]
    public async Task A_rollback_lifts_the_fence_of_an_earlier_release()
    {
        const string State = "SELECT concat(ARRAY(SELECT setconfig::text FROM pg_db_role_setting), (SELECT count(*) FROM pg_trigger))";

        // Release 0.4.0 has left the read-only default and the triggers, and has recorded the former.
        const string AsEarlier = """
            DO $$ BEGIN EXECUTE format('COMMENT ON TABLESPACE pg_global IS %L',
              regexp_replace(shobj_description(1664, 'pg_tablespace'), '("targetLock":[[][^}]*})[^]]*', '\1')); END $$
            """;
        await using var import = await StockImport.StartAsync(17);
        await import.Other.ExecuteAsync("CREATE USER web; CREATE TABLE t (id int PRIMARY KEY); GRANT ALL ON t TO web");
        string before = await import.Other.QueryAsync<string>(State);
        import.Change(order => order with { Reverse = true });
        await import.ReachAsync(ImportGoal.Cutover, ImportPhases.Reversing);
        var reversing = import.Order;
        import.Change(_ => new ImportOrder { Id = "idle", Goal = ImportGoal.Cancel });
        await import.UntilAsync("the other order", _ => true);
        await import.Cluster.ExecuteAsync(AsEarlier, "template1");
        await import.Other.ExecuteAsync(
            "ALTER DATABASE postgres RESET local_preload_libraries; GRANT CONNECT ON DATABASE postgres TO PUBLIC, admin", "template1");
        import.Change(_ => reversing);
        await import.AssertEqualAsync();
        await import.Other.ExecuteAsync("TABLE t", user: "web");

        await import.ReachAsync(ImportGoal.Rollback, ImportPhases.RolledBack);
        Assert.Equal(before, await import.Other.QueryAsync<string>(State));
        await import.Other.ExecuteAsync("INSERT INTO t VALUES (1)", user: "web");
    }

    [Theory]
    [InlineData(true, ImportPhases.Reversing)]
    [InlineData(false, ImportPhases.Complete)]
    public async Task Clients_follow_a_list_of_hosts_and_a_write_that_passes_the_fence_is_reported(bool reverse, string phase)
    {
        const string Insert = "INSERT INTO t DEFAULT VALUES RETURNING inet_server_port()";
        await using var import = await StockImport.StartAsync(17);
        var (old, cluster) = (import.Other, import.Cluster);
        await old.ExecuteAsync("CREATE ROLE web LOGIN PASSWORD 'w'; CREATE TABLE t (id serial PRIMARY KEY); ALTER TABLE t OWNER TO web");
        await import.FollowAsync();
        await AssertWritesToAsync(old);
        import.Change(order => order with { Reverse = reverse });
        await import.ReachAsync(ImportGoal.Cutover, phase);
        await AssertWritesToAsync(cluster);

        await old.ExecuteAsync("BEGIN READ WRITE; SELECT lo_create(0); COMMIT");
        await import.WarningAsync("Database \"postgres\" of the old server took a write");
        var late = await Record.ExceptionAsync(
            () => old.ExecuteAsync("BEGIN READ WRITE; SET session_replication_role = replica; INSERT INTO t VALUES (0); COMMIT"));
        var report = await import.ReachAsync(ImportGoal.Cancel, ImportPhases.Complete);
        Assert.Equal(reverse, late is null);
        Assert.Equal(reverse, report.Warnings!.Any(warning => warning.StartsWith("Table public.t in database", StringComparison.Ordinal)));

        async Task AssertWritesToAsync(SourceServer server)
        {
            string hosts = $"127.0.0.1:{cluster.Port},127.0.0.1:{old.Port}";
            var psql = await Tool.RunAsync(
                Path.Combine(old.Postgres.BinFolder, "psql"),
                ["-XAtqc", Insert, $"postgresql://web:w@{hosts}/postgres?target_session_attrs=read-write"]);
            Assert.Equal($"{server.Port}", (psql.Output + psql.Error).Trim());
            await using var source =
                NpgsqlDataSource.Create($"Host={hosts};Username=web;Password=w;Database=postgres;Target Session Attributes=read-write");
            await using var command = source.CreateCommand(Insert);
            Assert.Equal(server.Port, await command.ExecuteScalarAsync(TestContext.Current.CancellationToken));
        }
    }
}
