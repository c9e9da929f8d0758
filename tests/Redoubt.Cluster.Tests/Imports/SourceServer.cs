using System.Collections.Concurrent;
using Npgsql;
using Redoubt.Local.Children;
using Redoubt.Local.Toolchain;
using Redoubt.Migration.Fencing;
using Redoubt.Verify;
using Redoubt.Wal;

namespace Redoubt.Cluster.Tests.Imports;

/// <summary>
/// A stock PostgreSQL that somebody moves from or to. It asks for passwords on 127.0.0.1, and has the superuser <c>postgres</c> and
/// <see cref="Admin"/>, who is none.
/// </summary>
internal sealed class SourceServer : IAsyncDisposable
{
    /// <summary>Has the rights of the first user of a hosted database.</summary>
    public const string Admin = "admin";

    /// <summary>Of both users. It needs escaping in a URI and in a connection string; tests search logs for its start, "s3cret".</summary>
    public const string Password = @"s3cret p@ss'w/\rd";

    private const string Roles = $"""
        ALTER ROLE postgres PASSWORD $${Password}$$;
        CREATE ROLE {Admin} LOGIN CREATEDB CREATEROLE REPLICATION BYPASSRLS PASSWORD $${Password}$$ IN ROLE pg_signal_backend, pg_monitor;
        ALTER DATABASE postgres OWNER TO {Admin};
        DO $$ BEGIN IF to_regrole('pg_create_subscription') IS NOT NULL THEN GRANT pg_create_subscription TO {Admin}; END IF; END $$;
        """;

    private static readonly ConcurrentDictionary<string, Lazy<Task<string>>> Templates = new();

    private readonly string _folder = Directory.CreateTempSubdirectory("redoubt-source-").FullName;
    private readonly Dictionary<string, string> _settings = new()
    {
        ["wal_level"] = "logical",
        ["fsync"] = "off",
        ["wal_retrieve_retry_interval"] = "200",
        ["max_prepared_transactions"] = "10",
    };

    private SourceServer(int major, string bin)
    {
        File.SetUnixFileMode(_folder, (UnixFileMode)0b111_101_101);
        Postgres = new StockPostgres((PgVersion)major, bin, Path.Combine(_folder, "pg")) { TcpPort = FreePorts.Take(1)[0] };
    }

    /// <summary>The process and its files. Its own sessions need PostgreSQL 17; use those of this class.</summary>
    public StockPostgres Postgres { get; }

    public int Port => Postgres.Port;

    /// <summary>The programs of a major version: Debian's 15, and conda-forge's others.</summary>
    public static async Task<string> BinAsync(int major)
    {
        string debian = $"/usr/lib/postgresql/{major}/bin";
        return major >= 17 ? await PostgresBinaries.EnsureAsync(major)
            : File.Exists(Path.Combine(debian, "initdb")) ? debian
            : await CondaAsync($"postgresql-{major}-source", $"postgresql={major}");
    }

    /// <summary>PostgreSQL 18 with PostGIS and pgvector. A cluster runs on it with <c>REDOUBT_PG_BIN_18</c>.</summary>
    public static Task<string> ExtendedBinAsync() => CondaAsync("postgresql-18-extended", "postgresql=18", "postgis", "pgvector");

    /// <param name="major">14 to 19.</param>
    /// <param name="settings">Such as <c>wal_level=replica</c>. The default level is logical, and fsync is off.</param>
    public static async Task<SourceServer> StartAsync(int major = 17, params string[] settings) =>
        await StartAsync(major, await BinAsync(major), settings);

    /// <summary>One of <see cref="ExtendedBinAsync"/>.</summary>
    public static async Task<SourceServer> StartExtendedAsync(params string[] settings) =>
        await StartAsync(18, await ExtendedBinAsync(), settings);

    /// <summary>What a user gives to <c>--from</c>.</summary>
    public string Uri(string user = "postgres", string database = "postgres", string password = Password) =>
        $"postgresql://{user}:{System.Uri.EscapeDataString(password)}@127.0.0.1:{Port}/{System.Uri.EscapeDataString(database)}";

    /// <summary>Npgsql's, without pooling.</summary>
    public string ConnectionString(string user = "postgres", string database = "postgres", string? password = Password) =>
        new NpgsqlConnectionStringBuilder
        {
            Host = "127.0.0.1",
            Port = Port,
            Username = user,
            Password = password,
            Database = database,
            Pooling = false,
            CommandTimeout = 0,
        }.ConnectionString;

    /// <summary>A session on the socket, where no role needs a password. It passes the fence of a cutover.</summary>
    public async Task<NpgsqlConnection> OpenAsync(string database = "postgres", string user = "postgres")
    {
        var settings = new NpgsqlConnectionStringBuilder(ConnectionString(user, database))
        {
            Host = Postgres.Folder,
            Options = LoginFence.Pass,
        };
        var connection = new NpgsqlConnection(settings.ConnectionString);
        await connection.OpenAsync();
        return connection;
    }

    public async Task ExecuteAsync(string sql, string database = "postgres", string user = "postgres")
    {
        await using var connection = await OpenAsync(database, user);
        await using var command = new NpgsqlCommand(sql, connection);
        await command.ExecuteNonQueryAsync();
    }

    public async Task<T> QueryAsync<T>(string sql, string database = "postgres")
    {
        await using var connection = await OpenAsync(database);
        await using var command = new NpgsqlCommand(sql, connection);
        return (T)(await command.ExecuteScalarAsync())!;
    }

    /// <summary>Stops it if it runs, and starts it on the same port, with these settings on top of the earlier ones.</summary>
    public async Task RestartAsync(params string[] settings)
    {
        await Postgres.StopAsync(fast: true, default);
        foreach (string[] setting in settings.Select(setting => setting.Split('=', 2)))
        {
            _settings[setting[0]] = setting[1];
        }

        await Postgres.StartAsync(_settings, default, waitForConnections: false);
        await Wait.UntilAsync("the stock server", AnswersAsync, describe: () => File.ReadAllTextAsync(Postgres.LogFile));
    }

    public async ValueTask DisposeAsync()
    {
        await Postgres.DisposeAsync();
        Directory.Delete(_folder, recursive: true);
    }

    private static async Task<SourceServer> StartAsync(int major, string bin, string[] settings)
    {
        string template = await Templates.GetOrAdd(bin, _ => new(() => SharedSetup.RunAsync(() => MakeTemplateAsync(major, bin)))).Value;
        var server = new SourceServer(major, bin);
        SharedFolders.Copy(template, server.Postgres.DataFolder);
        await server.RestartAsync(settings);
        return server;
    }

    private static async Task<string> MakeTemplateAsync(int major, string bin)
    {
        await using var server = new SourceServer(major, bin);
        await server.Postgres.InitDbAsync(checksums: true, default);
        await File.WriteAllTextAsync(
            Path.Combine(server.Postgres.DataFolder, "pg_hba.conf"),
            "local all,replication all trust\nhost all,replication all 127.0.0.1/32 scram-sha-256\n");
        await server.RestartAsync();
        await server.ExecuteAsync(Roles);
        await server.Postgres.StopAsync(fast: true, default);
        string template = Path.Combine(SharedFolders.Create(), "data");
        Directory.Move(server.Postgres.DataFolder, template);
        return template;
    }

    /// <summary>Installs among Redoubt's downloads, because PostgreSQL's user cannot enter root's cache.</summary>
    private static async Task<string> CondaAsync(string name, params string[] packages) =>
        Path.GetDirectoryName(await CondaForge.RequireAsync("initdb", Path.Combine(RepositoryLayout.Downloads, "tools", name), packages))!;

    private async Task<bool> AnswersAsync()
    {
        try
        {
            await using var connection = await OpenAsync();
            return true;
        }
        catch (NpgsqlException)
        {
            return false;
        }
    }
}
