using Redoubt.Control.Imports;
using static Redoubt.Cluster.Tests.Imports.SourceServer;

namespace Redoubt.Cluster.Tests.Imports;

/// <summary>What the check's rehearsal repairs or names, and what becomes of an error that it cannot foresee.</summary>
public sealed class RehearsalTests
{
    private const string Slots = "SELECT count(*) = 0 FROM pg_replication_slots";

    [Fact]
    public async Task Every_object_that_would_fail_is_named_at_once_and_the_import_finishes_without_them()
    {
        await using var import = await StockImport.StartAsync(15);
        await import.Other.ExecuteAsync("""
            CREATE TABLE t (id int PRIMARY KEY, words tsvector); INSERT INTO t VALUES (1, 'a');
            CREATE TRIGGER whole BEFORE UPDATE ON t FOR EACH ROW WHEN (old.* IS DISTINCT FROM new.*)
              EXECUTE FUNCTION suppress_redundant_updates_trigger();
            ALTER TABLE t ADD twice int GENERATED ALWAYS AS (2 * id) STORED;
            CREATE VIEW checkpoints AS SELECT checkpoints_req FROM pg_stat_bgwriter; COMMENT ON VIEW checkpoints IS 'Old';
            CREATE VIEW above AS TABLE checkpoints; GRANT SELECT ON above TO admin;
            CREATE MATERIALIZED VIEW lexemes AS SELECT word FROM ts_stat('SELECT words FROM t'); CREATE INDEX ON lexemes (word);
            CREATE TABLE log (id serial); INSERT INTO log DEFAULT VALUES; CREATE INDEX ON log (id);
            CREATE EXTENSION old_snapshot;
            CREATE ROLE web LOGIN; ALTER ROLE web SET session_preload_libraries = old_snapshot;
            ALTER DATABASE postgres SET force_parallel_mode = off
            """);
        var names = (await import.ObstaclesAsync()).Select(obstacle => obstacle.Skip).Order(StringComparer.Ordinal).ToList();
        Assert.Equal(
            [
                "postgres:extension old_snapshot", "postgres:materialized view public.lexemes",
                "postgres:setting force_parallel_mode of all roles", "postgres:table public.log", "postgres:trigger whole on public.t",
                "postgres:view public.above", "postgres:view public.checkpoints", "setting session_preload_libraries of role web",
            ],
            names);
        Assert.True(await import.Cluster.QueryAsync<bool>("SELECT to_regrole('web') IS NULL AND count(*) = 3 FROM pg_database"));

        import.Skip([.. names, "public.typo", "table constraint t_pkey on public.t"]);
        Assert.Equal(
            [
                "Database \"postgres\": Table public.t would lack its replica identity.",
                "Nothing that could be left out is named 'public.typo'.",
            ],
            (await import.ObstaclesAsync()).Select(obstacle => obstacle.Problem));

        import.Change(order => order with { Skip = [.. names.OfType<string>()] });
        await import.FollowAsync();
        await import.Other.ExecuteAsync("UPDATE log SET id = 2; INSERT INTO t VALUES (2)");
        await import.ReachAsync(ImportGoal.Cutover, ImportPhases.Complete);
        await import.Cluster.ExecuteAsync("SELECT", user: "web");
        Assert.Equal("t t_pkey", await import.Cluster.QueryAsync<string>(
            "SELECT string_agg(relname, ' ' ORDER BY relname) FROM pg_class WHERE relnamespace = 2200"));
        Assert.Equal(6, await import.Cluster.QueryAsync<long>("SELECT sum(twice) FROM t"));
    }

    [Fact]
    public async Task Operators_keywords_grants_and_stems_arrive_with_their_meaning()
    {
        const string Answers = """
            SET ROLE web; SELECT concat_ws(' ', (SELECT count(*) FROM buyers), (SELECT count(*) FROM people),
              (SELECT count(other) FROM "json"), has_function_privilege('pg_stat_statements_reset'::regproc, 'EXECUTE'),
              has_function_privilege('f'::regproc, 'EXECUTE'))
            """;
        await using var import = await StockImport.StartAsync(15, clusterMajor: 18);
        await import.Other.ExecuteAsync("""
            CREATE EXTENSION citext; CREATE EXTENSION hstore; CREATE EXTENSION pg_stat_statements; CREATE ROLE web;
            GRANT EXECUTE ON FUNCTION pg_stat_statements_reset TO web;
            CREATE FUNCTION f(json json) RETURNS int LANGUAGE sql AS 'SELECT 1'; REVOKE ALL ON FUNCTION f FROM PUBLIC;
            CREATE TABLE people (mail citext PRIMARY KEY, kind citext, tags hstore CHECK (tags IS DISTINCT FROM ''));
            CREATE TABLE json (system_user int PRIMARY KEY, mail citext, other text GENERATED ALWAYS AS (nullif(mail, 'ANN')) STORED,
              stems tsvector GENERATED ALWAYS AS (to_tsvector('english', 'added')) STORED, kept tsvector);
            INSERT INTO people VALUES ('Ann', 'Hidden'); INSERT INTO json VALUES (1, 'ann');
            CREATE VIEW buyers AS SELECT FROM people JOIN json USING (mail) WHERE kind = 'HIDDEN';
            ALTER TABLE people ENABLE ROW LEVEL SECURITY; CREATE POLICY visible ON people USING (kind IS DISTINCT FROM 'hidden');
            GRANT SELECT ON people, buyers, json TO web;
            CREATE TABLE staff (id int PRIMARY KEY) INHERITS (people); ALTER TABLE people ADD age int;
            SET search_path = '';
            CREATE VIEW public.mixed AS SELECT FROM public.people JOIN public.json USING (mail) WHERE kind OPERATOR(public.=) 'a'
            """);
        var obstacles = (await import.ObstaclesAsync()).OrderBy(obstacle => obstacle.Skip, StringComparer.Ordinal).ToList();
        Assert.Equal(
            ["postgres:column order of public.staff", "postgres:stored text", "postgres:view public.mixed"],
            obstacles.Select(obstacle => obstacle.Skip));
        Assert.Contains("view public.mixed would compare values with another operator", obstacles[2].Problem, StringComparison.Ordinal);

        import.Skip(obstacles.Select(obstacle => obstacle.Skip));
        await import.ReachAsync(ImportGoal.Cutover, ImportPhases.Complete);
        await import.WarningAsync("public.staff gets its columns in another order");
        await import.WarningAsync("column public.json.kept");
        Assert.Equal("1 0 0 t f", await import.Other.QueryAsync<string>(Answers));
        Assert.Equal("1 0 0 t f", await import.Cluster.QueryAsync<string>(Answers));
    }

    [Fact]
    public async Task Stored_text_that_a_migration_adds_needs_consent_at_the_cutover()
    {
        const string Migration = "BEGIN READ WRITE; ALTER TABLE t ADD words tsvector; COMMIT";
        await using var import = await StockImport.StartAsync(17, clusterMajor: 18);
        await import.Other.ExecuteAsync("CREATE TABLE t (id int PRIMARY KEY)");
        await import.FollowAsync();
        await import.Cluster.ExecuteAsync(Migration);
        await import.Other.ExecuteAsync(Migration);

        Assert.EndsWith("To go on: --skip 'postgres:stored text'", await import.RefusalAsync(), StringComparison.Ordinal);
        import.Skip("postgres:stored text");
        var report = await import.ReachAsync(ImportGoal.Cutover, ImportPhases.Complete);
        Assert.DoesNotContain(report.Warnings!, warning => warning.Contains("no longer copied", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_default_that_the_importing_user_overrides_is_read_from_the_files_or_named()
    {
        await using var import = await StockImport.StartAsync(17);
        await import.Other.ExecuteAsync("ALTER SYSTEM SET timezone = 'Asia/Tokyo'");
        await import.Other.ExecuteAsync("""
            CREATE USER web; CREATE TABLE t (id int PRIMARY KEY); SELECT pg_reload_conf();
            ALTER ROLE postgres SET timezone = 'UTC'; ALTER ROLE postgres SET xmlbinary = hex
            """);
        Assert.Equal("default of xmlbinary", Assert.Single(await import.ObstaclesAsync()).Skip);
        import.Skip("default of xmlbinary");
        await import.ReachAsync(ImportGoal.Cutover, ImportPhases.Complete);
        await import.WarningAsync("default for xmlbinary is not carried over");
        await import.Cluster.ExecuteAsync("DO $$ BEGIN ASSERT current_setting('TimeZone') = 'Asia/Tokyo'; END $$", user: "web");
    }

    [Fact]
    public async Task An_export_is_rehearsed_with_the_targets_version_and_rights()
    {
        await using var export = await StockImport.StartAsync(17, Admin, clusterMajor: 18);
        export.Change(order => order with { Id = "out", Direction = ImportDirection.Export });
        await export.Cluster.ExecuteAsync("""
            CREATE TABLE newer (id uuid PRIMARY KEY DEFAULT uuidv7());
            CREATE FUNCTION raw(int) RETURNS int LANGUAGE internal AS 'int4abs';
            CREATE ROLE clerk; CREATE TABLE t (id int PRIMARY KEY); ALTER TABLE t OWNER TO clerk
            """);
        var names = (await export.ObstaclesAsync()).ConvertAll(obstacle => obstacle.Skip);
        Assert.Equal(["postgres:function public.raw(integer)", "postgres:table public.newer"], names);
        Assert.True(await export.Other.QueryAsync<bool>("SELECT to_regrole('clerk') IS NULL AND count(*) = 3 FROM pg_database"));

        export.Skip(names);
        await export.ReachAsync(ImportGoal.Cutover, ImportPhases.Complete);
        Assert.Equal("clerk f", await export.Other.QueryAsync<string>(
            "SELECT concat_ws(' ', tableowner, has_schema_privilege('clerk', 'public', 'CREATE')) FROM pg_tables WHERE tablename = 't'"));
    }

    [Fact]
    public async Task An_error_that_does_not_pass_fails_the_import_frees_the_sources_wal_and_is_resumed()
    {
        await using var import = new StockImport(await StartAsync(15), await StartAsync(), stallLimit: TimeSpan.FromSeconds(5));
        await import.Other.ExecuteAsync("""
            CREATE TABLE t (id int PRIMARY KEY, parent int REFERENCES t);
            SET session_replication_role = replica; INSERT INTO t VALUES (1, 9)
            """);
        var failed = await import.ReachAsync(ImportGoal.Follow, ImportPhases.Failed);
        Assert.Contains("--skip 'postgres:table constraint t_parent_fkey on public.t'", failed.Problem, StringComparison.Ordinal);
        await Wait.UntilAsync("the slot's end", () => import.Other.QueryAsync<bool>(Slots));
        await import.Other.ExecuteAsync("UPDATE t SET parent = 1");
        await import.FollowAsync();

        await import.Other.ExecuteAsync("ALTER TABLE t ADD note text; INSERT INTO t VALUES (2, 1, 'new')");
        failed = await import.UntilAsync("the stall's end", r => r.Phase == ImportPhases.Failed);
        Assert.Contains("does not apply", failed.Problem, StringComparison.Ordinal);
        await Wait.UntilAsync("the slot's end", () => import.Other.QueryAsync<bool>(Slots));
        await import.ReachAsync(ImportGoal.Cutover, ImportPhases.Complete);
        Assert.Equal("new", await import.Cluster.QueryAsync<string>("SELECT max(note) FROM t"));
    }
}
