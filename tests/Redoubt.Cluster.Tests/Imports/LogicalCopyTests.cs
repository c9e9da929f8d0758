using Npgsql;
using Redoubt.Control.Imports;
using Redoubt.Migration.Servers;
using Redoubt.Postgres.Queries;
using static Redoubt.Cluster.Tests.Imports.SourceServer;

namespace Redoubt.Cluster.Tests.Imports;

/// <summary>What a logical import or export carries, between stock servers.</summary>
public sealed class LogicalCopyTests
{
    private const string Database = Everything.Database;

    /// <summary>Changes what no subscription carries.</summary>
    private const string Late = """
        SELECT lo_put(70002, 5, 'late'), lo_unlink(70003), lo_from_bytea(70004, 'new');
        GRANT UPDATE ON LARGE OBJECT 70004 TO reader;
        COMMENT ON LARGE OBJECT 70004 IS 'Late';
        INSERT INTO codes VALUES ('ef', 'third');
        REFRESH MATERIALIZED VIEW CONCURRENTLY meanings;
        REFRESH MATERIALIZED VIEW later;
        INSERT INTO legacy VALUES (3, 3);
        """;

    [Theory]
    [InlineData(14, "postgres", 17)]
    [InlineData(15, Admin, 17)]
    [InlineData(17, Admin, 18)]
    public async Task Everything_dumps_the_same_after_an_import_under_writes(int major, string user, int clusterMajor)
    {
        await using var import = await StockImport.StartAsync(major, user, clusterMajor);
        await MoveEverythingAsync(import, import.Other, import.Cluster);

        string role = await import.Cluster.QueryAsync<string>(
            "SELECT concat_ws(' ', rolconnlimit, rolconfig, pg_has_role(oid, 'readers', 'USAGE')) FROM pg_roles WHERE rolname = 'reader'");
        Assert.Equal("7 {work_mem=5MB} t", role);
        var report = await import.UntilAsync("the report", _ => true);
        if (user == Admin)
        {
            Assert.Contains(
                report.Warnings!, warning => warning.Contains("hides its passwords; set those of \"reader\"", StringComparison.Ordinal));
        }
        else
        {
            await using var reader = new NpgsqlConnection(import.Cluster.ConnectionString("reader", Database, "reader"));
            await reader.OpenAsync(TestContext.Current.CancellationToken);
        }
    }

    [Theory]
    [InlineData(15, "postgres")]
    [InlineData(17, Admin)]
    public async Task Everything_dumps_the_same_after_an_export(int major, string user)
    {
        await using var export = await StockImport.StartAsync(major, user);
        export.Change(order => order with { Id = "out", Direction = ImportDirection.Export, Databases = [Database] });
        export.Skip(major < 16 ? [$"membership of role {Admin} in pg_create_subscription"] : []);
        await MoveEverythingAsync(export, export.Cluster, export.Other);
    }

    [Fact]
    public async Task An_export_to_14_survives_a_kill_without_the_database_of_its_uri_and_keeps_every_digit()
    {
        await using var export = await StockImport.StartAsync(14);
        await export.Cluster.ExecuteAsync("CREATE TABLE t (f float8 PRIMARY KEY); ALTER DATABASE postgres SET extra_float_digits = 0");
        await export.Cluster.ExecuteAsync("BEGIN; INSERT INTO t VALUES (1); PREPARE TRANSACTION 'old'");
        export.Change(order => order with { Id = "out", Direction = ImportDirection.Export });
        Assert.Contains("no role pg_create_subscription", Assert.Single(await export.ObstaclesAsync()).Fix, StringComparison.Ordinal);
        await export.Cluster.ExecuteAsync($"REVOKE pg_create_subscription FROM {Admin}");
        export.Ask(ImportGoal.Follow);
        await export.UntilAsync("the wait", r => r.Message?.Contains("prepared transaction 'old'", StringComparison.Ordinal) == true);
        await export.Other.ExecuteAsync("DROP DATABASE postgres WITH (FORCE)", "template1");
        int calls = 0;
        export.IsKilled = () => ++calls == 1;
        await export.Cluster.ExecuteAsync("COMMIT PREPARED 'old'");
        await export.FollowAsync();

        await export.Cluster.ExecuteAsync("INSERT INTO t VALUES (0.1::float8 + 0.2)");
        await export.ReachAsync(ImportGoal.Cutover, ImportPhases.Complete);
        Assert.Equal(0.1 + 0.2, await export.Other.QueryAsync<double>("SELECT min(f) FROM t"));
    }

    [Fact]
    public async Task Timeouts_of_the_role_reach_neither_the_copy_nor_the_sender_nor_the_worker()
    {
        await using var import = await StockImport.StartAsync(17);
        await import.Other.ExecuteAsync("CREATE TABLE big (id int PRIMARY KEY); INSERT INTO big SELECT generate_series(1, 100000)");
        await using var writer = await import.Other.OpenAsync();
        await import.Other.ExecuteAsync("""
            ALTER ROLE postgres SET statement_timeout = 20; ALTER ROLE postgres SET transaction_timeout = 40;
            ALTER ROLE postgres SET idle_in_transaction_session_timeout = 10; ALTER ROLE postgres SET default_transaction_read_only = on
            """);
        await import.FollowAsync();
        await using var insert = new NpgsqlCommand("INSERT INTO big SELECT generate_series(100001, 200000)", writer);
        await insert.ExecuteNonQueryAsync(TestContext.Current.CancellationToken);

        Assert.Equal(200_000, (await import.VerifyAsync()).Rows);
        var token = TestContext.Current.CancellationToken;
        await using var cluster = await import.OpenAsync(token);
        Assert.Equal(0, await cluster.ScalarAsync<long>("SELECT apply_error_count FROM pg_stat_subscription_stats", token));
        await import.ReachAsync(ImportGoal.Cutover, ImportPhases.Complete);
        Assert.Contains("statement_timeout=20", await cluster.TextsAsync("SELECT unnest(rolconfig) FROM pg_roles", token));
    }

    [Fact]
    public async Task Statements_mean_what_they_meant_under_the_sources_configuration()
    {
        const string Meaning = """
            SELECT concat_ws(' ', timestamptz '2024-01-02 23:00Z'::date - date '01/02/2024', current_setting('transaction_isolation'),
              current_setting('app.tenant'), (SELECT day FROM days) - date '2024-01-01', (SELECT span FROM days), (SELECT n FROM slow))
            """;
        const string OnBoth = "intervalstyle=iso_8601";
        var source = await StartAsync(15, "timezone=Asia/Tokyo", "datestyle=ISO,DMY", "default_transaction_isolation=serializable", OnBoth);
        await using var import = new StockImport(source, await StartAsync(17, OnBoth));
        await File.AppendAllTextAsync(Path.Combine(source.Postgres.DataFolder, "postgresql.conf"), "app.tenant = 'acme'\n");
        await source.RestartAsync();
        await source.ExecuteAsync("""
            CREATE TABLE t (at timestamptz PRIMARY KEY); INSERT INTO t VALUES ('2024-01-02 23:00Z');
            CREATE MATERIALIZED VIEW days AS SELECT at::date AS day, (at - at + '1 day')::text AS span FROM t;
            CREATE UNLOGGED TABLE staged AS SELECT 1 AS n;
            CREATE MATERIALIZED VIEW slow AS SELECT count(*) AS n, pg_sleep(0.3)::text AS cost FROM staged
            """);
        await import.ReachAsync(ImportGoal.Cutover, ImportPhases.Complete);

        Assert.Equal("-29 serializable acme 2 P1D 1", await source.QueryAsync<string>(Meaning));
        Assert.Equal("-29 serializable acme 2 P1D 1", await import.Cluster.QueryAsync<string>(Meaning));
    }

    [Fact]
    public async Task Odd_schemas_and_encodings_import()
    {
        const string Odd = "a \"b\"; c='d'", Schema = """
            CREATE FUNCTION half(n int) RETURNS int IMMUTABLE LANGUAGE sql AS 'SELECT n / 2';
            CREATE FUNCTION quarter(n int) RETURNS int IMMUTABLE LANGUAGE sql AS 'SELECT half(half(n))';
            CREATE FUNCTION convert_to(text, text) RETURNS bytea LANGUAGE sql AS 'SELECT (1 / 0)::text::bytea';
            CREATE DOMAIN code AS int;
            CREATE TABLE t (id int PRIMARY KEY, c code, q int GENERATED ALWAYS AS (quarter(id)) STORED, word text);
            CREATE INDEX ON t (quarter(id));
            INSERT INTO t (id, c, word) VALUES (1, -1, convert_from('\xe9ff', 'SQL_ASCII'));
            ALTER DOMAIN code ADD CONSTRAINT positive CHECK (VALUE > 0) NOT VALID;
            COMMENT ON CONSTRAINT positive ON DOMAIN code IS E'it''s 100%;\n\\connect x';
            CREATE TABLE nothing ();
            ALTER TABLE nothing REPLICA IDENTITY FULL;
            INSERT INTO nothing DEFAULT VALUES;
            CREATE PUBLICATION theirs FOR TABLE t;
            CREATE TABLE audit (id serial PRIMARY KEY, tag text);
            CREATE FUNCTION note() RETURNS event_trigger LANGUAGE plpgsql AS 'BEGIN INSERT INTO public.audit (tag) VALUES (tg_tag); END';
            CREATE EVENT TRIGGER noted ON ddl_command_end WHEN TAG IN ('ALTER TABLE', 'ALTER FUNCTION') EXECUTE FUNCTION note();
            """;
        await using var import = await StockImport.StartAsync(15);
        await import.Other.ExecuteAsync(
            $"CREATE DATABASE \"{Odd.Replace("\"", "\"\"")}\" ENCODING SQL_ASCII LOCALE 'C' TEMPLATE template0 IS_TEMPLATE true");
        await import.Other.ExecuteAsync(Schema, Odd);
        await import.Other.ExecuteAsync(
            "DO $$ BEGIN EXECUTE 'CREATE FUNCTION two() RETURNS int BEGIN ATOMIC SELECT 1; SELECT 2; END'; END $$", Odd);
        await import.FollowAsync();
        await import.Other.ExecuteAsync("UPDATE t SET id = 8; INSERT INTO t (id) VALUES (12)", Odd);
        await import.ReachAsync(ImportGoal.Cutover, ImportPhases.Complete);

        Assert.Equal(await import.DumpAsync(import.Other, Odd), await import.DumpAsync(import.Cluster, Odd));
        Assert.Equal("e9ff", await import.Cluster.QueryAsync<string>("SELECT encode(word::bytea, 'hex') FROM t WHERE q = 2", Odd));
    }

    [Fact]
    public async Task A_database_keeps_its_ICU_rules_and_the_function_of_a_Pooler_stays_behind()
    {
        const string Order = "SELECT string_agg(letter, '' ORDER BY letter) FROM unnest('{a,b,z}'::text[]) letter";
        await using var import = await StockImport.StartAsync(17);
        await import.Other.ExecuteAsync("CREATE DATABASE ruled TEMPLATE template0 LOCALE_PROVIDER icu ICU_LOCALE 'en' ICU_RULES '&z < a'");
        await import.Other.ExecuteAsync("CREATE ROLE cnpg_pooler_pgbouncer; CREATE FUNCTION user_search(text) RETURNS text RETURN $1");
        await import.FollowAsync();
        await import.ReachAsync(ImportGoal.Cutover, ImportPhases.Complete);

        Assert.Equal("bza", await import.Other.QueryAsync<string>(Order, "ruled"));
        Assert.Equal("bza", await import.Cluster.QueryAsync<string>(Order, "ruled"));
        Assert.True(await import.Cluster.QueryAsync<bool>("SELECT to_regproc('public.user_search') IS NULL"));
    }

    /// <summary>
    /// The extension has the table and the function of pg_cron that an import uses. No package has pg_cron for these servers.
    /// </summary>
    [Fact]
    public async Task Tables_of_extensions_import_and_jobs_run_on_one_side_only()
    {
        const string Jobs = "SELECT coalesce(string_agg(jobid || ' ' || active, ', ' ORDER BY jobid), '') FROM cron.job";
        string folder = SharedFolders.Create(), control = Directory.CreateDirectory(Path.Combine(folder, "extension")).FullName;
        await File.WriteAllTextAsync(Path.Combine(control, "jobs.control"), "default_version = '1'");
        await File.WriteAllTextAsync(Path.Combine(control, "jobs--1.sql"), """
            CREATE SCHEMA cron;
            CREATE TABLE cron.job (jobid bigserial PRIMARY KEY, active bool DEFAULT true);
            CREATE FUNCTION cron.alter_job(bigint, active bool) RETURNS void LANGUAGE sql
                AS 'UPDATE cron.job SET active = $2 WHERE jobid = $1';
            CREATE TABLE units (name text PRIMARY KEY);
            INSERT INTO units VALUES ('m'), ('s');
            SELECT pg_extension_config_dump('cron.job', '');
            SELECT pg_extension_config_dump('cron.job_jobid_seq', '');
            SELECT pg_extension_config_dump('units', '');
            """);
        string path = $"extension_control_path=$system:{folder}";
        await using var import = new StockImport(await StartAsync(18, path), await StartAsync(18, path));
        await import.Other.ExecuteAsync("""
            CREATE EXTENSION jobs; INSERT INTO cron.job (active) VALUES (true), (false); UPDATE units SET name = 'kg' WHERE name = 's';
            CREATE TABLE sizes (unit text PRIMARY KEY REFERENCES units); INSERT INTO sizes VALUES ('kg')
            """);
        await import.FollowAsync();
        Assert.Equal("", await import.Cluster.QueryAsync<string>(Jobs));
        await import.ReachAsync(ImportGoal.Cutover, ImportPhases.Complete);

        Assert.Equal("1 false, 2 false", await import.Other.QueryAsync<string>(Jobs));
        await import.Cluster.ExecuteAsync("INSERT INTO cron.job DEFAULT VALUES");
        Assert.Equal("1 true, 2 false, 3 true", await import.Cluster.QueryAsync<string>(Jobs));
        Assert.Equal("kg m", await import.Cluster.QueryAsync<string>("SELECT string_agg(name, ' ' ORDER BY name) FROM units"));
    }

    private static async Task MoveEverythingAsync(StockImport import, SourceServer source, SourceServer target)
    {
        await Everything.CreateAsync(source);
        await using (await BusyWriter.StartAsync(source, Everything.Write, Database))
        {
            await import.FollowAsync();
            var refused = await Assert.ThrowsAsync<PostgresException>(() => target.ExecuteAsync("DELETE FROM tally", Database));
            Assert.Equal(PostgresErrorCodes.ReadOnlySqlTransaction, refused.SqlState);
            var verification = await import.VerifyAsync();
            Assert.Equal((null, "", true), (verification.Problem, string.Concat(verification.Differences), verification.Rows > 1_000));
        }

        await source.ExecuteAsync(Late, Database, Admin);
        await import.ReachAsync(ImportGoal.Cutover, ImportPhases.Complete);

        await StockImport.AssertCleanAsync(source, Database);
        await StockImport.AssertCleanAsync(target, Database);
        Assert.Equal(await import.DumpAsync(source, Database), await import.DumpAsync(target, Database));
        Assert.Equal(3, await target.QueryAsync<long>("SELECT count FROM later", Database));
        await target.ExecuteAsync(Everything.Write, Database, Admin);
    }
}
