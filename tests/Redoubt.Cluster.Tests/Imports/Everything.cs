using Redoubt.Local.Toolchain;
using Redoubt.Migration.Fencing;

namespace Redoubt.Cluster.Tests.Imports;

/// <summary>A database with every kind of object and value that an import must carry. It works on PostgreSQL 14 and later.</summary>
internal static class Everything
{
    public const string Database = "everything";

    /// <summary>One transaction that inserts, updates and deletes in every kind of table. It can be repeated, also concurrently.</summary>
    public const string Write = """
        UPDATE counters SET n = n + 1 WHERE id = 1;
        UPDATE tally SET n = n + 1;
        INSERT INTO customers (name, mail, mood) VALUES ('new', gen_random_uuid() || '@example.com', 'glad');
        INSERT INTO sales.orders (customer, placed, total) VALUES (1, '2024-06-01', 9.90), (2, '2025-06-01', 1.10);
        UPDATE sales.orders SET placed = '2025-02-02' WHERE id = (SELECT min(id) FROM sales.orders_2024);
        DELETE FROM sales.orders WHERE id = (SELECT min(id) FROM sales.orders_2025);
        INSERT INTO events VALUES (now(), 'written'), (NULL, 'twin');
        UPDATE documents SET version = version + 1 WHERE id = 1;
        UPDATE secrets SET body = md5(body) WHERE id = 2;
        INSERT INTO scratch VALUES (nextval('tickets'));
        """;

    private const string Extensions = "CREATE EXTENSION hstore; CREATE EXTENSION citext; CREATE EXTENSION pg_trgm;";

    private const string Objects = """
        CREATE SCHEMA sales;
        CREATE TYPE mood AS ENUM ('sad', 'glad');
        ALTER TYPE mood ADD VALUE 'calm' BEFORE 'glad';
        CREATE TYPE address AS (street text, zip int);
        CREATE DOMAIN price AS numeric CHECK (VALUE >= 0);
        CREATE SEQUENCE tickets START 100 INCREMENT 5;
        CREATE SEQUENCE unused;

        CREATE TABLE customers (
          id bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY, gone int, name text NOT NULL, mail citext UNIQUE, mood mood, home address,
          tags text[], more hstore, shout text GENERATED ALWAYS AS (upper(name)) STORED, touched int NOT NULL DEFAULT 0);
        ALTER TABLE customers DROP COLUMN gone;
        CREATE INDEX ON customers USING gin (name gin_trgm_ops);
        CREATE FUNCTION touch() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN NEW.touched = NEW.touched + 1; RETURN NEW; END';
        CREATE TRIGGER touched BEFORE INSERT OR UPDATE ON customers FOR EACH ROW EXECUTE FUNCTION touch();
        ALTER TABLE customers ENABLE ALWAYS TRIGGER touched;
        INSERT INTO customers (name, mail, mood, home, tags, more)
          SELECT 'Zoë ' || i, 'C' || i || '@example.com', 'calm', ROW('Main St', i)::address, ARRAY['a', NULL, 'b c'], hstore('k', i::text)
          FROM generate_series(1, 200) i;

        CREATE TABLE sales.orders (
          id bigserial, customer bigint NOT NULL REFERENCES customers, placed date NOT NULL, total price, PRIMARY KEY (id, placed))
          PARTITION BY RANGE (placed);
        CREATE TABLE sales.orders_2024 PARTITION OF sales.orders FOR VALUES FROM ('2024-01-01') TO ('2025-01-01');
        CREATE TABLE sales.orders_2025 PARTITION OF sales.orders FOR VALUES FROM ('2025-01-01') TO ('2026-01-01') PARTITION BY HASH (id);
        CREATE TABLE sales.orders_2025_0 PARTITION OF sales.orders_2025 FOR VALUES WITH (MODULUS 2, REMAINDER 0);
        CREATE TABLE sales.orders_2025_1 PARTITION OF sales.orders_2025 FOR VALUES WITH (MODULUS 2, REMAINDER 1);
        CREATE TABLE sales.orders_other (total price, placed date NOT NULL, customer bigint NOT NULL, id bigint NOT NULL);
        ALTER TABLE sales.orders ATTACH PARTITION sales.orders_other DEFAULT;
        CREATE INDEX ON sales.orders (customer);
        INSERT INTO sales.orders (customer, placed, total)
          SELECT 1 + i % 200, date '2023-10-01' + i, i * 1.50 FROM generate_series(1, 900) i;

        CREATE TABLE events (at timestamptz, what text);
        ALTER TABLE events REPLICA IDENTITY FULL;
        INSERT INTO events VALUES (NULL, 'twin'), (NULL, 'twin'), ('2024-02-29 12:00+05:30', ''), ('infinity', NULL);
        CREATE TABLE tally (n bigint);
        ALTER TABLE tally REPLICA IDENTITY FULL;
        INSERT INTO tally VALUES (0);
        CREATE TABLE counters (id int PRIMARY KEY, n bigint NOT NULL);
        INSERT INTO counters VALUES (1, 0), (2, 0);
        CREATE TABLE codes (code citext NOT NULL, meaning text);
        CREATE UNIQUE INDEX codes_code ON codes (code);
        ALTER TABLE codes REPLICA IDENTITY USING INDEX codes_code;
        INSERT INTO codes VALUES ('Ab', 'first'), ('cD', 'second');
        CREATE TABLE animals (id int PRIMARY KEY);
        CREATE TABLE dogs (breed text, PRIMARY KEY (id)) INHERITS (animals);
        INSERT INTO animals VALUES (1);
        INSERT INTO dogs VALUES (1, 'pug'), (2, 'collie');

        CREATE TABLE documents (id int PRIMARY KEY, version int, body text, raw json, parsed jsonb, picture oid);
        INSERT INTO documents SELECT 1, 0, string_agg(md5(i::text), ''), '{"b": 1,  "a": 2}', '{"a": [1.00]}', lo_from_bytea(70001, 'large')
          FROM generate_series(1, 1000) i;
        SELECT lo_from_bytea(70002, convert_to(repeat('0123456789', 30000), 'UTF8')), lo_create(70003);
        CREATE TABLE "Odd ""name"" ;" (
          "Key" text PRIMARY KEY, f float8, r real, n numeric, i interval, b bytea, m money, span tstzrange, p point, u uuid, t regclass);
        INSERT INTO "Odd ""name"" ;" VALUES
          (E'tab\t, \\ and\nline', 0.1::float8 + 0.2, 'NaN', 1.000, '-1 day +2 hours', '\x00ff', 12.34, '[2020-01-01,)', '(1,2)',
           'a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11', 'sales.orders'),
          ('', '-0', 'Infinity', 'NaN', '1 mon', '', -1, 'empty', NULL, NULL, NULL);

        CREATE TABLE secrets (id int PRIMARY KEY, reader name, body text);
        INSERT INTO secrets VALUES (1, 'reader', 'shown'), (2, 'nobody', 'hidden');
        ALTER TABLE secrets ENABLE ROW LEVEL SECURITY, FORCE ROW LEVEL SECURITY;
        CREATE POLICY own ON secrets USING (reader = current_user);

        CREATE FUNCTION half(n int) RETURNS int IMMUTABLE LANGUAGE sql AS 'SELECT n / 2';
        CREATE FUNCTION small(n int) RETURNS bool IMMUTABLE LANGUAGE plpgsql AS 'BEGIN RETURN half(n) < 100; END';
        CREATE TABLE legacy (id int PRIMARY KEY, n int CHECK (small(n)));
        INSERT INTO legacy VALUES (1, -1), (2, 2);
        ALTER TABLE legacy ADD CONSTRAINT positive CHECK (n > 0) NOT VALID;

        CREATE UNLOGGED TABLE scratch (n bigint);
        INSERT INTO scratch VALUES (nextval('tickets'));
        CREATE VIEW glad AS SELECT id, name FROM customers WHERE mood = 'glad';
        CREATE MATERIALIZED VIEW meanings AS SELECT meaning FROM codes;
        CREATE UNIQUE INDEX ON meanings (meaning);
        CREATE MATERIALIZED VIEW later AS SELECT count(*) FROM meanings WITH NO DATA;
        CREATE STATISTICS customers_stats ON name, mood FROM customers;
        COMMENT ON TABLE customers IS 'Who buys';

        GRANT USAGE ON SCHEMA sales TO readers;
        GRANT SELECT ON sales.orders, secrets TO readers;
        GRANT SELECT (name), UPDATE (mood) ON customers TO reader;
        GRANT SELECT ON LARGE OBJECT 70001 TO readers;
        REVOKE EXECUTE ON FUNCTION touch FROM PUBLIC;
        ALTER DEFAULT PRIVILEGES IN SCHEMA sales GRANT SELECT ON TABLES TO readers;
        """;

    private const string SpatialExtensions = """
        CREATE EXTENSION postgis;
        CREATE EXTENSION vector;
        INSERT INTO spatial_ref_sys VALUES (990001, 'own', 1, NULL, '+proj=longlat +datum=WGS84 +no_defs');
        """;

    private const string SpatialObjects = """
        CREATE TABLE places (id serial PRIMARY KEY, spot geometry(Point, 4326), area geography,
          own geometry(Point, 990001), near vector(3));
        INSERT INTO places (spot, area, own, near)
          SELECT ST_Point(i / 7.0, i / 9.0, 4326), 'POLYGON((0 0, 1 0, 1 1, 0 0))', ST_Point(i, 1, 990001), ARRAY[i / 3.0, 0.1, -i]
          FROM generate_series(1, 100) i;
        CREATE INDEX ON places USING gist (spot);
        CREATE INDEX ON places USING hnsw (near vector_l2_ops);
        """;

    /// <summary>Creates it, owned by <see cref="SourceServer.Admin"/>, with PostGIS and pgvector if the server has them.</summary>
    public static async Task CreateAsync(SourceServer server)
    {
        bool spatial =
            await server.QueryAsync<bool>("SELECT count(*) = 2 FROM pg_available_extensions WHERE name IN ('postgis', 'vector')");
        await CreateAsync(server.ExecuteAsync, spatial);
    }

    /// <summary>The same on any server that has that role.</summary>
    /// <param name="execute">Runs SQL in a database as a user.</param>
    /// <param name="spatial">With PostGIS and pgvector.</param>
    public static async Task CreateAsync(Func<string, string, string, Task> execute, bool spatial)
    {
        const string Admin = SourceServer.Admin, Postgres = "postgres";
        await execute($"CREATE DATABASE {Database} OWNER {Admin}", Postgres, Postgres);
        await execute($"""
            CREATE ROLE readers;
            CREATE ROLE reader LOGIN PASSWORD 'reader' CONNECTION LIMIT 7 IN ROLE readers;
            ALTER ROLE reader SET work_mem = '5MB';
            ALTER DATABASE {Database} SET timezone = 'Asia/Kolkata';
            """, Postgres, Postgres);
        await execute(Extensions + (spatial ? SpatialExtensions : ""), Database, Postgres);

        // A new enum label can be used only after its commit.
        int split = Objects.IndexOf("CREATE TYPE address", StringComparison.Ordinal);
        await execute(Objects[..split], Database, Admin);
        await execute(Objects[split..] + (spatial ? SpatialObjects : ""), Database, Admin);
    }

    /// <summary>
    /// The lines of a plain dump with the database's own properties. Each table's rows are sorted.
    /// Comments and the fence of an old server are left out.
    /// </summary>
    /// <param name="bin">The folder of a <c>pg_dump</c> that is at least as new as the server.</param>
    /// <param name="uri">Of the database.</param>
    public static async Task<List<string>> DumpAsync(string bin, string uri)
    {
        var dump = await Tool.RunAsync(
            Path.Combine(bin, "pg_dump"), ["--create", "--exclude-schema=redoubt_import", uri],
            environment: new Dictionary<string, string> { ["PGOPTIONS"] = LoginFence.Pass });
        Assert.True(dump.ExitCode == 0, dump.Error);
        List<string> lines = [];
        int rows = -1;
        foreach (string line in dump.Output.Split('\n').Where(line => !line.Contains("TRIGGER redoubt_import", StringComparison.Ordinal)))
        {
            if (rows >= 0 && line == @"\.")
            {
                lines.Sort(rows, lines.Count - rows, StringComparer.Ordinal);
                rows = -1;
            }
            else if (rows >= 0 || line is not ("" or ['-', '-', ..] or ['\\', ..]))
            {
                lines.Add(line);
                rows = rows < 0 && line.StartsWith("COPY ", StringComparison.Ordinal) ? lines.Count : rows;
            }
        }

        return lines;
    }

    /// <summary>The dump of a source as it was before the cutover locked it.</summary>
    public static async Task<List<string>> DumpUnlockedAsync(string bin, string uri) => (await DumpAsync(bin, uri)).FindAll(
        line => !line.Contains(" ON DATABASE ", StringComparison.Ordinal) && !line.Contains(LoginFence.Parameter, StringComparison.Ordinal)
            && !line.Contains("default_transaction_read_only", StringComparison.Ordinal));
}
