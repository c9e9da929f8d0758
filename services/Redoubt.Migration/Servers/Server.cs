using System.Collections.Concurrent;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography;
using Npgsql;
using Redoubt.Postgres.Queries;

namespace Redoubt.Migration.Servers;

/// <summary>Connects to the source or the target of an import or export, and explains connection errors.</summary>
/// <param name="role">What messages call it: <c>source</c> or <c>target</c>.</param>
/// <param name="connectionString">An Npgsql connection string. Its database serves questions about the whole server.</param>
public sealed class Server(string role, string connectionString)
{
    /// <summary>
    /// The startup options, which outrank the settings of a role or database. With them no timeout ends a long read, no policy hides a row,
    /// no user's function stands in for a built-in one, and equal values have equal text on every server. <c>redoubt.session_moves=off</c>
    /// makes a Redoubt gateway keep the session on the primary and out of its pools; other servers ignore it. The last option passes the
    /// fence of a cutover.
    /// </summary>
    private const string Options = "-c statement_timeout=0 -c lock_timeout=0 -c idle_in_transaction_session_timeout=0 "
        + "-c row_security=off -c search_path=pg_catalog,pg_temp -c default_transaction_read_only=off -c jit=off "
        + @"-c default_transaction_isolation=read\ committed -c standard_conforming_strings=on -c quote_all_identifiers=off "
        + "-c DateStyle=ISO,MDY -c IntervalStyle=postgres -c TimeZone=UTC -c extra_float_digits=3 -c bytea_output=hex "
        + "-c redoubt.session_moves=off -c local_preload_libraries=";

    private const string TransactionTimedOut = "25P04";

    /// <summary>
    /// By address: whether the server knows transaction_timeout. It is best lifted by a startup option, because a short timeout can end
    /// even the SET that lifts it. But servers before PostgreSQL 17 refuse that option.
    /// </summary>
    private static readonly ConcurrentDictionary<(string? Host, int Port), bool> KnowsTransactionTimeout = new();

    private readonly NpgsqlConnectionStringBuilder _settings = new(connectionString);

    public string Role => role;

    internal Skips Skips { get; init; } = Skips.None;

    /// <summary>Opens a session without timeouts. Every name outside <c>pg_catalog</c> needs its schema there.</summary>
    /// <param name="database">Null: that of the connection string.</param>
    /// <exception cref="CliException">The server cannot be reached, or refuses the login.</exception>
    public async Task<NpgsqlConnection> OpenAsync(string? database, CancellationToken cancellation)
    {
        bool isRecent = KnowsTransactionTimeout.GetValueOrDefault((_settings.Host, _settings.Port));
        try
        {
            try
            {
                return await ConnectAsync(database, isRecent, cancellation);
            }
            catch (PostgresException e) when (e.SqlState == (isRecent ? PostgresErrorCodes.UndefinedObject : TransactionTimedOut))
            {
                return await ConnectAsync(database, !isRecent, cancellation);
            }
        }
        catch (Exception e) when (e is NpgsqlException or SocketException or TimeoutException or IOException or AuthenticationException
            or CryptographicException or UnauthorizedAccessException or ArgumentException)
        {
            var (cause, advice) = Refusal(e, database ?? _settings.Database ?? _settings.Username);
            throw new CliException(cause, advice, inner: e);
        }
    }

    /// <summary>Runs work in a session of its own.</summary>
    /// <exception cref="CliException">The session cannot be opened, is lost, or a statement fails.</exception>
    public async Task<T> InSessionAsync<T>(string? database, Func<NpgsqlConnection, Task<T>> work, CancellationToken cancellation)
    {
        await using var connection = await OpenAsync(database, cancellation);
        try
        {
            return await work(connection);
        }
        catch (NpgsqlException e)
        {
            throw Failure(e, connection.Database);
        }
    }

    /// <summary>The sentence for a statement that failed in one of this server's databases.</summary>
    public CliException Failure(NpgsqlException error, string database) => error is PostgresException refused
        ? new($"A statement failed in database \"{database}\" of {this}: {refused.MessageText}.", advice: null, inner: error)
        : new($"The connection to {this} was lost", "check the server and the network, and try again.", inner: error);

    /// <summary>Such as <c>the source at db.example.com:5432</c>.</summary>
    public override string ToString() => _settings.Host is ['/' or '@', ..] ? $"the {role}"
        : FormattableString.Invariant($"the {role} at {_settings.Host}:{_settings.Port}");

    private async Task<NpgsqlConnection> ConnectAsync(string? database, bool isRecent, CancellationToken cancellation)
    {
        bool probes = _settings.Host is not ['/' or '@', ..] && (_settings.TcpKeepAlive || !_settings.ShouldSerialize("TCP Keepalive"));
        static int Seconds(int given, int usual) => given > 0 ? given : usual;
        var connection = new NpgsqlConnection(new NpgsqlConnectionStringBuilder(connectionString)
        {
            Database = database ?? _settings.Database,
            Options = $"{_settings.Options} {Options}{(isRecent ? " -c transaction_timeout=0" : "")}".Trim(),
            ApplicationName = _settings.ApplicationName ?? "redoubt_import",
            Pooling = false,
            CommandTimeout = 0,
            ["Server Compatibility Mode"] = "NoTypeLoading",

            // Without a timeout, only these notice a peer that has vanished.
            TcpKeepAlive = probes,
            TcpKeepAliveTime = probes ? Seconds(_settings.TcpKeepAliveTime, 15) : 0,
            TcpKeepAliveInterval = probes ? Seconds(_settings.TcpKeepAliveInterval, 5) : 0,
        }.ConnectionString);
        return await connection.SetUpAsync(async () =>
        {
            await connection.OpenAsync(cancellation);
            int major = connection.PostgreSqlVersion.Major;
            KnowsTransactionTimeout[(_settings.Host, _settings.Port)] = major >= 17;
            if (major >= 14)
            {
                string more = major >= 17 ? "SET transaction_timeout = 0; " : "";
                await connection.ExecuteAsync(more + "SET idle_session_timeout = 0", cancellation);
                await Skips.MarkAsync(connection, cancellation);
            }
        });
    }

    private (string Cause, string Advice) Refusal(Exception error, string? database)
    {
        string user = _settings.Username ?? "", subject = "T" + ToString()[1..];
        return error switch
        {
            PostgresException { SqlState: PostgresErrorCodes.InvalidPassword } =>
                ($"{subject} refused the password of user \"{user}\"", "correct the user name or the password in the URI."),
            PostgresException { SqlState: PostgresErrorCodes.InvalidCatalogName } =>
                ($"{subject} has no database \"{database}\"", "name one that exists."),
            PostgresException { SqlState: PostgresErrorCodes.InvalidAuthorizationSpecification } e =>
                ($"{subject} refused the login ({e.MessageText})", "check the role, the server's pg_hba.conf and the URI's sslmode."),
            PostgresException { SqlState: PostgresErrorCodes.InsufficientPrivilege } e =>
                ($"{subject} refused the session ({e.MessageText})", $"grant user \"{user}\" CONNECT on database \"{database}\"."),
            PostgresException e => ($"{subject} refused the session ({e.MessageText})", "fix that and try again."),
            _ when error.Message.StartsWith("No password has been provided", StringComparison.Ordinal) =>
                ($"{subject} asks for the password of user \"{user}\"", "put it into the URI."),
            _ when error.GetBaseException() is CryptographicException or FileNotFoundException or UnauthorizedAccessException
                or ArgumentException =>
                ($"A file for TLS to {this} cannot be used ({Cause(error)})", "check sslrootcert, sslcert and sslkey."),
            _ when error is AuthenticationException || error.InnerException is AuthenticationException
                || error.Message.Contains("SSL", StringComparison.Ordinal) =>
                ($"TLS to {this} failed ({Cause(error)})", "check sslmode and sslrootcert, also in PG* variables."),
            _ => ($"{subject} cannot be reached ({Cause(error)})", "check the URI's host and port, listen_addresses and the firewall."),
        };
    }

    /// <summary>The last sentence of the innermost error, which is the most specific.</summary>
    private static string Cause(Exception error) =>
        error.GetBaseException() is TimeoutException ? "no answer" : error.GetBaseException().Message.Split(". ")[^1].TrimEnd('.');
}
