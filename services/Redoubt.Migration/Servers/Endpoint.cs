using System.Globalization;
using Npgsql;
using Redoubt.Postgres.Libpq;

namespace Redoubt.Migration.Servers;

/// <summary>Opens the import's sessions on one side: the cluster or the other server, as the source or the target.</summary>
internal sealed class Endpoint
{
    /// <summary>The application name of the import's own sessions, which a cutover does not end.</summary>
    public const string ApplicationName = "redoubt_import";

    private const string Options = "-c role=none -c synchronous_commit=local -c xmloption=content" + Cents;

    /// <summary>The text of a value of type money depends on the locale.</summary>
    private const string Cents = " -c lc_monetary=C";

    private readonly NpgsqlConnectionStringBuilder _settings;

    /// <param name="role"><c>source</c> or <c>target</c>.</param>
    /// <param name="skips">The objects that the user leaves out, which the sessions do not count as the user's.</param>
    public Endpoint(string role, string connectionString, Conninfo? uri, Skips skips)
    {
        _settings = new(connectionString) { ApplicationName = uri?.ApplicationName(ApplicationName) ?? ApplicationName };
        _settings.Options = $"{_settings.Options} {Options}".Trim();
        Server = new Server(role, _settings.ConnectionString) { Skips = skips };
        Uri = uri;
    }

    public Server Server { get; }

    /// <summary>The other server's URI; null for the cluster.</summary>
    public Conninfo? Uri { get; }

    /// <summary>Where PostgreSQL's user has the password or a TLS file, relative to the data directory. No base backup has it.</summary>
    public static string PrivateFile(string name) => $"pg_stat_tmp/import.{name}";

    /// <summary>The startup options of a WAL sender, so that neither a timeout of a role or database nor a fence stops it.</summary>
    public static string SenderOptions(int major) =>
        "-c statement_timeout=0 -c lock_timeout=0 -c idle_in_transaction_session_timeout=0 -c idle_session_timeout=0 -c role=none "
        + "-c default_transaction_read_only=off -c local_preload_libraries=" + Cents + (major >= 17 ? " -c transaction_timeout=0" : "");

    /// <summary>A session whose DDL fires no event trigger, if the user has the right. The agent's own sessions fire none.</summary>
    public async Task<NpgsqlConnection> OpenAsync(string? database, CancellationToken cancellation)
    {
        const string Quiet = "SELECT set_config('session_replication_role', 'replica', false) FROM pg_event_trigger LIMIT 1";
        var connection = await Server.OpenAsync(database, cancellation);
        return await connection.SetUpAsync(() => Uri is null ? Task.CompletedTask : connection.TryAsync(Quiet, cancellation));
    }

    /// <summary>A session that has the server's own defaults, except for timeouts.</summary>
    public async Task<NpgsqlConnection> OpenAsApplicationAsync(string database, CancellationToken cancellation)
    {
        int major = await Server.InSessionAsync(database, session => Task.FromResult(session.PostgreSqlVersion.Major), cancellation);
        return await OpenWithAsync(database, SenderOptions(major).Replace(Cents, "", StringComparison.Ordinal), cancellation);
    }

    /// <summary>Opens a session as an ordinary client would, without the option that passes a login fence.</summary>
    public Task<NpgsqlConnection> OpenAsClientAsync(string database, CancellationToken cancellation) =>
        OpenWithAsync(database, "-c role=none", cancellation);

    /// <summary>A session in a database that is not this one, which is about to be dropped or may be missing.</summary>
    public Task<NpgsqlConnection> OpenBesideAsync(string database, CancellationToken cancellation) =>
        OpenAsync(database == "template1" ? "postgres" : "template1", cancellation);

    /// <summary>Opens a session, or returns null if the database does not exist or takes no connections.</summary>
    public async Task<NpgsqlConnection?> OpenIfThereAsync(string database, CancellationToken cancellation)
    {
        try
        {
            return await OpenAsync(database, cancellation);
        }
        catch (CliException e) when (e.InnerException is PostgresException
        {
            SqlState: PostgresErrorCodes.InvalidCatalogName or PostgresErrorCodes.ObjectNotInPrerequisiteState,
        })
        {
            return null;
        }
    }

    /// <summary>Npgsql's connection string for a replication connection.</summary>
    public string ForReplication(string database, int major) => new NpgsqlConnectionStringBuilder(_settings.ConnectionString)
    {
        Database = database,
        CommandTimeout = 0,
        Options = $"{_settings.Options} {SenderOptions(major)}",
    }.ConnectionString;

    /// <summary>libpq's connection string for a process in the cluster's data directory, without the password.</summary>
    public string ToConninfo(string database, string application, string options)
    {
        var uri = Uri ?? Conninfo.Parse(Conninfo.Join(
            [("host", _settings.Host!), ("port", _settings.Port.ToString(CultureInfo.InvariantCulture)), ("user", _settings.Username!)]));
        return uri.Files.Aggregate(uri, (moved, file) => moved.With(file.Parameter, PrivateFile(file.Parameter)))
            .With("application_name", uri.ApplicationName(application)).With("connect_timeout", uri["connect_timeout"] ?? "10")
            .With("options", $"{uri["options"]} {options}".Trim()).ToConninfo(database);
    }

    private async Task<NpgsqlConnection> OpenWithAsync(string database, string options, CancellationToken cancellation)
    {
        var connection = new NpgsqlConnection(new NpgsqlConnectionStringBuilder(_settings.ConnectionString)
        {
            Database = database,
            Pooling = false,
            Options = $"{Uri?["options"]} {options}".Trim(),
        }.ConnectionString);
        await connection.OpenAsync(cancellation);
        return connection;
    }
}
