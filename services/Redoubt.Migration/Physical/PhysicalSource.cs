using Npgsql;
using Npgsql.Replication;
using Redoubt.Migration.Servers;
using Redoubt.Postgres.Libpq;
using Redoubt.Postgres.Queries;
using Redoubt.Wal;

namespace Redoubt.Migration.Physical;

/// <summary>The source of a physical import: its sessions, and the slot that keeps its WAL.</summary>
public sealed class PhysicalSource
{
    private readonly string _connectionString;

    /// <param name="uri">A superuser's URI. Its database is not used.</param>
    /// <param name="volume">The id of the volume that is filled.</param>
    public PhysicalSource(Conninfo uri, string volume)
    {
        Name = NameOf(volume);
        _connectionString =
            new NpgsqlConnectionStringBuilder(uri.ToConnectionString()) { ApplicationName = uri.ApplicationName(Name) }.ConnectionString;
        Server = new Server("source", _connectionString);
    }

    /// <summary>The name of the slot, and the application name of every session.</summary>
    public string Name { get; }

    public Server Server { get; }

    /// <summary>The statement that drops a volume's slot by hand.</summary>
    public static string DropSlotSql(string volume) => $"SELECT pg_drop_replication_slot('{NameOf(volume)}');";

    /// <summary>A session in <c>postgres</c>; a long one in <c>template1</c> would make <c>CREATE DATABASE</c> fail.</summary>
    /// <exception cref="CliException">The server cannot be reached, or refuses the login.</exception>
    public async Task<NpgsqlConnection> OpenAsync(CancellationToken cancellation)
    {
        try
        {
            return await Server.OpenAsync("postgres", cancellation);
        }
        catch (CliException e) when (e.InnerException is PostgresException
        {
            SqlState: PostgresErrorCodes.ObjectNotInPrerequisiteState or PostgresErrorCodes.InvalidCatalogName,
        })
        {
            return await Server.OpenAsync("template1", cancellation); // the cutover has closed it, or the check will miss it
        }
    }

    /// <summary>A connection for the WAL stream.</summary>
    public async Task<PhysicalReplicationConnection> OpenReplicationAsync(CancellationToken cancellation)
    {
        var connection = new PhysicalReplicationConnection(_connectionString) { WalReceiverStatusInterval = TimeSpan.FromSeconds(1) };
        return await connection.SetUpAsync(() => connection.Open(cancellation));
    }

    /// <summary>Ends all other sessions of this import, so that no earlier agent holds the slot or commits a cutover, or throws.</summary>
    public async Task EndOtherSessionsAsync(NpgsqlConnection session, CancellationToken cancellation)
    {
        const string Others = "FROM pg_stat_activity WHERE split_part(application_name, ' ', 1) = $1 AND pid <> pg_backend_pid()";
        await session.ExecuteAsync($"SELECT pg_terminate_backend(pid) {Others}", cancellation, Name);
        for (int polls = 0; await session.ScalarAsync<bool>($"SELECT EXISTS (SELECT {Others})", cancellation, Name); polls++)
        {
            if (polls == 1000)
            {
                throw new CliException($"An earlier session of the import does not end on {Server}", "look at pg_stat_activity.");
            }

            await Task.Delay(5, cancellation);
        }
    }

    /// <summary>Creates the slot if it is missing, as after a failover. The WAL stream fails if that has left a gap.</summary>
    /// <returns>Whether it was missing.</returns>
    public async Task<bool> EnsureSlotAsync(NpgsqlConnection session, CancellationToken cancellation)
    {
        const string Slot = "FROM pg_replication_slots WHERE slot_name = $1";
        await session.ExecuteAsync($"SELECT pg_drop_replication_slot(slot_name) {Slot} AND wal_status = 'lost'", cancellation, Name);
        const string Create = $"SELECT pg_create_physical_replication_slot($1::name, true)::text WHERE NOT EXISTS (SELECT {Slot})";
        return await session.ScalarAsync<string>(Create, cancellation, Name) is not null;
    }

    /// <summary>Ends the import's sessions and drops its slot, which is all that it has on the source.</summary>
    public async Task DropSlotAsync(CancellationToken cancellation)
    {
        await using var session = await OpenAsync(cancellation);
        await EndOtherSessionsAsync(session, cancellation);
        await session.ExecuteAsync(
            "SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots WHERE slot_name = $1", cancellation, Name);
    }

    /// <summary>How far the source has flushed its WAL.</summary>
    public static async Task<Lsn> FlushedAsync(NpgsqlConnection session, CancellationToken cancellation) =>
        Lsn.Parse(await session.ScalarAsync<string>("SELECT pg_current_wal_flush_lsn()::text", cancellation));

    /// <exception cref="CliException">The session is on another database system, or on a standby.</exception>
    public async Task RequireSystemAsync(NpgsqlConnection session, ulong system, CancellationToken cancellation)
    {
        const string Same = "SELECT system_identifier = $1 AND NOT pg_is_in_recovery() FROM pg_control_system()";
        if (!await session.ScalarAsync<bool>(Same, cancellation, (long)system))
        {
            throw new CliException($"The import's primary is not {Server} any more", "make the URI lead to that primary.");
        }
    }

    private static string NameOf(string volume) => $"{Scope.OwnSchema}_{volume.Replace("-", "", StringComparison.Ordinal)}";
}
