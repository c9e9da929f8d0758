using System.Globalization;
using Npgsql;
using Redoubt.Control.Environments;
using Redoubt.Control.History;
using Redoubt.Control.Values;
using Redoubt.History.Servers;
using Redoubt.Postgres.Queries;

namespace Redoubt.History.Past;

/// <summary>Finds a database of the live cluster. Superusers and databases can be renamed, so it also tries their past names.</summary>
/// <param name="bin">Folder with PostgreSQL's programs.</param>
internal sealed class LiveCluster(HistoryEnvironment live, string bin, PastServers past, HistoryRequest request)
{
    /// <summary>The timeout is long, because a sleeping primary has to start first.</summary>
    private const int ConnectTimeoutSeconds = 60;

    /// <summary>A temporary branch of the present stands in for the cluster.</summary>
    public bool IsRehearsal { get; init; }

    /// <summary>Finds a database under its present name. It wakes a sleeping primary.</summary>
    /// <exception cref="HistoryException">It is gone or closed, or the cluster cannot be reached or takes no writes.</exception>
    public Task<Database> FindAsync(uint oid, CancellationToken cancellation) => FindAsync(oid, avoided: null, cancellation);

    /// <summary>Finds a database other than the named one. A session there can create or rename the named one.</summary>
    /// <exception cref="HistoryException">The cluster cannot be reached or takes no writes.</exception>
    public Task<Database> BesideAsync(string name, CancellationToken cancellation) => FindAsync(oid: null, name, cancellation);

    private async Task<Database> FindAsync(uint? oid, string? avoided, CancellationToken cancellation)
    {
        try
        {
            var known = new List<(uint Oid, string Name)>();
            foreach (var server in past.Opened)
            {
                known.AddRange(await server.DatabasesAsync(cancellation));
            }

            string[] names =
                [.. known.Where(d => d.Oid == oid).Select(d => d.Name), "postgres", live.Database ?? "postgres", "template1"];
            var (entered, session) = await EnterAsync(
                [.. names.Union(known.Select(d => d.Name)).Where(name => name != avoided)], cancellation);
            await using (session)
            {
                var database = entered with { Name = await NameAsync(session, oid, known.Find(d => d.Oid == oid).Name, cancellation) };
                if (request.Writes)
                {
                    await Database.RequireUnfencedAsync(session, database.Name, cancellation);
                    await RequireWritableAsync(database, cancellation);
                }

                return database with { IsWritten = request.Writes };
            }
        }
        catch (NpgsqlException e)
        {
            string reason = e is PostgresException refused ? refused.MessageText : e.Message;
            throw new HistoryException(
                $"The cluster does not take a superuser's connection at {live.LiveHost}:{live.LivePort} ({reason.TrimEnd('.')})",
                $"see {request.Advice("status")}.", e);
        }
    }

    private async Task<(Database, NpgsqlConnection)> EnterAsync(string[] databases, CancellationToken cancellation)
    {
        string[] users = [.. past.Opened.Select(server => server.Superuser).Prepend(live.LiveUser ?? "postgres").Distinct()];
        var standIn = IsRehearsal ? await past.PresentAsync().WaitAsync(cancellation) : null;
        int user = 0, name = 0;
        while (true)
        {
            var database = standIn?.Database(databases[name]) ?? new Database(ConnectionString(users[user]), bin, databases[name]);
            try
            {
                return (database, await database.OpenAsync(cancellation));
            }
            catch (PostgresException e) when (e.SqlState is "28000" or "28P01" or "42501" && user + 1 < users.Length)
            {
                user++; // this role cannot log in
            }
            catch (PostgresException e) when (e.SqlState is "3D000" or "55000" && name + 1 < databases.Length)
            {
                name++; // this database is missing or closed
            }
        }
    }

    private async Task<string> NameAsync(NpgsqlConnection session, uint? oid, string? earlier, CancellationToken cancellation)
    {
        if (await session.ScalarAsync<bool>("SELECT pg_is_in_recovery()", cancellation))
        {
            throw new HistoryException(
                "This is a standby cluster, which takes no writes", "run the command on the cluster that it follows.");
        }

        if (oid is null)
        {
            return session.Database;
        }

        string number = oid.Value.ToString(CultureInfo.InvariantCulture);
        if (earlier is not null && await session.ScalarAsync<bool>(
            $"SELECT EXISTS (SELECT FROM pg_database WHERE datname::text = $1 AND oid <> '{number}')", cancellation, earlier))
        {
            throw HistoryException.WithRemedies($"Database {UserText.Quote(earlier)} has been replaced by another of that name since.");
        }

        var rows = await session.RowsAsync(
            $"SELECT datname::text, datallowconn FROM pg_database WHERE oid = '{number}' AND datconnlimit <> -2",
            row => (Name: row.GetString(0), IsOpen: row.GetBoolean(1)),
            cancellation);
        return rows switch
        {
            [{ IsOpen: true } open] => open.Name,
            [var closed] => throw new HistoryException(
                $"Database {UserText.Quote(closed.Name)} takes no connections", "allow them with ALTER DATABASE … ALLOW_CONNECTIONS true."),
            _ => throw HistoryException.WithRemedies(
                $"Database {(earlier is null ? $"with OID {number}" : UserText.Quote(earlier))} has been dropped since."),
        };
    }

    /// <summary>An import and a cutover lock a database with a default that our own sessions override.</summary>
    private async Task RequireWritableAsync(Database database, CancellationToken cancellation)
    {
        var settings = new NpgsqlConnectionStringBuilder(database.ConnectionString)
        {
            Database = database.Name,
            ApplicationName = Database.ApplicationName,
        };
        settings.Options += " -c event_triggers=off -c statement_timeout=0 -c search_path=pg_catalog,pg_temp -c local_preload_libraries=";
        await using var session = new NpgsqlConnection(settings.ConnectionString);
        await session.OpenAsync(cancellation);
        const string IsLocked = "SELECT setting = 'on' AND source NOT IN ('user', 'database user') "
            + "FROM pg_settings WHERE name = 'default_transaction_read_only'";
        if (await session.ScalarAsync<bool>(IsLocked, cancellation))
        {
            throw new HistoryException(
                $"Database {UserText.Quote(database.Name)} is read-only, as during an import",
                "finish that, or turn default_transaction_read_only off.");
        }
    }

    private string ConnectionString(string user)
    {
        string password = request.BranchPassword
            ?? (live.LivePasswordFile is { } file && File.Exists(file) ? File.ReadAllText(file).TrimEnd('\r', '\n') : "");
        return new NpgsqlConnectionStringBuilder
        {
            Host = live.LiveHost,
            Port = live.LivePort,
            Username = user,
            Options = request.Branch is null ? null : $"-c redoubt.branch={request.Branch}",
            Password = password.Length == 0 ? null : password,
            SslMode = password.Length == 0 ? SslMode.Allow : SslMode.Prefer,
            GssEncryptionMode = GssEncryptionMode.Disable,
            Timeout = ConnectTimeoutSeconds,
            Pooling = false,
            ["Server Compatibility Mode"] = "NoTypeLoading",
        }.RequireProof(live.LiveTlsDir).ConnectionString;
    }
}
