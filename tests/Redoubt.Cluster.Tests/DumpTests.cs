using Npgsql;
using Redoubt.Local.Toolchain;
using Redoubt.Verify;
using Redoubt.Wal;

namespace Redoubt.Cluster.Tests;

/// <summary>Who comes from the distribution's own PostgreSQL brings a dump.</summary>
public sealed class DumpTests
{
    private static readonly string[] Extensions =
        ["btree_gin", "btree_gist", "citext", "hstore", "intarray", "ltree", "pg_stat_statements", "pg_trgm", "pgcrypto", "postgres_fdw", "unaccent", "uuid-ossp"];

    private static readonly (string Database, string Locale)[] Databases =
    [
        ("shop_icu", "LOCALE_PROVIDER icu ICU_LOCALE 'de-DE' LOCALE 'C.UTF-8'"),
        ("shop_libc", "LOCALE_PROVIDER libc LOCALE 'C.UTF-8'"),
    ];

    private const string Shop = """
        CREATE TYPE state AS ENUM ('new', 'paid', 'sent');
        CREATE DOMAIN amount AS numeric(12, 2) CHECK (VALUE >= 0);
        CREATE COLLATION german (provider = icu, locale = 'de-u-co-phonebk');
        CREATE TABLE customers (id uuid PRIMARY KEY DEFAULT uuid_generate_v4(), mail citext UNIQUE, name text COLLATE german, more hstore, long text COMPRESSION lz4);
        CREATE TABLE orders (id bigint GENERATED ALWAYS AS IDENTITY, customer uuid REFERENCES customers, at timestamptz NOT NULL, total amount, twice numeric GENERATED ALWAYS AS (total * 2) STORED, state state)
            PARTITION BY RANGE (at);
        CREATE TABLE orders_2025 PARTITION OF orders FOR VALUES FROM ('2025-01-01') TO ('2026-01-01');
        CREATE TABLE orders_later PARTITION OF orders DEFAULT;
        INSERT INTO customers (mail, name, more, long)
            SELECT 'Kunde' || i || '@example.com', chr(196 + i % 3) || i, hstore('i', i::text), repeat(md5(i::text), 200) FROM generate_series(1, 2000) i;
        INSERT INTO orders (customer, at, total, state) SELECT id, '2025-12-31'::timestamptz + random() * interval '2 days', random() * 100, 'paid' FROM customers, generate_series(1, 5);
        CREATE INDEX ON customers USING gin (name gin_trgm_ops);
        CREATE INDEX ON customers (name);
        CREATE MATERIALIZED VIEW sums AS SELECT state, sum(total) FROM orders GROUP BY state;
        CREATE FUNCTION touch() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN NEW.more = NEW.more || hstore(''touched'', ''yes''); RETURN NEW; END';
        CREATE TRIGGER touched BEFORE UPDATE ON customers FOR EACH ROW EXECUTE FUNCTION touch();
        ALTER TABLE customers ENABLE ROW LEVEL SECURITY;
        SELECT lo_from_bytea(0, 'a large object');
        """;

    private const string Sum = "SELECT md5(string_agg(c::text, '' ORDER BY name, mail)) || (SELECT sum(total) || ' ' || sum(twice) || ' ' || count(*) FROM orders) FROM customers c";

    [Fact]
    public async Task A_dump_of_a_distributions_server_is_restored_without_an_error()
    {
        string? bin = Directory.Exists("/usr/lib/postgresql") ? Directory.GetDirectories("/usr/lib/postgresql").Select(d => Path.Combine(d, "bin")).FirstOrDefault(d => File.Exists(Path.Combine(d, "postgres"))) : null;
        Assert.SkipWhen(bin is null, "no PostgreSQL of a Debian package is installed");
        string folder = Directory.CreateTempSubdirectory("redoubt-dump-").FullName, file = Path.Combine(folder, "shop.dump");
        File.SetUnixFileMode(folder, (UnixFileMode)0b111_101_101);
        try
        {
            await using var stock = new StockPostgres(PgVersion.Pg17, bin, Path.Combine(folder, "s"));
            await stock.InitDbAsync(checksums: false, default);
            await stock.StartAsync(new Dictionary<string, string>(), default, waitForConnections: false);
            await TestCluster.UntilAsync(async () => await AnswersAsync(stock), "the distribution's server");
            await using var cluster = await ClusterTemplate.StartAsync(copies: 1);

            // A server that is built without lz4 keeps such columns in PostgreSQL's own way.
            bool hasLz4 = await cluster.QueryAsync<bool>("SELECT 'lz4' = ANY (enumvals) FROM pg_settings WHERE name = 'default_toast_compression'");
            foreach (var (database, locale) in Databases)
            {
                await ExecuteAsync(stock, "postgres", $"CREATE DATABASE {database} TEMPLATE template0 {locale}");
                await ExecuteAsync(stock, database, string.Concat(Extensions.Select(extension => $"CREATE EXTENSION \"{extension}\";")));
                await ExecuteAsync(stock, database, Shop);
                string before = (string)(await ExecuteAsync(stock, database, Sum))!;

                await RunAsync("pg_dump", ["-Fc", "-C", .. hasLz4 ? Array.Empty<string>() : ["--no-toast-compression"], "-f", file, "-h", stock.Host, "-p", $"{stock.Port}", "-U", "postgres", database]);
                var target = new NpgsqlConnectionStringBuilder(cluster.ConnectionString());
                await RunAsync("pg_restore", ["-C", "--exit-on-error", "-h", target.Host!, "-p", $"{target.Port}", "-U", "postgres", "-d", "postgres", file]);
                Assert.Equal(before, await cluster.QueryAsync<string>(Sum, database));
                await cluster.DrillAsync("wipe", "compute");
                Assert.Equal(before, await cluster.QueryAsync<string>(Sum, database));
            }
        }
        finally
        {
            Directory.Delete(folder, recursive: true);
        }

        async Task RunAsync(string program, string[] arguments)
        {
            var result = await Tool.RunAsync(Path.Combine(bin, program), arguments);
            Assert.True(result.ExitCode == 0 && result.Error.Length == 0, $"{program}: {result.Error}");
        }
    }

    private static async Task<bool> AnswersAsync(StockPostgres stock)
    {
        try
        {
            return await ExecuteAsync(stock, "postgres", "SELECT 1") is 1;
        }
        catch (NpgsqlException)
        {
            return false;
        }
    }

    private static async Task<object?> ExecuteAsync(StockPostgres stock, string database, string sql)
    {
        // An older server does not know all settings that others are connected to with.
        await using var connection = new NpgsqlConnection(new NpgsqlConnectionStringBuilder(stock.ConnectionString(database)) { Options = null }.ConnectionString);
        await connection.OpenAsync(TestContext.Current.CancellationToken);
        await using var command = new NpgsqlCommand(sql, connection);
        return await command.ExecuteScalarAsync(TestContext.Current.CancellationToken);
    }
}
