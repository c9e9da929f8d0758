using System.Text.Json;
using Redoubt.Control.History;
using Redoubt.Postgres.Queries;

namespace Redoubt.History.Tests.Undo;

/// <summary>An undo gives back the old rows, byte for byte, and nothing else happens.</summary>
[Full]
public sealed class ExactUndoTests(StockServers servers)
{
    private const string Definitions = """
        SELECT concat(oid, tgenabled) FROM pg_trigger UNION ALL SELECT concat(oid, ev_enabled) FROM pg_rewrite
        UNION ALL SELECT concat(oid, relreplident) FROM pg_class WHERE relkind IN ('r', 'p') AND relpersistence = 'p' ORDER BY 1
        """;

    private static readonly Dictionary<string, (int Major, string Schema, string Mistake)> Cases = new()
    {
        ["values that compare as equal"] = (17, """
            CREATE EXTENSION citext; CREATE TYPE pair AS (a int, b text); CREATE DOMAIN code AS varchar(3) NOT NULL;
            CREATE COLLATION blind (provider = icu, locale = 'und-u-ks-level1', deterministic = false);
            CREATE TYPE mood AS ENUM ('ok', 'bad'); CREATE FUNCTION mood(text) RETURNS mood LANGUAGE sql RETURN 'bad'::mood;
            CREATE CAST (text AS mood) WITH FUNCTION mood(text);
            CREATE TABLE t (k citext PRIMARY KEY, n numeric, f float8, i interval, b text COLLATE blind, j json, p point, c pair, d code,
              m mood, s char(3), x bit(3), a int[], q "char", e name, w money, z timestamptz, l xml);
            INSERT INTO t VALUES ('Ab', 1.0, 0.1::float8 + 0.2, '-1 day 2 hours', 'é', '{"a":  1}', '(1,2)', ROW(NULL, NULL), 'abc', 'ok',
              'a', '101', '[2:3]={1,NULL}', ' ', 'n ', 1.5, '2020-02-03 04:05:06.789+07', 'a<b/>');
            INSERT INTO t (k, n, f, d) VALUES ('c', 2.0, '-0', '');
            CREATE TABLE keyless AS SELECT * FROM t;
            DO $$ BEGIN EXECUTE format('ALTER DATABASE %1$I SET extra_float_digits = 0; ALTER DATABASE %1$I SET DateStyle = ''SQL, DMY'';
              ALTER DATABASE %1$I SET IntervalStyle = sql_standard; ALTER DATABASE %1$I SET array_nulls = off;
              ALTER DATABASE %1$I SET standard_conforming_strings = off; ALTER DATABASE %1$I SET xmloption = document',
              current_database()); END $$
            """, "UPDATE t SET k = 'AB', b = 'E' WHERE n = 1; UPDATE t SET n = 2.00, f = 0 WHERE n = 2; UPDATE keyless SET n = n * 1.0"),
        ["keyless partitions and duplicates"] = (17, """
            CREATE TABLE t (k int, v text) PARTITION BY LIST (k); CREATE TABLE a PARTITION OF t FOR VALUES IN (1);
            CREATE TABLE b PARTITION OF t FOR VALUES IN (2); INSERT INTO t VALUES (1, 'x'), (2, 'x'), (2, 'x'), (2, 'y');
            CREATE TABLE nothing (); INSERT INTO nothing DEFAULT VALUES
            """, "INSERT INTO t VALUES (1, 'x'), (1, 'x'); UPDATE t SET k = 1 WHERE v = 'y'; DELETE FROM nothing"),
        ["generated, virtual and identity columns"] = (18, """
            CREATE TABLE p (id int PRIMARY KEY); INSERT INTO p VALUES (2), (4), (20);
            CREATE TABLE t (v int GENERATED ALWAYS AS (a + 1), id int GENERATED ALWAYS AS IDENTITY, a int,
              s int GENERATED ALWAYS AS (a * 2) STORED PRIMARY KEY REFERENCES p, o text); INSERT INTO t (a) VALUES (1), (2)
            """, "UPDATE t SET id = DEFAULT WHERE a = 1; DELETE FROM t WHERE a = 2; INSERT INTO t (a) VALUES (10)"),
        ["swapped unique values"] = (17, """
            CREATE TABLE t (id int PRIMARY KEY, u int UNIQUE, e text, live bool, n int, d int UNIQUE DEFERRABLE,
              UNIQUE NULLS NOT DISTINCT (n));
            CREATE UNIQUE INDEX ON t (lower(e)) WHERE live;
            INSERT INTO t VALUES (1, 1, 'a', true, NULL, 1), (2, 2, 'A', false, 1, 2), (3, 3, 'c', true, 3, 3), (4, 4, 'd', true, 4, 4)
            """, """
            UPDATE t SET live = false, n = 9 WHERE id = 1; UPDATE t SET live = true, n = NULL WHERE id = 2; UPDATE t SET n = 1 WHERE id = 1;
            UPDATE t SET u = -u WHERE id > 2; UPDATE t SET u = 7 + u WHERE id > 2; UPDATE t SET d = 5 - d
            """),
        ["cascades, self-references and inheritance"] = (17, """
            CREATE TABLE p (id int PRIMARY KEY, up int REFERENCES p ON DELETE CASCADE); CREATE TABLE heir (extra text) INHERITS (p);
            CREATE TABLE c (p bigint REFERENCES p ON DELETE SET NULL);
            INSERT INTO p VALUES (1, 3), (2, 1), (3, 2), (4, 4); INSERT INTO heir VALUES (1, 9, 'x'), (4, 4, 'y'); INSERT INTO c VALUES (2)
            """, "DELETE FROM p WHERE id = 1; UPDATE ONLY p SET up = NULL"),
        ["triggers, rules, policies and event triggers"] = (17, """
            CREATE TABLE t (id int PRIMARY KEY, v int); INSERT INTO t VALUES (1, 1), (2, 2); CREATE TABLE log (what text);
            CREATE FUNCTION log() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN INSERT INTO public.log VALUES (tg_name); RETURN NULL; END';
            CREATE TRIGGER origin AFTER INSERT OR UPDATE OR DELETE ON t FOR EACH ROW EXECUTE FUNCTION log();
            CREATE TRIGGER always AFTER INSERT OR UPDATE OR DELETE ON t EXECUTE FUNCTION log();
            CREATE TRIGGER replica BEFORE INSERT OR UPDATE OR DELETE ON t FOR EACH ROW EXECUTE FUNCTION log();
            CREATE RULE instead AS ON INSERT TO t DO INSTEAD NOTHING;
            ALTER TABLE t ENABLE ALWAYS TRIGGER always, ENABLE REPLICA TRIGGER replica, ENABLE ALWAYS RULE instead,
              ENABLE ROW LEVEL SECURITY, FORCE ROW LEVEL SECURITY;
            CREATE FUNCTION ddl() RETURNS event_trigger LANGUAGE plpgsql AS 'BEGIN INSERT INTO public.log VALUES (tg_tag); END';
            CREATE EVENT TRIGGER ddl ON ddl_command_end EXECUTE FUNCTION ddl(); ALTER EVENT TRIGGER ddl ENABLE ALWAYS
            """, "DELETE FROM t WHERE id = 1; UPDATE t SET v = 9"),
        ["functions that rely on the search_path"] = (17, """
            CREATE SCHEMA lib; CREATE FUNCTION lib.twice(int) RETURNS int IMMUTABLE RETURN 2 * $1;
            CREATE FUNCTION one() RETURNS int IMMUTABLE RETURN 1; SET search_path = public, lib;
            CREATE FUNCTION f(int) RETURNS int IMMUTABLE LANGUAGE plpgsql AS 'BEGIN RETURN twice($1) + one(); END';
            CREATE TABLE t (id int PRIMARY KEY CHECK (f(id) > 0), v int, g int GENERATED ALWAYS AS (f(v)) STORED);
            INSERT INTO t VALUES (1, 1), (2, 2);
            DO $$ BEGIN EXECUTE format('ALTER DATABASE %I SET search_path = public, lib', current_database()); END $$
            """, "SET LOCAL search_path = public, lib; DELETE FROM t WHERE id = 1; UPDATE t SET v = 9"),
        ["publications"] = (17, """
            CREATE TABLE keyed (id int PRIMARY KEY); CREATE TABLE keyless (v int); CREATE TABLE t (v int) PARTITION BY LIST (v);
            CREATE TABLE part PARTITION OF t DEFAULT; CREATE TABLE refuses (id int PRIMARY KEY);
            ALTER TABLE refuses REPLICA IDENTITY NOTHING;
            CREATE PUBLICATION everything FOR ALL TABLES WITH (publish_via_partition_root)
            """, "INSERT INTO keyed VALUES (1); INSERT INTO keyless VALUES (1); INSERT INTO t VALUES (1); INSERT INTO refuses VALUES (1)"),
        ["hostile names and values"] = (17, """
            CREATE SCHEMA "s""; --"; CREATE TYPE "s""; --"."$changes$" AS ENUM ('''', '\');
            CREATE TABLE "s""; --".U&"t\000Adrop \005Cq :x %s'" ("$changes_$" text PRIMARY KEY, s "s""; --"."$changes$", t text,
              "found" int, U&"n\000A\005C!" text, tid int, present int, CONSTRAINT "'%\" UNIQUE (t) DEFERRABLE);
            CREATE VIEW v AS TABLE "s""; --".U&"t\000Adrop \005Cq :x %s'";
            INSERT INTO v VALUES (E'\n\\.\n''; \\q $$', '\', ':x @y $1 é𝄞', 1, 'NULL'), ('', '''', E'\x1b[0m', 2, NULL)
            """, "DELETE FROM v WHERE found = 1; UPDATE v SET t = '*/ --'"),
        ["temporary tables, statistics and DDL that was taken back"] = (17, "CREATE TABLE t AS SELECT generate_series(1, 9) v", """
            CREATE TEMP TABLE scratch (id serial PRIMARY KEY, t text CHECK (t > '')); DELETE FROM t WHERE v > 3; ANALYZE t;
            ALTER TABLE t DISABLE TRIGGER ALL; ALTER TABLE t ENABLE TRIGGER ALL; CREATE TABLE gone (); DROP TABLE gone
            """),
    };

    public static TheoryData<string> Names => [.. Cases.Keys];

    [Theory]
    [MemberData(nameof(Names))]
    public async Task The_script_and_apply_restore_every_row_and_a_script_runs_only_once(string name)
    {
        var (major, schema, sql) = Cases[name];
        await using var mistake = await Mistake.MakeAsync(servers, schema, sql, major: major);
        var definitions = await mistake.Live.TextsAsync(Definitions);
        string wrong = await mistake.RowsAsync();

        var printed = await mistake.UndoAsync(apply: false);
        Assert.True(printed.Status == 0, printed.Notes);
        Assert.Equal(wrong, await mistake.RowsAsync());
        Assert.Equal("", await mistake.PsqlAsync(printed.Output));
        await mistake.AssertRestoredAsync();
        Assert.Contains("Nothing was changed", await mistake.PsqlAsync(printed.Output), StringComparison.Ordinal);
        await mistake.AssertRestoredAsync();

        await mistake.CommitAsync(sql);
        var applied = await mistake.UndoAsync();
        Assert.True(applied.Status == 0, applied.Notes);
        await mistake.AssertRestoredAsync();
        Assert.Equal(definitions, await mistake.Live.TextsAsync(Definitions));
    }

    [Fact]
    public async Task A_script_that_only_inserts_keyless_rows_runs_once_and_can_itself_be_undone()
    {
        await using var mistake = await Mistake.MakeAsync(
            servers, "CREATE TABLE t AS SELECT 'é' v FROM generate_series(1, 3)", "DELETE FROM t WHERE ctid = '(0,2)'",
            options: "ENCODING 'LATIN1' LOCALE 'C'");
        string script = (await mistake.UndoAsync(apply: false)).Output;
        Assert.Contains("-- public.t (v)\n", script, StringComparison.Ordinal);
        Assert.Contains("(1, 'insert', NULL, NULL, NULL, ARRAY['é'])", script, StringComparison.Ordinal);

        await mistake.CommitAsync(script[script.IndexOf("SET LOCAL", StringComparison.Ordinal)..^"COMMIT;\n".Length]);
        Assert.Contains("back already", await mistake.PsqlAsync(script), StringComparison.Ordinal);
        Assert.Equal("t(é) t(é) t(é)", await mistake.RowsAsync());
        Assert.Equal(0, (await mistake.UndoAsync()).Status);
        Assert.Equal("t(é) t(é)", await mistake.RowsAsync());

        await mistake.CommitAsync("UPDATE t SET v = 'edited'");
        Assert.Contains("back already", await mistake.PsqlAsync(script), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_script_runs_beside_keyless_rows_from_before_its_printing_and_not_after_an_older_transaction_edited_its_own()
    {
        await using var mistake = await Mistake.MakeAsync(
            servers, "CREATE TABLE t AS SELECT 1 v", "DELETE FROM t", since: "INSERT INTO t VALUES (1), (2)");
        await using var older = await mistake.Live.ConnectAsync();
        await older.ExecuteAsync("BEGIN; SELECT pg_current_xact_id()", default);
        string script = (await mistake.UndoAsync(apply: false)).Output;

        Assert.Equal("", await mistake.PsqlAsync(script));
        await older.ExecuteAsync("UPDATE t SET v = -v; COMMIT", default);
        Assert.Contains("back already", await mistake.PsqlAsync(script), StringComparison.Ordinal);
        Assert.Equal("t(-1) t(-1) t(-2)", await mistake.RowsAsync());
    }

    [Fact]
    public async Task A_script_runs_beside_newer_keyless_rows_and_after_the_script_of_another_transaction()
    {
        await using var mistake = await Mistake.MakeAsync(
            servers, "CREATE TABLE t AS SELECT generate_series(1, 2) v", "DELETE FROM t WHERE v = 1");
        var second = await mistake.ThenAsync("DELETE FROM t");
        string first = (await mistake.UndoAsync(apply: false)).Output;
        string other = (await Mistake.UndoAsync(mistake.With(apply: false) with { Commits = [second] })).Output;
        await mistake.Live.RunAsync("INSERT INTO t VALUES (1), (3)");

        Assert.Equal("", await mistake.PsqlAsync(other));
        Assert.Equal("", await mistake.PsqlAsync(first));
        Assert.Equal("t(1) t(1) t(2) t(3)", await mistake.RowsAsync());
    }

    [Fact]
    public async Task A_script_runs_after_an_undo_of_surrounding_transactions_in_another_database()
    {
        await using var other = await Mistake.MakeAsync(
            servers, "CREATE TABLE t AS SELECT generate_series(1, 2) v", "DELETE FROM t WHERE v = 1");
        await using var mistake = await Mistake.MakeAsync(servers, "CREATE TABLE t AS SELECT 1 v", "DELETE FROM t");
        string script = (await mistake.UndoAsync(apply: false)).Output;
        await other.TakeBackAsync(other.Commit, await other.ThenAsync("DELETE FROM t"));

        Assert.Equal("", await mistake.PsqlAsync(script));
        Assert.Equal("t(1)", await mistake.RowsAsync());
    }

    [Fact]
    public async Task A_script_does_not_insert_a_row_again_whose_key_has_changed()
    {
        await using var mistake = await Mistake.MakeAsync(
            servers, "CREATE TABLE t (id int PRIMARY KEY); INSERT INTO t VALUES (1)", "DELETE FROM t");
        string script = (await mistake.UndoAsync(apply: false)).Output;
        Assert.Equal("", await mistake.PsqlAsync(script));
        await mistake.Live.RunAsync("UPDATE t SET id = 2");

        Assert.Contains("back already", await mistake.PsqlAsync(script), StringComparison.Ordinal);
        Assert.Equal("t(2)", await mistake.RowsAsync());
    }

    [Fact]
    public async Task Json_has_the_rows_and_the_script_and_no_sequence_goes_back()
    {
        await using var mistake = await Mistake.MakeAsync(
            servers, "CREATE TABLE t (id serial PRIMARY KEY, v text); INSERT INTO t (v) VALUES ('old'); CREATE UNLOGGED TABLE cache ()",
            "UPDATE t SET v = NULL; INSERT INTO t (v) VALUES ('new')");
        var json = JsonElement.Parse((await mistake.UndoAsync(apply: false, output: HistoryOutput.Json)).Output);

        Assert.False(json.GetProperty("applied").GetBoolean());
        Assert.Contains("public.cache", json.GetProperty("notes")[0].GetString(), StringComparison.Ordinal);
        Assert.Equal(["update", "delete"], json.GetProperty("rows").EnumerateArray().Select(row => row.GetProperty("action").GetString()));
        Assert.Equal("old", json.GetProperty("rows")[0].GetProperty("wanted").GetProperty("v").GetString());
        await mistake.Live.RunAsync(json.GetProperty("sql").GetString()!);
        await mistake.AssertRestoredAsync();
        Assert.Equal(["4"], await mistake.Live.TextsAsync("SELECT nextval('t_id_seq')::text"));
    }

    [Fact]
    public async Task A_transaction_that_changed_nothing_needs_no_undo()
    {
        await using var mistake = await Mistake.MakeAsync(
            servers, "CREATE TABLE t AS SELECT 1 v", "UPDATE t SET v = v; INSERT INTO t VALUES (2); DELETE FROM t WHERE v = 2");
        var (status, output, notes) = await mistake.UndoAsync();
        Assert.Equal((0, ""), (status, output));
        Assert.Contains("changed no rows", notes, StringComparison.Ordinal);
        Assert.DoesNotContain("BEGIN", (await mistake.UndoAsync(apply: false)).Output, StringComparison.Ordinal);
    }
}
