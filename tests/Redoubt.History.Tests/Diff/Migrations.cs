namespace Redoubt.History.Tests.Diff;

/// <summary>By name: a database, and what happens to it.</summary>
internal static class Migrations
{
    public static Dictionary<string, (string Setup, string Change)> All { get; } = new()
    {
        ["values"] = ("""
            CREATE EXTENSION citext; CREATE TYPE pair AS (a int, b int);
            CREATE TABLE v (id citext PRIMARY KEY, n numeric, f float8, j json, t text, p pair, c char(3), a int[], d timestamptz, b bytea);
            INSERT INTO v SELECT 'k' || g, 1.0, 0, '{"a": 1}', NULL, NULL, 'a', '{1}', now(), '\x00' FROM generate_series(1, 9) g;
            CREATE TABLE toasted (id int PRIMARY KEY, v text, w int); ALTER TABLE toasted ALTER v SET STORAGE EXTERNAL;
            INSERT INTO toasted SELECT g, repeat('ab', 400000), 0 FROM generate_series(1, 3) g;
            CREATE TABLE nothing (); INSERT INTO nothing SELECT FROM generate_series(1, 3);
            CREATE TABLE twins (a int, j json); INSERT INTO twins SELECT g % 2, '1' FROM generate_series(1, 6) g;
            CREATE TABLE swapped (id int PRIMARY KEY DEFERRABLE, u int UNIQUE); INSERT INTO swapped VALUES (1, 1), (2, 2);
            CREATE TABLE hidden (id int); ALTER TABLE hidden ENABLE ROW LEVEL SECURITY, FORCE ROW LEVEL SECURITY;
            CREATE TABLE emptied AS SELECT generate_series(1, 5) i; SELECT lo_from_bytea(7001, 'old'), lo_from_bytea(7002, 'gone');
            """, """
            UPDATE v SET id = 'K1' WHERE id = 'k1'; UPDATE v SET n = 1.00 WHERE id = 'k2'; UPDATE v SET f = '-0' WHERE id = 'k3';
            UPDATE v SET f = 'NaN', n = 'NaN' WHERE id = 'k4'; UPDATE v SET j = '{"a":1}' WHERE id = 'k5';
            UPDATE v SET t = 'NULL' WHERE id = 'k6'; UPDATE v SET p = '(,)', a = '[0:0]={1}' WHERE id = 'k7';
            UPDATE v SET t = E'$$ :x \\. \\q '';\n-- $changes$\r', f = 0.1::float8 + 0.2 WHERE id = 'k8';
            UPDATE toasted SET v = v || 'c' WHERE id = 1; UPDATE toasted SET w = 1 WHERE id = 2;
            DELETE FROM nothing WHERE ctid = '(0,1)'; DELETE FROM twins WHERE ctid = '(0,3)'; INSERT INTO twins VALUES (0, '1');
            UPDATE swapped SET id = 3 - id; INSERT INTO hidden VALUES (1); TRUNCATE emptied; INSERT INTO emptied VALUES (2), (9);
            SELECT lo_put(7001, 5000, 'new'), lo_unlink(7002), lo_from_bytea(7003, 'come');
            """),
        ["1600 columns"] = (
            $"CREATE TABLE wide ({string.Join(", ", Enumerable.Range(1, 1600).Select(i => $"c{i} int2"))}); INSERT INTO wide VALUES (1)",
            "UPDATE wide SET c1600 = 1; INSERT INTO wide VALUES (2)"),
        ["hostile names"] = (
            "CREATE SCHEMA \"s;\n--\"; CREATE TABLE \"s;\n--\".\"t'\"\"\n\\q $$\" (\"c\n:x\" text PRIMARY KEY, t int, \"%s\" int)",
            "SET search_path = \"s;\n--\"; ALTER TABLE \"t'\"\"\n\\q $$\" RENAME TO \"u\n\\\";"
                + "ALTER TABLE \"u\n\\\" ADD \"'\" text DEFAULT '\\';"
                + "INSERT INTO \"u\n\\\" VALUES ('a', 1, 2); COMMENT ON TABLE \"u\n\\\" IS E'''\\\\q\n';"
                + "CREATE INDEX ON \"u\n\\\" (\"%s\")"),
        ["columns"] = ("""
            CREATE TABLE t (id int PRIMARY KEY, a int DEFAULT 1, b text NOT NULL, c varchar(5), d int, e text DEFAULT 'x', last int);
            INSERT INTO t SELECT g, g, 'b', 'c', g, 'e', g FROM generate_series(1, 5) g; CREATE INDEX ON t (a);
            CREATE TABLE r (id int REFERENCES t, g int GENERATED ALWAYS AS (id * 2) STORED); INSERT INTO r VALUES (1);
            CREATE VIEW v AS SELECT id FROM t; CREATE TABLE again (id int, x int); INSERT INTO again VALUES (1, 1);
            """, """
            DROP VIEW v; ALTER TABLE t ALTER id TYPE bigint, ALTER a TYPE numeric(5, 2) USING a * 2, ALTER b DROP NOT NULL, DROP d,
              ALTER c TYPE varchar(9) COLLATE "POSIX", ALTER e DROP DEFAULT, ALTER e TYPE int USING id, ADD f int NOT NULL DEFAULT 7,
              ADD u uuid DEFAULT gen_random_uuid(), ADD s serial, ADD i int GENERATED ALWAYS AS IDENTITY;
            CREATE VIEW v AS SELECT id FROM t; UPDATE t SET b = NULL WHERE id = 2; ALTER TABLE t ALTER last SET NOT NULL;
            ALTER TABLE r ALTER g SET EXPRESSION AS (id * 3), ADD m int[] DEFAULT '{1,2}'; ALTER TABLE r ALTER m SET DEFAULT '{}';
            ALTER TABLE again DROP x; ALTER TABLE again ADD x int;
            """),
        ["a column again"] = (
            "CREATE TABLE t (id int, x int); INSERT INTO t VALUES (1, 1)", "ALTER TABLE t DROP x; ALTER TABLE t ADD x int"),
        ["renames"] = ("""
            CREATE SCHEMA old; CREATE TABLE a (id serial PRIMARY KEY, x int CHECK (x > 0), y int); CREATE TABLE b (LIKE a);
            INSERT INTO a (x, y) VALUES (1, 2); INSERT INTO b VALUES (5, 6, 7); CREATE VIEW v AS TABLE a; CREATE TABLE old.m (id serial);
            CREATE FUNCTION f(int) RETURNS int IMMUTABLE RETURN $1; CREATE INDEX i ON a (f(x)); CREATE DOMAIN d AS int;
            CREATE TABLE t (id serial PRIMARY KEY); INSERT INTO t DEFAULT VALUES; CREATE TABLE r (id int REFERENCES t);
            """, """
            ALTER TABLE a RENAME TO c; ALTER TABLE b RENAME TO a; ALTER TABLE c RENAME TO b; ALTER TABLE b RENAME x TO z;
            ALTER TABLE b RENAME y TO x; ALTER SCHEMA old RENAME TO older; CREATE SCHEMA old; ALTER TABLE older.m SET SCHEMA old;
            ALTER FUNCTION f RENAME TO g; ALTER INDEX i RENAME TO j; ALTER DOMAIN d RENAME TO e;
            ALTER TABLE b RENAME CONSTRAINT a_x_check TO k;
            DROP TABLE t CASCADE; CREATE TABLE t (id serial PRIMARY KEY); INSERT INTO t VALUES (1), (2);
            ALTER TABLE r ADD FOREIGN KEY (id) REFERENCES t;
            """),
        ["constraints and code"] = ("""
            CREATE TABLE t (id int PRIMARY KEY, u int, CONSTRAINT small CHECK (u < 5)); INSERT INTO t VALUES (1, 1), (2, 1);
            CREATE FUNCTION f() RETURNS int LANGUAGE sql AS 'SELECT 1'; CREATE VIEW v AS SELECT id FROM t; CREATE VIEW w AS TABLE v;
            CREATE FUNCTION bump() RETURNS trigger LANGUAGE plpgsql AS $$BEGIN NEW.u := NEW.u + 10; RETURN NEW; END$$;
            CREATE TRIGGER b BEFORE INSERT ON t FOR EACH ROW EXECUTE FUNCTION bump(); CREATE SEQUENCE s; CREATE POLICY p ON t USING (true);
            CREATE MATERIALIZED VIEW m AS SELECT count(*) FROM t; CREATE FUNCTION k() RETURNS int RETURN 1;
            CREATE TABLE d (i int DEFAULT k());
            """, """
            ALTER TABLE t DROP CONSTRAINT small, DROP CONSTRAINT t_pkey, ENABLE ALWAYS TRIGGER b; UPDATE t SET u = id + 5;
            INSERT INTO t VALUES (1, 0); ALTER TABLE t ADD PRIMARY KEY (u), ADD CHECK (id > 1) NOT VALID, REPLICA IDENTITY FULL,
              SET (fillfactor = 50, toast.autovacuum_enabled = off), ALTER id SET STATISTICS 5, ENABLE ROW LEVEL SECURITY,
              CLUSTER ON t_pkey;
            CREATE OR REPLACE FUNCTION f() RETURNS int LANGUAGE sql BEGIN ATOMIC SELECT 1; SELECT 2; END;
            CREATE OR REPLACE VIEW v AS SELECT id, u FROM t; ALTER SEQUENCE s INCREMENT 5 MINVALUE 10 START 10 RESTART; SELECT nextval('s');
            ALTER POLICY p ON t USING (id > 0); REFRESH MATERIALIZED VIEW m; CREATE MATERIALIZED VIEW n AS TABLE m;
            COMMENT ON COLUMN t.u IS 'c'; CREATE EXTENSION citext; CREATE STATISTICS st ON id, u FROM t; CREATE PUBLICATION pub FOR TABLE t;
            DROP FUNCTION k CASCADE; CREATE FUNCTION k() RETURNS bigint RETURN 2; ALTER TABLE d ALTER i SET DEFAULT k();
            """),
        ["types"] = ("""
            CREATE TYPE e AS ENUM ('a', 'b'); CREATE TYPE c AS (x int); CREATE DOMAIN d AS int CHECK (VALUE < 5);
            CREATE TYPE s AS ENUM ('x', 'y');
            CREATE TABLE t (id e PRIMARY KEY, es e[], c c, d d, s s DEFAULT 'x'); INSERT INTO t VALUES ('a', '{a,b}', '(1)', 1, 'x');
            """, """
            ALTER TYPE e RENAME VALUE 'a' TO 'z'; ALTER TYPE e ADD VALUE 'a' BEFORE 'z'; ALTER TYPE c ADD ATTRIBUTE y int;
            ALTER DOMAIN d DROP CONSTRAINT d_check; ALTER DOMAIN d SET DEFAULT 3; INSERT INTO t VALUES ('a', '{z}', '(1,2)', 9);
            ALTER DOMAIN d ADD CHECK (VALUE < 10); ALTER TYPE s RENAME TO s_old; CREATE TYPE s AS ENUM ('x');
            ALTER TABLE t ALTER s DROP DEFAULT, ALTER s TYPE s USING s::text::s, ALTER s SET DEFAULT 'x'; DROP TYPE s_old;
            CREATE TYPE span AS RANGE (subtype = int2);
            """),
        ["partitions and inheritance"] = ("""
            CREATE TABLE p (id int PRIMARY KEY, v int) PARTITION BY RANGE (id); CREATE TABLE p1 PARTITION OF p FOR VALUES FROM (0) TO (10);
            CREATE TABLE p2 PARTITION OF p FOR VALUES FROM (10) TO (20); CREATE TABLE p3 PARTITION OF p FOR VALUES FROM (20) TO (30);
            INSERT INTO p VALUES (1, 1), (2, 2), (11, 3), (21, 4); CREATE TABLE r (id int REFERENCES p); CREATE INDEX old ON p (v, id);
            CREATE TABLE a (x int); CREATE TABLE b (y int) INHERITS (a); CREATE TABLE c (x int); INSERT INTO b VALUES (1, 2);
            """, """
            ALTER TABLE p DETACH PARTITION p2; ALTER TABLE p DETACH PARTITION p3; DROP TABLE p3; DROP INDEX old;
            CREATE TABLE p4 PARTITION OF p FOR VALUES FROM (20) TO (40); ALTER TABLE p ADD w int NOT NULL DEFAULT 1, ADD CHECK (v > 0);
            CREATE INDEX ON p (v); UPDATE p SET id = 22 WHERE id = 2; INSERT INTO r VALUES (22);
            ALTER TABLE a ADD z int; ALTER TABLE c ADD z int; ALTER TABLE c INHERIT a; CREATE TABLE d () INHERITS (a);
            INSERT INTO a VALUES (1); INSERT INTO d VALUES (3);
            CREATE TABLE q (id int PRIMARY KEY) PARTITION BY HASH (id);
            CREATE TABLE q0 PARTITION OF q FOR VALUES WITH (MODULUS 1, REMAINDER 0);
            """),
        ["grants"] = ("""
            CREATE TABLE t (a serial, b int); GRANT SELECT ON t TO pg_monitor, pg_checkpoint; GRANT UPDATE (b) ON t TO pg_monitor;
            CREATE FUNCTION f() RETURNS int RETURN 1; ALTER DEFAULT PRIVILEGES GRANT SELECT ON TABLES TO pg_monitor;
            CREATE TABLE o (a serial);
            """, """
            REVOKE SELECT ON t FROM pg_monitor; GRANT INSERT ON t TO pg_monitor WITH GRANT OPTION; REVOKE ALL ON FUNCTION f FROM PUBLIC;
            SET ROLE pg_monitor; GRANT INSERT ON t TO pg_signal_backend; RESET ROLE; ALTER TABLE o OWNER TO pg_checkpoint;
            CREATE TABLE n (a int); REVOKE ALL ON n FROM pg_monitor; CREATE SCHEMA s AUTHORIZATION pg_monitor;
            GRANT USAGE ON SCHEMA s TO PUBLIC;
            ALTER DEFAULT PRIVILEGES REVOKE SELECT ON TABLES FROM pg_monitor;
            ALTER DEFAULT PRIVILEGES IN SCHEMA s GRANT USAGE ON SEQUENCES TO PUBLIC;
            """),
        ["extension tables"] = (
            "CREATE EXTENSION citext; CREATE TABLE owned (id int); ALTER EXTENSION citext ADD TABLE owned", "INSERT INTO owned VALUES (1)"),
    };
}
