using System.Diagnostics;
using System.Globalization;
using Npgsql;
using Redoubt.Gateway.Tests.Harness;
using Redoubt.Local.Toolchain;

namespace Redoubt.Gateway.Tests.Pooling;

/// <summary>
/// Drivers with their default options, through a pool of two beside competing clients. Each program of <c>Clients</c> uses four
/// connections in turn, checks that each has its own state, and prints <c>ok</c>.
/// </summary>
[Full]
public sealed class DriverTests(DriverTests.Server shared) : IClassFixture<DriverTests.Server>
{
    private const int Major = 18;
    private const string Python = "/usr/bin/python3";
    private const string PythonPackages = "/usr/lib/python3/dist-packages";
    private const string JdbcDriver = "/usr/share/java/postgresql.jar";

    private static readonly string NodePackages = Path.Combine(
        Environment.GetEnvironmentVariable("XDG_CACHE_HOME")
            ?? Path.Combine(Environment.GetFolderPath(Environment.SpecialFolder.UserProfile), ".cache"),
        "redoubt/node-postgres/node_modules");

    [Theory]
    [InlineData("psycopg")]
    [InlineData("asyncpg")]
    public Task A_python_driver_needs_no_option(string driver)
    {
        Assert.SkipUnless(Directory.Exists($"{PythonPackages}/{driver}"), $"{driver} is missing; install python3-{driver}");
        return PassesAsync(Python, $"with_{driver}.py");
    }

    [Fact]
    public Task Pgjdbc_needs_no_option()
    {
        Assert.SkipUnless(
            File.Exists(JdbcDriver) && File.Exists("/usr/bin/javac"),
            "the JDK or its PostgreSQL driver is missing; install default-jdk-headless and libpostgresql-jdbc-java");
        return PassesAsync("java", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-cp", JdbcDriver, "WithPgjdbc.java");
    }

    [Fact]
    public Task Node_postgres_needs_no_option()
    {
        Assert.SkipUnless(
            Directory.Exists($"{NodePackages}/pg"),
            $"node-postgres is missing; run npm install --prefix {Path.GetDirectoryName(NodePackages)} pg");
        return PassesAsync("node", "with_node_postgres.js");
    }

    [Fact]
    public async Task Pg_dump_writes_what_it_does_on_a_direct_connection_and_pg_restore_loads_it()
    {
        var server = await shared.GetAsync();
        string bin = await PostgresBinaries.EnsureAsync(Major), file = Path.Combine(server.Database.Server.Folder, "dump");
        await server.Database.ExecuteAsync(
            """
            create schema dumped authorization app; grant create on database postgres to app; set role app;
            create type dumped.mood as enum ('sad', 'fine');
            create table dumped.t (id serial primary key, at timestamptz, mood dumped.mood, note text);
            insert into dumped.t (at, mood, note) select '2003-02-01 04:05+00', 'fine', 'é' || n from generate_series(1, 5000) n;
            create function dumped.f() returns bigint language sql as 'select count(*) from dumped.t'; reset role
            """);
        string[] dump = ["--schema=dumped", "--restrict-key=same"];
        string expected = await RunAsync(server.Database.Server.Port, $"{bin}/pg_dump", dump);
        await server.BesideCompetitorsAsync("app", async () =>
        {
            await RunAsync(server.Gateway.Port, $"{bin}/pg_dump", "--schema=dumped", "--format=custom", $"--file={file}");
            await RunAsync(server.Gateway.Port, $"{bin}/pg_restore", "--clean", "--jobs=3", "--dbname=postgres", file);
            Assert.Equal(expected, await RunAsync(server.Gateway.Port, $"{bin}/pg_dump", dump));
        });
    }

    [Fact]
    public async Task Npgsql_needs_no_option()
    {
        var server = await shared.GetAsync();
        await using var source = NpgsqlDataSource.Create(
            $"Host=127.0.0.1;Port={server.Gateway.Port};Username=app;Password={TestDatabase.Password};Database=postgres");
        await server.BesideCompetitorsAsync("app", () => Task.WhenAll(Enumerable.Range(0, 4).Select(UseAsync)));

        // Npgsql's own pool resets a connection that comes back, and keeps its prepared statements.
        async Task UseAsync(int number)
        {
            for (int round = 0; round < 8; round++)
            {
                await using var connection = await source.OpenConnectionAsync();
                Assert.Equal("", await ScalarAsync(connection, "select coalesce(current_setting('app.tenant', true), '')"));
                await ScalarAsync(connection, $"set app.tenant = t{number}; set time zone {number}");
                await using var prepared = new NpgsqlCommand($"select current_setting('app.tenant') || $1 || {number}", connection);
                prepared.Parameters.Add(new NpgsqlParameter<string> { TypedValue = "/" });
                await prepared.PrepareAsync();
                object? id = await ScalarAsync(connection, $"insert into notes (tenant) values ({number}) returning id");
                await Assert.ThrowsAsync<PostgresException>(() => ScalarAsync(connection, "set app.tenant = lost; select 1 / 0"));
                Assert.Equal(id, await ScalarAsync(connection, "select lastval()"));
                await using (var import = await connection.BeginBinaryImportAsync("copy notes (tenant) from stdin (format binary)"))
                {
                    await import.WriteRowAsync(default, number);
                    Assert.Equal(1UL, round % 2 == 0 ? await import.CompleteAsync() : 1);
                }

                await using (var transaction = await connection.BeginTransactionAsync())
                {
                    await ScalarAsync(connection, "set app.tenant = lost");
                    await transaction.RollbackAsync();
                }

                Assert.Equal($"t{number}/{number}", await prepared.ExecuteScalarAsync());
                Assert.Equal(connection.ProcessID, await ScalarAsync(connection, "select pg_backend_pid()"));
                Assert.Equal(connection.PostgresParameters["TimeZone"], await ScalarAsync(connection, "show timezone"));
            }
        }

        static async Task<object?> ScalarAsync(NpgsqlConnection connection, string sql)
        {
            await using var command = new NpgsqlCommand(sql, connection);
            return await command.ExecuteScalarAsync();
        }
    }

    /// <returns>What the program has printed.</returns>
    private static async Task<string> RunAsync(int port, string program, params string[] arguments)
    {
        var start = new ProcessStartInfo(program, arguments)
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            WorkingDirectory = Path.Combine(AppContext.BaseDirectory, "Pooling/Clients"),
            Environment =
            {
                ["PGHOST"] = "127.0.0.1",
                ["PGPORT"] = port.ToString(CultureInfo.InvariantCulture),
                ["PGUSER"] = "app",
                ["PGPASSWORD"] = TestDatabase.Password,
                ["PGDATABASE"] = "postgres",
                ["NODE_PATH"] = NodePackages,
            },
        };
        using var process = Process.Start(start)!;
        var (output, errors) = (process.StandardOutput.ReadToEndAsync(), process.StandardError.ReadToEndAsync());
        try
        {
            await Wait.ForAsync($"{program} to end", process.WaitForExitAsync());
        }
        finally
        {
            process.Kill();
        }

        Assert.True(process.ExitCode == 0, await errors);
        return await output;
    }

    private async Task PassesAsync(string program, params string[] arguments)
    {
        var server = await shared.GetAsync();
        await server.BesideCompetitorsAsync(
            "app", async () => Assert.Equal("ok\n", await RunAsync(server.Gateway.Port, program, arguments)), tls: program != "node");
        Assert.Equal(0, server.Gateway.Metrics.FailedHandovers.Value);
    }

    /// <summary>Starts on first use.</summary>
    public sealed class Server : IAsyncDisposable
    {
        private PooledServer? _server;

        public ValueTask DisposeAsync() => _server?.DisposeAsync() ?? default;

        /// <summary>With an empty table <c>notes</c>.</summary>
        internal async Task<PooledServer> GetAsync()
        {
            _server ??= await SharedSetup.RunAsync(() => PooledServer.StartAsync(Major));
            await _server.Database.ExecuteAsync(
                "drop table if exists notes; create table notes (id bigserial, tenant int); alter table notes owner to app");
            return _server;
        }
    }
}
