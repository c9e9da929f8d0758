using System.Net.Sockets;
using Npgsql;

namespace Redoubt.Compute.Postgres;

/// <summary>
/// The agent's own connections: as superuser, over the socket that only it can reach, and shielded from everything that was set for roles and databases.
/// Whether a superuser is still called postgres, and a database too, is found out by trying; the names come from <see cref="CatalogNames"/>.
/// </summary>
/// <param name="files">Where the socket is.</param>
/// <param name="port">In its name.</param>
/// <param name="names">Names of superusers and databases.</param>
public sealed class AgentLogin(ServerFiles files, int port, CatalogNames names)
{
    /// <summary>Of the agent's sessions.</summary>
    public const string ApplicationName = "redoubt agent";

    private static readonly string[] NoSuchRole = ["28000", "42501"];
    private static readonly string[] NoSuchDatabase = ["3D000", "55000"];
    private string _role = "postgres";
    private string _database = "postgres";

    /// <summary>The superuser that logged in last.</summary>
    public string Role => _role;

    /// <summary>The database that it logged in to.</summary>
    public string Database => _database;

    /// <summary>Whether an exception of a login or a statement means that PostgreSQL cannot be asked now.</summary>
    public static bool IsFailure(Exception e) => e is NpgsqlException or IOException or SocketException or TimeoutException
        or LockedOutException or PostgresException or Pages.PageUnavailableException;

    /// <summary>Logs in.</summary>
    /// <exception cref="LockedOutException">Nobody is let in.</exception>
    /// <exception cref="NpgsqlException">It fails for another reason, such as too many clients; later it may not.</exception>
    public async Task<NpgsqlConnection> OpenAsync(CancellationToken cancellationToken)
    {
        IReadOnlyList<string> roles = [_role], databases = [_database];
        bool knowsRoles = false, knowsDatabases = false;
        string refusal = "";
        for (int r = 0, d = 0; r < roles.Count && d < databases.Count;)
        {
            try
            {
                var connection = await ConnectAsync(roles[r], databases[d], cancellationToken).ConfigureAwait(false);
                (_role, _database) = (roles[r], databases[d]);
                return connection;
            }
            catch (Npgsql.PostgresException e) when (NoSuchRole.Contains(e.SqlState))
            {
                refusal = e.MessageText;
                if (!knowsRoles)
                {
                    (roles, knowsRoles, r) = (await Task.Run(names.Superusers, cancellationToken).ConfigureAwait(false), true, -1);
                }

                r++;
            }
            catch (Npgsql.PostgresException e) when (NoSuchDatabase.Contains(e.SqlState))
            {
                refusal = e.MessageText;
                if (!knowsDatabases)
                {
                    (databases, knowsDatabases, d) = (await Task.Run(names.Databases, cancellationToken).ConfigureAwait(false), true, -1);
                }

                d++;
            }
        }

        throw new LockedOutException($"no superuser can log in to any database: {refusal}");
    }

    /// <summary>Logs in to a certain database, as the superuser who logged in last.</summary>
    /// <exception cref="NpgsqlException">It fails.</exception>
    public Task<NpgsqlConnection> OpenInAsync(string database, CancellationToken cancellationToken) =>
        ConnectAsync(_role, database, cancellationToken);

    /// <summary>Like <see cref="OpenInAsync"/>, but errors have their DETAIL. It may quote rows, so show it with care.</summary>
    public Task<NpgsqlConnection> OpenWithDetailsAsync(string database, CancellationToken cancellationToken) =>
        ConnectAsync(ConnectionString(_role, database) + ";Include Error Detail=true", cancellationToken);

    /// <summary>Logs in as a role that is no superuser, and so needs <paramref name="options"/> of its own.</summary>
    /// <exception cref="NpgsqlException">It fails.</exception>
    internal Task<NpgsqlConnection> OpenAsAsync(string role, string database, string options, CancellationToken cancellationToken)
    {
        // A cancellation closes the connection at once, because a user's function may ignore the request.
        var settings = new NpgsqlConnectionStringBuilder(ConnectionString(role, database)) { Options = options, CancellationTimeout = -1 };
        return ConnectAsync(settings.ConnectionString, cancellationToken);
    }

    private Task<NpgsqlConnection> ConnectAsync(string role, string database, CancellationToken cancellationToken) =>
        ConnectAsync(ConnectionString(role, database), cancellationToken);

    private Task<NpgsqlConnection> ConnectAsync(string connectionString, CancellationToken cancellationToken)
    {
        var connection = new NpgsqlConnection(connectionString);
        return files.OwnSessions.CountAsync(() => connection.SetUpAsync(() => connection.OpenAsync(cancellationToken)));
    }

    // Npgsql need not read the catalogue of types, which would fetch half of it from storage at every start.
    internal string ConnectionString(string role, string database) => new NpgsqlConnectionStringBuilder
    {
        Host = files.SocketFolder, Port = port, Username = role, Database = database, Pooling = false, Timeout = 300, CommandTimeout = 0,
        ApplicationName = ApplicationName, Options = SessionSettings.ForConnection(role), ["Server Compatibility Mode"] = "NoTypeLoading",
    }.ConnectionString;
}
