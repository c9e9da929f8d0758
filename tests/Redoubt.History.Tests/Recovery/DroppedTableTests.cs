using Redoubt.History.Recovery;

namespace Redoubt.History.Tests.Recovery;

/// <summary>After a drop and a recovery, <c>pg_dump</c> shows the database as it was.</summary>
public sealed class DroppedTableTests(StockServers servers)
{
    [Fact]
    public Task Table_comes_back_with_all_its_parts_and_only_its_old_privileges() => AllPartsAsync(17, "");

    [Fact]
    [Full]
    public Task Table_of_PostgreSQL_18_comes_back_with_virtual_columns_and_named_constraints() => AllPartsAsync(18, """
        ALTER TABLE t ADD virtual int GENERATED ALWAYS AS (id + 1) VIRTUAL, ADD CONSTRAINT filled NOT NULL f NOT VALID,
          ADD CONSTRAINT lax CHECK (id < 0) NOT ENFORCED
        """);

    [Fact]
    [Full]
    public async Task Dropped_schema_comes_back_with_what_the_table_needs()
    {
        string role = Mistake.Role();
        await using var mistake = await Mistake.MakeAsync(
            servers,
            $"""
            CREATE ROLE {role}; CREATE SCHEMA app AUTHORIZATION {role}; GRANT USAGE ON SCHEMA app TO PUBLIC; COMMENT ON SCHEMA app IS 'a';
            CREATE TYPE app.mood AS ENUM ('sad', 'ok'); ALTER TYPE app.mood OWNER TO {role};
            CREATE FUNCTION app.positive(n int) RETURNS bool IMMUTABLE RETURN n > 0;
            CREATE DOMAIN app.amount AS int CHECK (app.positive(VALUE)); CREATE TYPE app.pair AS (a app.amount, m app.mood[]);
            CREATE TYPE app.span AS RANGE (subtype = float8); CREATE COLLATION bytes (locale = 'C'); CREATE SEQUENCE app.shared START 7;
            CREATE FUNCTION app.stamp() RETURNS trigger SECURITY DEFINER LANGUAGE plpgsql AS $$ BEGIN RETURN NEW; END $$;
            REVOKE ALL ON FUNCTION app.stamp FROM PUBLIC; ALTER FUNCTION app.stamp OWNER TO {role};
            CREATE TABLE app.t (
              id int DEFAULT nextval('app.shared'), p app.pair, s app.span, a app.amount, b text COLLATE bytes);
            INSERT INTO app.t (p, s, a, b) VALUES ((3, ARRAY['ok'::app.mood]), '[1,2)', 4, 'b');
            ALTER DOMAIN app.amount ADD CONSTRAINT large CHECK (VALUE > 10) NOT VALID;
            CREATE TRIGGER stamp BEFORE INSERT ON app.t FOR EACH ROW EXECUTE FUNCTION app.stamp();
            ALTER DEFAULT PRIVILEGES GRANT ALL ON SCHEMAS TO PUBLIC; ALTER DEFAULT PRIVILEGES REVOKE ALL ON FUNCTIONS FROM PUBLIC;
            ALTER DEFAULT PRIVILEGES REVOKE ALL ON TYPES FROM PUBLIC
            """,
            "DROP SCHEMA app, public CASCADE");

        var report = await mistake.RecoverAsync("t");

        await mistake.AssertAsBeforeAsync();
        Assert.Contains("type app.mood", report.Recreated);
        Assert.Contains("schema public", report.Recreated);
    }

    [Fact]
    [Full]
    public async Task Partitions_and_inheritance_children_come_back_together_and_alone()
    {
        await using var mistake = await Mistake.MakeAsync(
            servers,
            """
            CREATE TABLE kinds (k int PRIMARY KEY); INSERT INTO kinds VALUES (1); CREATE SCHEMA other;
            CREATE TABLE p (id int GENERATED ALWAYS AS IDENTITY PRIMARY KEY, k int REFERENCES kinds CHECK (k > 0), n serial)
              PARTITION BY RANGE (id) USING heap;
            CREATE TABLE p1 (n int NOT NULL, k int CONSTRAINT p_k_check CHECK (k > 0), id int NOT NULL);
            ALTER TABLE p ATTACH PARTITION p1 FOR VALUES FROM (0) TO (5);
            CREATE TABLE other.p2 PARTITION OF p FOR VALUES FROM (5) TO (50) PARTITION BY HASH (id);
            CREATE TABLE p21 PARTITION OF other.p2 FOR VALUES WITH (MODULUS 1, REMAINDER 0); CREATE INDEX ON p (k);
            INSERT INTO p (k) SELECT 1 FROM generate_series(1, 9);
            CREATE TRIGGER same BEFORE UPDATE ON p FOR EACH ROW EXECUTE FUNCTION suppress_redundant_updates_trigger();
            CREATE TABLE animal (id serial, CHECK (id > 0)); CREATE TABLE dog (bark text) INHERITS (animal);
            INSERT INTO animal DEFAULT VALUES; INSERT INTO dog (bark) VALUES ('x')
            """,
            "DROP TABLE p, animal CASCADE");

        Assert.Equal(9, (await mistake.RecoverAsync("p")).Rows);
        Assert.Equal(2, (await mistake.RecoverAsync("animal")).Rows);
        await mistake.AssertAsBeforeAsync();

        await mistake.Live.RunAsync("DROP TABLE other.p2, dog");
        await mistake.RecoverAsync("p2");
        await mistake.RecoverAsync("dog");
        await mistake.AssertAsBeforeAsync();

        await mistake.Live.RunAsync("CREATE PUBLICATION feed FOR TABLE p; DROP TABLE p1");
        Assert.Contains("through its parent", Assert.Single((await mistake.RecoverAsync("p1")).Notes), StringComparison.Ordinal);

        await mistake.Live.RunAsync("DROP TABLE p1; CREATE TABLE newer PARTITION OF p FOR VALUES FROM (0) TO (2)");
        await mistake.RefusedAsync("cannot be attached again", "p1");
        await mistake.Live.RunAsync("DROP TABLE p");
        Assert.Contains("parent other.p2", Assert.Single((await mistake.RecoverAsync("p21")).LeftOut).Name, StringComparison.Ordinal);
        Assert.Equal("5", await mistake.ReadAsync("SELECT count(*) FROM p21"));
    }

    [Fact]
    [Full]
    public async Task What_a_cascade_took_is_only_reported_for_a_copy_and_comes_back_with_the_table()
    {
        await using var mistake = await Mistake.MakeAsync(
            servers,
            """
            CREATE EXTENSION citext; CREATE VIEW unrelated AS SELECT 1;
            CREATE TABLE t (id serial PRIMARY KEY, c citext); INSERT INTO t (c) VALUES ('Aa');
            CREATE TABLE lines (id int REFERENCES t, n int DEFAULT nextval('t_id_seq'));
            CREATE VIEW v WITH (security_invoker) AS SELECT id FROM t; GRANT SELECT ON v TO PUBLIC; CREATE VIEW above AS TABLE v;
            CREATE FUNCTION f(t) RETURNS int RETURN 1; CREATE POLICY known ON lines USING (id IN (SELECT id FROM t));
            CREATE PUBLICATION feed FOR TABLE t
            """,
            "DROP TABLE t CASCADE; DROP EXTENSION citext");

        var copy = await mistake.RecoverAsync("t", "copy");
        await mistake.Live.RunAsync("DROP TABLE copy");
        var report = await mistake.RecoverAsync("t");

        Assert.Equal((7, 6), (copy.Dependents.Count, report.Recreated.Count));
        Assert.Contains("  view public.above\n    CREATE VIEW public.above", RecoveryOutput.Text(copy, "app"), StringComparison.Ordinal);
        Assert.Contains("subscribers", Assert.Single(report.Dependents).Reason, StringComparison.Ordinal);
        await mistake.Live.RunAsync(report.Dependents[0].Sql!);
        await mistake.AssertAsBeforeAsync();
    }

    [Theory]
    [Full]
    [InlineData("UTF8", "\\xc3\\xa9")]
    [InlineData("LATIN1", "\\xe9")]
    [InlineData("SQL_ASCII", "\\xff\\xc3")]
    public async Task Names_and_values_stay_text_in_every_encoding(string encoding, string bytes)
    {
        const string Name = "\"é\"\"; DROP TABLE keep; --\n\\q $$ :x \u001b\"";
        await using var mistake = await Mistake.MakeAsync(
            servers,
            $"""
            CREATE TABLE keep (); CREATE TABLE {Name} ({Name} serial PRIMARY KEY, v text DEFAULT E'{bytes}'';');
            INSERT INTO {Name} (v) VALUES (DEFAULT), (E'\\.\n\\N\t'), (NULL); COMMENT ON TABLE {Name} IS E'{bytes}\n\\connect x'
            """,
            $"DROP TABLE {Name}", options: $"ENCODING '{encoding}'");

        var report = await mistake.RecoverAsync(Name);

        await mistake.AssertAsBeforeAsync();
        Assert.Equal($"public.{Name}", report.Tables[0].Table);
        Assert.DoesNotContain('\u001b', RecoveryOutput.Text(report, "app"));
        Assert.Equal(3, (await mistake.RecoverAsync(Name, replace: true)).Tables[0].ReplacedRows);
        Assert.Equal(3, (await mistake.RecoverAsync(Name, "\"'\n\"")).Rows);
        Assert.Equal(0, (await mistake.RecoverAsync("keep", "kept")).Rows);
    }

    [Fact]
    [Full]
    public async Task Unlinked_large_objects_come_back_with_their_rows()
    {
        string role = Mistake.Role();
        await using var mistake = await Mistake.MakeAsync(
            servers,
            $"""
            CREATE ROLE {role}; CREATE DOMAIN blob AS oid; CREATE TABLE t (one blob, more oid[]);
            INSERT INTO t VALUES (lo_from_bytea(5001, repeat('ab', 2200000)::bytea), ARRAY[lo_from_bytea(5002, ''), 1259]);
            ALTER LARGE OBJECT 5001 OWNER TO {role}; GRANT SELECT ON LARGE OBJECT 5001 TO PUBLIC; COMMENT ON LARGE OBJECT 5002 IS 'c'
            """,
            "SELECT lo_unlink(5001), lo_unlink(5002); DROP TABLE t");

        Assert.Equal(["2 large objects"], (await mistake.RecoverAsync("t")).Recreated);
        await mistake.AssertAsBeforeAsync();

        await mistake.Live.RunAsync("SELECT lo_unlink(5001), lo_put(5002, 0, 'x'); DELETE FROM t");
        await mistake.RefusedAsync("such as 5002, have changed", "t", replace: true);
        await mistake.Live.RunAsync("SELECT lo_unlink(5002)");
        Assert.Equal(["2 large objects"], (await mistake.RecoverAsync("t", replace: true)).Recreated);
        await mistake.AssertAsBeforeAsync();
    }

    private async Task AllPartsAsync(int major, string more)
    {
        string owner = Mistake.Role(), reader = Mistake.Role(), stranger = Mistake.Role();
        await using var mistake = await Mistake.MakeAsync(
            servers,
            $"""
            CREATE ROLE {owner}; CREATE ROLE {reader}; CREATE ROLE {stranger};
            CREATE TABLE parent (id int PRIMARY KEY); INSERT INTO parent VALUES (1); CREATE TABLE audit (what text);
            CREATE FUNCTION inner_one(n int) RETURNS int IMMUTABLE RETURN n;
            CREATE FUNCTION outer_one(n int) RETURNS int IMMUTABLE LANGUAGE plpgsql AS 'BEGIN RETURN inner_one(n); END';
            CREATE FUNCTION log() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN INSERT INTO public.audit VALUES ('row'); RETURN NEW; END $$;
            CREATE FUNCTION deny() RETURNS event_trigger LANGUAGE plpgsql AS $$ BEGIN RAISE 'no DDL'; END $$;
            CREATE TABLE t (
              id int GENERATED ALWAYS AS IDENTITY PRIMARY KEY, gone int, n serial UNIQUE DEFERRABLE, up int REFERENCES t,
              parent int REFERENCES parent, twice int GENERATED ALWAYS AS (outer_one(n) * 2) STORED, f float8, x numeric, body text,
              during int4range, CHECK (outer_one(n) > 0), EXCLUDE USING gist (during WITH &&)) WITH (fillfactor = 70);
            ALTER TABLE t DROP gone, ALTER body SET STORAGE EXTERNAL, OWNER TO {owner}; CREATE INDEX ON t (outer_one(n));
            INSERT INTO t (up, parent, f, x, body) VALUES (2, 1, 0.1::float8 + 0.2, 1.00, repeat('long', 9000)), (1, NULL, NULL, 1.0, '');
            ALTER TABLE t ADD CONSTRAINT newer CHECK (n > 5) NOT VALID, REPLICA IDENTITY USING INDEX t_pkey, CLUSTER ON t_pkey,
              ENABLE ROW LEVEL SECURITY, FORCE ROW LEVEL SECURITY;
            CREATE INDEX part ON t (lower(body)) WHERE n > 1; CREATE STATISTICS pairs ON n, up FROM t;
            CREATE POLICY mine ON t TO {reader} USING (n = 1); CREATE RULE quiet AS ON DELETE TO t DO ALSO NOTIFY a;
            CREATE TRIGGER log BEFORE INSERT ON t FOR EACH ROW EXECUTE FUNCTION log(); ALTER TABLE t ENABLE ALWAYS TRIGGER log;
            COMMENT ON TABLE t IS 't'; COMMENT ON COLUMN t.n IS 'n'; COMMENT ON INDEX t_pkey IS 'i'; COMMENT ON POLICY mine ON t IS 'p';
            COMMENT ON CONSTRAINT t_parent_fkey ON t IS 'k'; COMMENT ON CONSTRAINT newer ON t IS 'c';
            GRANT SELECT ON t TO {reader} WITH GRANT OPTION; GRANT UPDATE (body) ON t TO {reader}; REVOKE TRUNCATE ON t FROM {owner};
            SET ROLE {reader}; GRANT SELECT (n) ON t TO PUBLIC; RESET ROLE; GRANT USAGE ON t_n_seq TO {reader};
            ALTER DEFAULT PRIVILEGES GRANT SELECT ON TABLES TO {stranger};
            ALTER DEFAULT PRIVILEGES IN SCHEMA public GRANT ALL ON SEQUENCES TO {stranger};
            CREATE EVENT TRIGGER deny ON ddl_command_start EXECUTE FUNCTION deny(); ALTER EVENT TRIGGER deny ENABLE ALWAYS; {more}
            """,
            "DROP TABLE t", major);

        var report = await mistake.RecoverAsync("t");

        await mistake.AssertAsBeforeAsync();
        Assert.Equal("Recovered public.t in database app with 2 rows.\n", RecoveryOutput.Text(report, "app"));
    }
}
