using System.Diagnostics;
using System.Globalization;
using Npgsql;

namespace Redoubt.Shared;

/// <summary>
/// An application that logs in once, with SCRAM over TLS, and never retries. It depends on its session: on a role, a setting, prepared
/// statements, and on <c>app.tenant</c> for row security.
/// </summary>
internal sealed class TenantClient(string tenant, Func<int, Task<string?>> step, Func<ValueTask> end) : IAsyncDisposable
{
    public const string JdbcDriver = "/usr/share/java/postgresql.jar";

    /// <summary>The lines of pg_hba.conf that admit the application with a password and TLS only.</summary>
    public const string Hba = "hostssl all shop 127.0.0.1/32 scram-sha-256\nhost all shop all reject\n";

    public const string Schema = """
        CREATE ROLE clerk;
        CREATE ROLE shop LOGIN PASSWORD 'sesame' NOINHERIT IN ROLE clerk;
        CREATE TABLE orders (tenant text DEFAULT current_setting('app.tenant'), n int, PRIMARY KEY (tenant, n));
        INSERT INTO orders VALUES ('another', 1);
        ALTER TABLE orders ENABLE ROW LEVEL SECURITY;
        CREATE POLICY own ON orders USING (tenant = current_setting('app.tenant'));
        GRANT ALL ON orders TO clerk;
        """;

    private const string Insert = "INSERT INTO orders (n) VALUES ($1)";
    private const string Query = "SELECT concat_ws(' ', count(*), string_agg(DISTINCT tenant, ','), current_user, session_user, "
        + "current_setting('work_mem'), (SELECT count(*) >= 2 FROM pg_prepared_statements)) FROM orders";

    private const string Loopback = "127.0.0.1";
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(2);

    private int _orders;

    /// <summary>Commits one order. It must then see all of its own and no others, in a session that is as it was set up.</summary>
    public async Task OrderAsync()
    {
        string? seen = await Wait.ForAsync($"an order of {tenant}", step(++_orders), Limit);
        Assert.Equal($"{_orders} {tenant} clerk shop 7MB t", seen);
    }

    public ValueTask DisposeAsync() => end();

    public static string ConnectionString(int port, string password = "sesame", string host = Loopback) =>
        $"Host={host};Port={port};Username=shop;Password={password};Database=postgres;SSL Mode=Require;Channel Binding=Require;"
        + "Timeout=120;Command Timeout=120;Pooling=false";

    public static TenantClient OfPsql(string psql, int port, string host = Loopback)
    {
        string uri = $"postgresql://shop:sesame@{host}:{port}/postgres?sslmode=require&channel_binding=require";
        string setup = $"{Setup("psql")}; PREPARE add(int) AS {Insert}; PREPARE look AS {Query};\n";
        return OfProgram(
            "psql",
            new ProcessStartInfo(psql, ["-XAtq", "-v", "ON_ERROR_STOP=1", uri]),
            n => $"{(n == 1 ? setup : "")}EXECUTE add({n}); EXECUTE look;");
    }

    public static TenantClient OfJdbc(int port, string host = Loopback)
    {
        string url = $"jdbc:postgresql://{host}:{port}/postgres?user=shop&password=sesame&sslmode=require&prepareThreshold=1"
            + "&sslResponseTimeout=120000";
        string source = Path.Combine(AppContext.BaseDirectory, "Clients", "Tenant.java");
        string[] statements = [Setup("jdbc"), Insert.Replace("$1", "?", StringComparison.Ordinal), Query];
        return OfProgram(
            "jdbc",
            new ProcessStartInfo("java", ["-XX:TieredStopAtLevel=1", "-cp", JdbcDriver, source, url, .. statements]),
            n => n.ToString(CultureInfo.InvariantCulture));
    }

    /// <summary>Keeps one connection, and commits in explicit transactions.</summary>
    public static async Task<TenantClient> OfNpgsqlAsync(int port, string host = Loopback)
    {
        var session = new NpgsqlConnection(ConnectionString(port, host: host));
        await session.OpenAsync();
        await using var setup = new NpgsqlCommand(Setup("npgsql"), session);
        await setup.ExecuteNonQueryAsync();
        return new TenantClient("npgsql", n => StepAsync(session, n), session.DisposeAsync);
    }

    /// <summary>Takes a connection from the pool for each order. The pool resets it to its startup options.</summary>
    public static TenantClient OfPool(int port)
    {
        var pool = NpgsqlDataSource.Create(new NpgsqlConnectionStringBuilder(ConnectionString(port))
        {
            Pooling = true,
            Options = "-c app.tenant=pool -c work_mem=7MB",
        });
        return new TenantClient("pool", StepInPoolAsync, pool.DisposeAsync);

        async Task<string?> StepInPoolAsync(int n)
        {
            await using var session = await pool.OpenConnectionAsync();
            await using var role = new NpgsqlCommand("SET ROLE clerk", session);
            await role.ExecuteNonQueryAsync();
            return await StepAsync(session, n);
        }
    }

    /// <remarks>The tenant is set inside a function, where no reader of statements would see it.</remarks>
    private static string Setup(string tenant) =>
        $"SET work_mem = '7MB'; DO $$ BEGIN PERFORM set_config('app.tenant', '{tenant}', false); END $$; SET ROLE clerk";

    private static async Task<string?> StepAsync(NpgsqlConnection session, int n)
    {
        // Npgsql prepares a text once on each connection.
        await using var insert = new NpgsqlCommand(Insert, session) { Parameters = { new NpgsqlParameter<int> { TypedValue = n } } };
        await using var query = new NpgsqlCommand(Query, session);
        await insert.PrepareAsync();
        await query.PrepareAsync();
        await using (var transaction = await session.BeginTransactionAsync())
        {
            await insert.ExecuteNonQueryAsync();
            await transaction.CommitAsync();
        }

        return (string?)await query.ExecuteScalarAsync();
    }

    private static TenantClient OfProgram(string tenant, ProcessStartInfo start, Func<int, string> line)
    {
        start.RedirectStandardInput = start.RedirectStandardOutput = start.RedirectStandardError = true;
        var process = Process.Start(start)!;
        var errors = process.StandardError.ReadToEndAsync();
        return new TenantClient(tenant, StepInProgramAsync, EndAsync);

        async Task<string?> StepInProgramAsync(int n)
        {
            await process.StandardInput.WriteLineAsync(line(n));
            return await process.StandardOutput.ReadLineAsync() ?? throw new InvalidOperationException($"{tenant} ended: {await errors}");
        }

        async ValueTask EndAsync()
        {
            process.Kill();
            await process.WaitForExitAsync();
            process.Dispose();
        }
    }
}
