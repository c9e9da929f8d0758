namespace Redoubt.History.Tests.Recovery;

/// <summary>A schema <c>public</c> with objects of many kinds, and another schema that depends on it.</summary>
internal static class Application
{
    public static string Script(string role) => $"""
        CREATE ROLE {role}; GRANT CREATE ON SCHEMA public TO {role} WITH GRANT OPTION;
        SET ROLE {role}; GRANT CREATE ON SCHEMA public TO pg_monitor; RESET ROLE;
        CREATE EXTENSION citext; REVOKE ALL ON FUNCTION citext_hash FROM PUBLIC; CREATE TYPE mood AS ENUM ('ok');
        CREATE TYPE pair AS (a int); CREATE TYPE span AS RANGE (subtype = float8); CREATE DOMAIN unused AS int NOT NULL CHECK (VALUE > 0);
        CREATE TYPE raw; CREATE FUNCTION raw_in(cstring) RETURNS raw STRICT IMMUTABLE LANGUAGE internal AS 'textin';
        CREATE FUNCTION raw_out(raw) RETURNS cstring STRICT IMMUTABLE LANGUAGE internal AS 'textout';
        CREATE TYPE raw (input = raw_in, output = raw_out, like = text); CREATE CAST (raw AS text) WITHOUT FUNCTION;
        CREATE FUNCTION plus(a int, b int) RETURNS int IMMUTABLE RETURN a + b; CREATE AGGREGATE total(int) (sfunc = plus, stype = int);
        CREATE OPERATOR ### (function = plus, leftarg = int, rightarg = int); CREATE PROCEDURE idle() BEGIN ATOMIC END;
        CREATE TEXT SEARCH CONFIGURATION words (copy = simple); CREATE SEQUENCE tickets; SELECT setval('tickets', 40);
        CREATE TABLE t (id serial PRIMARY KEY, c citext UNIQUE, m mood, r raw); INSERT INTO t (c, m, r) VALUES ('A', 'ok', 'r');
        CREATE FUNCTION stamp() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NEW; END'; ALTER TABLE t OWNER TO {role};
        CREATE TRIGGER stamp BEFORE INSERT ON t FOR EACH ROW EXECUTE FUNCTION stamp(); CREATE UNLOGGED TABLE scratch ();
        CREATE TABLE p (id int REFERENCES t, n int GENERATED ALWAYS AS IDENTITY) PARTITION BY LIST (id); CREATE INDEX ON p (n);
        CREATE TABLE p1 PARTITION OF p DEFAULT; INSERT INTO p VALUES (1); CREATE POLICY few ON p USING (id > 0);
        ALTER TABLE p ENABLE ROW LEVEL SECURITY; CREATE VIEW v AS SELECT c, total(id) FROM t GROUP BY id;
        CREATE MATERIALIZED VIEW counted AS SELECT count(*) FROM t; COMMENT ON VIEW v IS 'v'; GRANT SELECT ON v TO {role};
        CREATE FOREIGN DATA WRAPPER nothing; CREATE SERVER nowhere FOREIGN DATA WRAPPER nothing;
        CREATE USER MAPPING FOR {role} SERVER nowhere; CREATE FOREIGN TABLE far (n int DEFAULT 1) SERVER nowhere;
        CREATE SCHEMA other; CREATE VIEW other.v AS TABLE t; CREATE TABLE other.typed OF pair; INSERT INTO other.typed VALUES (1);
        CREATE TABLE other.lines (id int REFERENCES t CHECK (plus(id, 1) > 0), n int DEFAULT nextval('tickets'), m mood NOT NULL);
        INSERT INTO other.lines (id, m) VALUES (1, 'ok'); CREATE INDEX ON other.lines (plus(id, n));
        CREATE TRIGGER stamp BEFORE INSERT ON other.lines FOR EACH ROW EXECUTE FUNCTION stamp();
        ALTER DEFAULT PRIVILEGES IN SCHEMA public GRANT SELECT ON TABLES TO {role}
        """;
}
