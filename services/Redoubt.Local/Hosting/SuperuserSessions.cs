using System.Diagnostics;
using Npgsql;
using Redoubt.Control.Environments;
using Redoubt.Control.Values;
using Redoubt.Local.Children;
using Redoubt.Local.Clusters;

namespace Redoubt.Local.Hosting;

/// <summary>Opens the supervisor's own superuser sessions on its computes.</summary>
internal static class SuperuserSessions
{
    private static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(60), ConnectPause = TimeSpan.FromMilliseconds(50);

    /// <summary>A superuser's connection to a compute, not yet open. No timeout or search path of the database applies to it.</summary>
    public static NpgsqlConnection ConnectionTo(ManagedProcess compute, string database)
    {
        int port = compute.Is.Port;
        string? passFile = ClusterLogins.PassFileOf(compute.Is.Environment[Variables.SuperuserPasswordFile]);
        return new NpgsqlConnection(new NpgsqlConnectionStringBuilder(LocalDatabase.ConnectionString(port, database, passFile))
        {
            Options = "-c search_path=pg_catalog -c statement_timeout=0 -c transaction_timeout=0 -c idle_session_timeout=0",
        }.ConnectionString);
    }

    /// <summary>Wakes the primary, and opens a session, which keeps it awake.</summary>
    /// <exception cref="CliException">The database does not exist, or takes no session.</exception>
    public static async Task<NpgsqlConnection> OpenPrimaryAsync(this ClusterHost host, string database, CancellationToken cancellation)
    {
        for (var clock = Stopwatch.StartNew(); ; await Task.Delay(ConnectPause, cancellation))
        {
            await host.WakeAsync();
            var primary = host.Primary;
            var session = ConnectionTo(primary, database);
            try
            {
                await session.OpenAsync(cancellation);
                return session;
            }
            catch (NpgsqlException e)
            {
                await session.DisposeAsync();
                if (e is PostgresException { SqlState: PostgresErrorCodes.InvalidCatalogName })
                {
                    throw new CliException($"The database {UserText.Quote(database)} does not exist", "name another one with --database.");
                }

                if (!e.IsTransient || clock.Elapsed > ConnectTimeout || primary.Failure is not null || !await primary.IsKeptAliveAsync())
                {
                    string why = (e as PostgresException)?.MessageText ?? e.Message;
                    throw new CliException(
                        $"The primary of {host.Spec.Name} accepts no session ({why})", $"see ./redoubt status {host.Options}");
                }
            }
        }
    }
}
