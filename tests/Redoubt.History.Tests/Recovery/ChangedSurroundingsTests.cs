using Redoubt.Control.History;
using Redoubt.History.Recovery;
using Redoubt.History.Recovery.Scopes;
using Redoubt.History.Servers;
using Redoubt.Local.Toolchain;
using Redoubt.Verify;
using Redoubt.Wal;

namespace Redoubt.History.Tests.Recovery;

/// <summary>What a table needs may have changed since. A recovery follows it, says what it left out, or changes nothing.</summary>
[Full]
public sealed class ChangedSurroundingsTests(StockServers servers)
{
    [Fact]
    public async Task Renamed_objects_and_labels_are_followed_and_taken_names_avoided()
    {
        await using var mistake = await Mistake.MakeAsync(
            servers,
            """
            CREATE TYPE mood AS ENUM ('sad', 'ok'); CREATE TABLE parent (id int PRIMARY KEY); INSERT INTO parent VALUES (1);
            CREATE TABLE t (id serial PRIMARY KEY REFERENCES parent, m mood DEFAULT 'ok', n serial); INSERT INTO t (m) VALUES ('sad');
            CREATE STATISTICS pairs ON id, m FROM t
            """,
            """
            ALTER SEQUENCE t_n_seq OWNED BY NONE; SELECT setval('t_n_seq', 50); DROP TABLE t;
            ALTER TYPE mood RENAME VALUE 'sad' TO 'x'; ALTER TYPE mood RENAME VALUE 'ok' TO 'sad'; ALTER TYPE mood RENAME VALUE 'x' TO 'ok';
            CREATE SCHEMA moved; ALTER TYPE mood SET SCHEMA moved; ALTER TABLE parent RENAME TO mother;
            CREATE TABLE t_pkey (a int, b int); CREATE SEQUENCE t_id_seq; CREATE STATISTICS pairs ON a, b FROM t_pkey
            """);

        var report = await mistake.RecoverAsync("t", replace: true);

        Assert.Equal((3, 0, 0), (report.Notes.Count, report.Recreated.Count, report.LeftOut.Count));
        await mistake.Live.RunAsync("INSERT INTO mother VALUES (2); INSERT INTO t DEFAULT VALUES");
        Assert.Equal("(1,ok,1) (2,sad,51)", await mistake.ReadAsync("SELECT t FROM t"));
        Assert.Equal("mother", await mistake.ReadAsync("SELECT confrelid::regclass FROM pg_constraint WHERE conname = 't_id_fkey'"));
    }

    [Fact]
    public async Task Constraint_never_claims_more_than_holds_and_a_lost_policy_shows_no_more_rows()
    {
        await using var mistake = await Mistake.MakeAsync(
            servers,
            """
            CREATE TABLE a (id int PRIMARY KEY); CREATE TABLE b (id int PRIMARY KEY); INSERT INTO a VALUES (1); INSERT INTO b VALUES (1);
            CREATE TABLE t (a int REFERENCES a, b int REFERENCES b); COMMENT ON CONSTRAINT t_b_fkey ON t IS 'b';
            CREATE TABLE p (a int REFERENCES a) PARTITION BY LIST (a); CREATE TABLE p1 PARTITION OF p DEFAULT;
            INSERT INTO t VALUES (1, 1); INSERT INTO p VALUES (1); ALTER TABLE t ENABLE ROW LEVEL SECURITY;
            CREATE POLICY everyone ON t USING (true); CREATE POLICY but ON t AS RESTRICTIVE USING (b NOT IN (TABLE b))
            """,
            "DROP TABLE t, p, b; DELETE FROM a");

        var report = await mistake.RecoverAsync("t");

        Assert.Contains("NOT VALID", Assert.Single(report.Notes), StringComparison.Ordinal);
        Assert.Equal(3, report.LeftOut.Count);
        Assert.Single((await mistake.RecoverAsync("p")).LeftOut);
        Assert.Equal(
            "t_a_fkeyfalse", await mistake.ReadAsync("SELECT conname::text || convalidated FROM pg_constraint WHERE contype = 'f'"));
        Assert.Equal(
            "true", await mistake.ReadAsync("SELECT relrowsecurity AND NOT EXISTS (TABLE pg_policy) FROM pg_class WHERE relname = 't'"));
    }

    [Fact]
    public async Task Check_that_the_rows_no_longer_pass_is_not_valid()
    {
        await using var mistake = await Mistake.MakeAsync(
            servers,
            """
            CREATE FUNCTION ok(n int) RETURNS bool RETURN true;
            CREATE TABLE t (n serial CONSTRAINT a CHECK (ok(n)) CONSTRAINT b CHECK (ok(-n)) CONSTRAINT c CHECK (n > 0))
              PARTITION BY LIST (n);
            CREATE TABLE t1 PARTITION OF t FOR VALUES IN (1); CREATE TABLE t2 PARTITION OF t DEFAULT;
            INSERT INTO t SELECT FROM generate_series(1, 50000)
            """,
            "DROP TABLE t; CREATE OR REPLACE FUNCTION ok(n int) RETURNS bool RETURN n IN (1, -1)");

        var report = await mistake.RecoverAsync("t");

        Assert.Equal((50000, 2), (report.Rows, report.Notes.Count));
        Assert.Equal(
            "afalse3 bfalse3 ctrue3",
            await mistake.ReadAsync(
                "SELECT conname::text || convalidated || count(*) FROM pg_constraint WHERE conname IN ('a', 'b', 'c') "
                + "GROUP BY conname, convalidated ORDER BY 1"));
    }

    [Fact]
    public async Task Recreated_extension_has_its_old_privileges()
    {
        await using var mistake = await Mistake.MakeAsync(
            servers, "CREATE EXTENSION citext; REVOKE ALL ON FUNCTION citext_hash FROM PUBLIC; CREATE TABLE t (c citext)",
            "DROP TABLE t; DROP EXTENSION citext; ALTER DEFAULT PRIVILEGES REVOKE ALL ON FUNCTIONS FROM PUBLIC");

        await mistake.RecoverAsync("t");

        Assert.Equal(
            "citext_hash",
            await mistake.ReadAsync(
                "SELECT proname FROM pg_proc WHERE oid >= 16384 AND proname ~ 'citext' "
                + "AND NOT has_function_privilege('public', oid, 'EXECUTE')"));
    }

    [Fact]
    public async Task What_cannot_be_recovered_is_refused_by_name_and_changes_nothing()
    {
        await using var mistake = await Mistake.MakeAsync(
            servers,
            """
            CREATE TABLE t (id serial); CREATE VIEW v AS TABLE t; CREATE UNLOGGED TABLE u (id int); INSERT INTO u VALUES (1);
            CREATE SCHEMA a; CREATE SCHEMA b; CREATE TABLE a.twin (); CREATE TABLE b.twin (); CREATE TABLE taken ();
            CREATE TYPE pair AS (x int, y int); CREATE TABLE pairs (p pair); INSERT INTO pairs VALUES ((1, 2));
            CREATE TYPE mood AS ENUM ('sad'); CREATE TABLE moods (m mood); INSERT INTO moods VALUES ('sad');
            CREATE TABLE inside (id int); CREATE TABLE outside (i inside)
            """,
            """
            CREATE TABLE newer (); DROP TABLE taken, pairs, moods, outside, inside; CREATE VIEW taken AS SELECT;
            ALTER TYPE pair DROP ATTRIBUTE x, ADD ATTRIBUTE z int; DROP TYPE mood; CREATE TYPE mood AS ENUM ('ok')
            """);
        string dump = await Mistake.DumpAsync(mistake.Live);

        await mistake.RefusedAsync("public.t exists; add --as", "t");
        await mistake.RefusedAsync("public.v was a view", "v");
        await mistake.RefusedAsync("was a sequence", "t_id_seq");
        await mistake.RefusedAsync("public.u is unlogged", "u", replace: true);
        await mistake.RefusedAsync("system catalog", "pg_class", replace: true);
        await mistake.RefusedAsync("newer did not exist", "newer", replace: true);
        await mistake.RefusedAsync("a.twin or b.twin", "twin");
        await mistake.RefusedAsync("not a table's name", "t; DROP TABLE t");
        await mistake.RefusedAsync("taken by view public.taken", "taken", replace: true);
        await mistake.RefusedAsync("taken by type public.mood", "t", "mood");
        await mistake.RefusedAsync("63 bytes", "t", new string('é', 32));
        await mistake.RefusedAsync("no schema \"pg_temp\"", "t", "pg_temp.t");
        await mistake.RefusedAsync("from (x integer, y integer) to (y integer, z integer)", "pairs");
        await mistake.RefusedAsync("\"sad\"", "moods");
        await mistake.RefusedAsync(": table outside public.inside", "outside");
        Assert.Equal(dump, await Mistake.DumpAsync(mistake.Live));
    }

    [Fact]
    public async Task Sequence_skips_the_values_that_were_used_between_the_point_and_the_drop()
    {
        await using var mistake = await Mistake.MakeAsync(
            servers, "CREATE TABLE t (id serial); INSERT INTO t DEFAULT VALUES", "INSERT INTO t SELECT FROM generate_series(1, 9)");
        var last = mistake.BeforeDrop = await StockServers.CopyAsync(mistake.Live);
        await mistake.Live.RunAsync("DROP TABLE t");

        Assert.Equal(1, (await mistake.RecoverAsync("t")).Rows);
        Assert.Equal("11", await mistake.ReadAsync("INSERT INTO t DEFAULT VALUES RETURNING id"));

        await StockServers.DropAsync(last);
        mistake.BeforeDrop = null;
        Assert.Contains("setval()", Assert.Single((await mistake.RecoverAsync("t", "copy")).Notes), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Sequence_is_followed_through_a_restart_and_ends_at_its_old_limit()
    {
        await using var mistake = await Mistake.MakeAsync(
            servers, "CREATE TABLE t (a serial, b serial); CREATE TABLE small (id smallserial)", "SELECT setval('t_a_seq', 50)");
        var first = mistake.BeforeRewrite = await StockServers.CopyAsync(mistake.Live);
        await mistake.Live.RunAsync("""
            TRUNCATE t RESTART IDENTITY; SELECT setval('t_b_seq', 70);
            ALTER SEQUENCE small_id_seq AS bigint; SELECT setval('small_id_seq', 40000)
            """);
        var last = mistake.BeforeDrop = await StockServers.CopyAsync(mistake.Live);
        await mistake.Live.RunAsync("DROP TABLE t, small");

        Assert.Empty((await mistake.RecoverAsync("t")).Notes);
        Assert.Contains("got to 40000", Assert.Single((await mistake.RecoverAsync("small")).Notes), StringComparison.Ordinal);

        Assert.Equal("(51,71)", await mistake.ReadAsync("INSERT INTO t DEFAULT VALUES RETURNING t"));
        await Assert.ThrowsAsync<Npgsql.PostgresException>(() => mistake.Live.RunAsync("INSERT INTO small DEFAULT VALUES"));
        await StockServers.DropAsync(first);
        await StockServers.DropAsync(last);
    }

    [Fact]
    public async Task Renamed_table_is_found_by_either_name()
    {
        await using var mistake = await Mistake.MakeAsync(
            servers, "CREATE TABLE t (id serial PRIMARY KEY); INSERT INTO t DEFAULT VALUES",
            "ALTER TABLE t RENAME TO later; INSERT INTO later DEFAULT VALUES");

        Assert.Contains("renamed to public.later", (await mistake.RecoverAsync("t")).Notes[0], StringComparison.Ordinal);
        Assert.Equal("3", await mistake.ReadAsync("INSERT INTO t DEFAULT VALUES RETURNING id"));
        Assert.Equal(2, (await mistake.RecoverAsync("later", replace: true)).Tables[0].ReplacedRows);
        Assert.Equal("1", await mistake.ReadAsync("TABLE later"));
    }

    [Fact]
    public async Task Copy_has_its_own_indexes_and_sequences_and_no_hold_on_other_tables()
    {
        await using var mistake = await Mistake.MakeAsync(
            servers,
            """
            CREATE TABLE parent (id int PRIMARY KEY); INSERT INTO parent VALUES (1); CREATE SEQUENCE shared; CREATE SCHEMA attic;
            CREATE TABLE t (id serial PRIMARY KEY, up int REFERENCES t, parent int REFERENCES parent, n int DEFAULT nextval('shared'))
              PARTITION BY RANGE (id);
            CREATE TABLE t_1 PARTITION OF t DEFAULT; CREATE INDEX by_parent ON t (parent); CREATE STATISTICS pairs ON id, up FROM t;
            INSERT INTO t (up, parent) VALUES (1, 1); CREATE PUBLICATION feed FOR TABLE t;
            CREATE TRIGGER same BEFORE UPDATE ON t FOR EACH ROW EXECUTE FUNCTION suppress_redundant_updates_trigger()
            """,
            "DELETE FROM t");

        var report = await mistake.RecoverAsync("t", "t_old");
        await mistake.RecoverAsync("t", new string('é', 31));
        await mistake.RecoverAsync("t", "attic.t");
        await mistake.RecoverAsync("t_1", "part");

        Assert.Equal(4, report.LeftOut.Count);
        Assert.Equal("0 1", await mistake.ReadAsync("SELECT count(*) FROM t UNION ALL SELECT count(*) FROM pg_publication_rel"));
        await mistake.Live.RunAsync("DELETE FROM parent; DROP TABLE t, parent; DROP SEQUENCE shared; INSERT INTO t_old (up) VALUES (1)");
        Assert.Equal(
            "1 2 1 1", await mistake.ReadAsync("SELECT id FROM t_old UNION ALL SELECT id FROM attic.t_1 UNION ALL SELECT id FROM part"));
        Assert.Equal(
            "t_old_by_parent t_old_pkey", await mistake.ReadAsync("SELECT indexname FROM pg_indexes WHERE tablename = 't_old' ORDER BY 1"));
        await Assert.ThrowsAsync<Npgsql.PostgresException>(() => mistake.Live.RunAsync("INSERT INTO t_old (up) VALUES (9)"));
    }

    /// <summary>Roles and tablespaces belong to a server, so here the past state is a copy of one.</summary>
    [Fact]
    public async Task Dropped_owner_is_refused_and_other_roles_and_tablespaces_are_followed()
    {
        string bin = await PostgresBinaries.EnsureAsync(17), folder = ScratchFolder.Create("redoubt-roles-");
        string other = ScratchFolder.Create("redoubt-roles-");
        SharedFolders.DeleteAtEnd(folder);
        SharedFolders.DeleteAtEnd(other);
        Dictionary<string, string> settings = new() { ["fsync"] = "off", ["allow_in_place_tablespaces"] = "on", ["wal_level"] = "logical" };
        await using StockPostgres then = new((PgVersion)17, bin, folder), now = new((PgVersion)17, bin, other);
        Database past = new(then.ConnectionString(), bin, "postgres"), live = new(now.ConnectionString(), bin, "postgres");
        then.CopyDataFrom(await InitDbTemplate.GetAsync(17));
        await then.StartAsync(settings, default);
        await past.RunAsync("CREATE TABLESPACE kept LOCATION ''");
        await past.RunAsync("CREATE TABLESPACE gone LOCATION ''");
        await past.RunAsync("""
            CREATE ROLE boss; CREATE ROLE leaver; CREATE ROLE alice; CREATE PUBLICATION everything FOR ALL TABLES;
            CREATE TABLE t (id int PRIMARY KEY USING INDEX TABLESPACE gone) TABLESPACE kept; INSERT INTO t VALUES (1);
            ALTER TABLE t OWNER TO boss; GRANT SELECT ON t TO leaver, alice; CREATE POLICY some_rows ON t TO leaver, alice USING (true)
            """);
        await then.StopAsync(fast: true, default);
        now.CopyDataFrom(then.DataFolder);
        await Task.WhenAll(then.StartAsync(settings, default), now.StartAsync(settings, default));
        await live.RunAsync("DROP TABLE t; DROP ROLE boss, leaver; ALTER ROLE alice RENAME TO alicia; CREATE ROLE alice");
        await live.RunAsync("DROP TABLESPACE gone");
        await live.RunAsync("SELECT pg_create_logical_replication_slot('feed', 'pgoutput')");
        Task<RecoveryReport> RecoverAsync(bool replace) => RecoveryRun.RunAsync(
            past, live, new HistoryRequest(HistoryVerb.Recover) { Table = "t", Replace = replace }, new Mistake(past, live), default);
        const string Changes = """
            SELECT chr(get_byte(data, 0)) FROM pg_logical_slot_get_binary_changes(
              'feed', NULL, NULL, 'proto_version', '1', 'publication_names', 'everything') WHERE chr(get_byte(data, 0)) IN ('I', 'D', 'T')
            """;

        Assert.Contains(
            "CREATE ROLE \"boss\"", (await Assert.ThrowsAsync<HistoryException>(() => RecoverAsync(false))).Message,
            StringComparison.Ordinal);
        await live.RunAsync("CREATE ROLE boss");
        var report = await RecoverAsync(false);

        Assert.Equal(2, report.Notes.Count);
        Assert.Equal(
            ["{boss=arwdDxtm/boss,alicia=r/boss} {alicia} kept p"],
            await live.TextsAsync("""
                SELECT concat_ws(' ', relacl, polroles::regrole[], spcname, relpersistence)
                FROM pg_class c JOIN pg_policy ON polrelid = c.oid JOIN pg_tablespace s ON s.oid = reltablespace
                """));

        // A subscriber may or may not have the dropped table's rows, and must follow a replacement.
        Assert.Equal(["T", "I"], await live.TextsAsync(Changes));
        await RecoverAsync(true);
        Assert.Equal(["D", "I"], await live.TextsAsync(Changes));
    }
}
