using Redoubt.Migration.Servers;
using Redoubt.Postgres.Catalogs;
using Redoubt.Postgres.Queries;

namespace Redoubt.Cluster.Tests.Imports;

public sealed class SchemaDigestTests
{
    private static readonly string[] Harmless =
    [
        Everything.Write, "VACUUM ANALYZE", "VACUUM FULL", "VACUUM FREEZE", "TRUNCATE events", "CLUSTER counters USING counters_pkey",
        "REINDEX TABLE CONCURRENTLY customers", "REFRESH MATERIALIZED VIEW CONCURRENTLY meanings", "REFRESH MATERIALIZED VIEW later",
        "SELECT lo_create(0), lo_unlink(70003), setval('unused', 9)", "ALTER SEQUENCE tickets RESTART",
        """
        CREATE TEMP TABLE t (id serial PRIMARY KEY); COMMENT ON TABLE t IS 'temporary'; CREATE TYPE pg_temp.e AS ENUM ('a');
        CREATE FUNCTION pg_temp.f() RETURNS int LANGUAGE sql AS 'SELECT 1'
        """,
        "ALTER TABLE tally ADD x int; ALTER TABLE tally DROP x", "ALTER TABLE tally RENAME n TO m; ALTER TABLE tally RENAME m TO n",
        "CREATE ROLE newcomer IN ROLE readers; ALTER DATABASE everything SET work_mem = '9MB'; ALTER FUNCTION half OWNER TO newcomer",
        "GRANT ALL ON tally, tickets TO reader; GRANT ALL ON SCHEMA sales TO reader; REVOKE ALL ON TYPE mood FROM PUBLIC",
        "CREATE PUBLICATION redoubt_import_1 FOR TABLE customers; CREATE ROLE redoubt_import_1",
        "REVOKE CONNECT ON DATABASE everything FROM PUBLIC; ALTER DATABASE everything SET default_transaction_read_only = on",
    ];

    private static readonly (string Sql, string Change)[] Changes =
    [
        ("ALTER TABLE counters ADD note text", "table public.counters was changed"),
        ("ALTER TABLE counters ALTER n TYPE bigint USING n + 1", "table public.counters was rewritten"),
        ("ALTER TABLE counters DROP note; ALTER TABLE counters ADD note text", "table public.counters was changed"),
        ("ALTER TABLE tally REPLICA IDENTITY NOTHING", "table public.tally was changed"),
        ("ALTER TABLE tally RENAME TO score", "table public.score was created"),
        ("CREATE TABLE plain ()", "table public.plain was created"),
        ("DROP TABLE plain; CREATE TABLE plain ()", "table public.plain was changed"),
        ("ALTER TABLE plain SET UNLOGGED", "table public.plain was changed"),
        ("DROP TABLE plain", "table public.plain was dropped"),
        ("CREATE TABLE \"two\nlines\" ()", "table public.\"two lines\" was created"),
        ("CREATE INDEX ON events (at)", "table public.events was changed"),
        ("CREATE INDEX partial ON events (lower(what)) WHERE what <> ''", "table public.events was changed"),
        ("REINDEX INDEX CONCURRENTLY partial", ""),
        ("ALTER TABLE events ALTER what SET DEFAULT 'x'", "table public.events was changed"),
        ("ALTER TABLE events ALTER what DROP DEFAULT, ALTER what SET DEFAULT 'x'", ""),
        ("ALTER TABLE legacy DROP CONSTRAINT positive", "table public.legacy was changed"),
        ("ALTER TABLE sales.orders DETACH PARTITION sales.orders_other", "table sales.orders_other was changed"),
        ("ALTER TABLE customers DISABLE TRIGGER touched", "table public.customers was changed"),
        ("ALTER POLICY own ON secrets USING (true)", "table public.secrets was changed"),
        ("CREATE OR REPLACE VIEW glad AS SELECT id, name FROM customers", "view public.glad was changed"),
        ("ALTER SEQUENCE unused INCREMENT 2", "sequence public.unused was changed"),
        ("ALTER SEQUENCE unused OWNED BY counters.n", "sequence public.unused was changed"),
        ("CREATE AGGREGATE peak(int) (sfunc = int4larger, stype = int)", "function public.peak(integer) was created"),
        ("CREATE OR REPLACE AGGREGATE peak(int) (sfunc = int4smaller, stype = int)", "function public.peak(integer) was changed"),
        ("ALTER TYPE mood RENAME VALUE 'sad' TO 'blue'", "type public.mood was changed"),
        ("ALTER TYPE address ADD ATTRIBUTE city text", "composite type public.address was changed"),
        ("ALTER DOMAIN price ADD CHECK (VALUE < 1e9)", "type public.price was changed"),
        ("CREATE OR REPLACE FUNCTION half(n int) RETURNS int LANGUAGE sql AS 'SELECT 0'", "function public.half(integer) was changed"),
        ("CREATE SCHEMA more", "schema more was created"),
        ("CREATE EXTENSION tcn", "extension tcn was created"),
        ("COMMENT ON COLUMN codes.code IS 'Short'", "the comment on column code of table public.codes was created"),
        ("CREATE PUBLICATION feed", "publication feed was created"),
    ];

    [Theory]
    [InlineData(14)]
    [InlineData(18)]
    public async Task Each_schema_change_is_named_and_writes_maintenance_and_undone_changes_are_none(int major)
    {
        await using var source = await SourceServer.StartAsync(major);
        await Everything.CreateAsync(source);
        await using var user = await source.OpenAsync(Everything.Database);
        await using var reader =
            await new Server("source", source.ConnectionString(SourceServer.Admin)).OpenAsync(Everything.Database, default);
        var before = CatalogDigest.Parse((await CatalogDigest.ReadAsync(reader, default)).ToString());
        foreach (var (sql, change) in Harmless.Select(sql => (sql, "")).Concat(Changes))
        {
            await user.ExecuteAsync(sql, default);
            var after = await CatalogDigest.ReadAsync(reader, default);
            var changes = after.ChangesSince(before).Select(one => one.ToString()).ToList();
            Assert.True(change == "" ? changes.Count == 0 : changes.Contains(change), $"{sql}: {string.Join("; ", changes)}");
            before = CatalogDigest.Parse(after.ToString());
        }

        await user.ExecuteAsync("BEGIN; LOCK customers, glad, secrets", default);
        Assert.Empty((await CatalogDigest.ReadAsync(reader, Wait.Token())).ChangesSince(before));
    }
}
