using System.Diagnostics;
using System.Globalization;
using Npgsql;
using Redoubt.Control.Environments;
using Redoubt.Control.Values;
using Redoubt.Local.Children;
using Redoubt.Local.Clusters;

namespace Redoubt.Local.Streams;

/// <summary>What the streams use of their cluster's supervisor.</summary>
/// <param name="Spec">The cluster as the supervisor has it now.</param>
/// <param name="Primary">The process that is the primary now. Its port is the same after a failover.</param>
/// <param name="Replicas">The replicas as they are now.</param>
/// <param name="Gateway">The gateway, if there is one now.</param>
/// <param name="Wake">Wakes a primary that sleeps.</param>
/// <param name="Changing">Held while computes come, go or change their roles.</param>
internal sealed record StreamHost(
    ClusterPaths Paths,
    Spawner Spawner,
    StatusReader Status,
    Func<ClusterSpec> Spec,
    Func<ManagedProcess> Primary,
    Func<IReadOnlyList<ManagedProcess>> Replicas,
    Func<ManagedProcess?> Gateway,
    Func<Task> Wake,
    SemaphoreSlim Changing)
{
    private static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(60), ConnectPause = TimeSpan.FromMilliseconds(50);

    public StreamFolder Folder { get; } = new(Paths);

    /// <summary>What names the cluster on the command line.</summary>
    public string Options => Paths.Options(Spec().Name);

    /// <summary>The cluster as its file has it now: <c>up</c> changes it while the cluster runs.</summary>
    public ClusterSpec Stored => ClusterSpec.Load(Paths.Spec) ?? Spec();

    /// <summary>A superuser's connection to a compute, not yet open. No timeout or search path of the database applies to it.</summary>
    public static NpgsqlConnection ConnectionTo(ManagedProcess compute, string database)
    {
        int port = int.Parse(compute.Is.Environment[Variables.Port], CultureInfo.InvariantCulture);
        string? passFile = ClusterLogins.PassFileOf(compute.Is.Environment[Variables.SuperuserPasswordFile]);
        return new NpgsqlConnection(new NpgsqlConnectionStringBuilder(LocalDatabase.ConnectionString(port, database, passFile))
        {
            Options = "-c search_path=pg_catalog -c statement_timeout=0 -c transaction_timeout=0 -c idle_session_timeout=0",
        }.ConnectionString);
    }

    /// <summary>Wakes the primary, and opens a session, which keeps it awake.</summary>
    /// <exception cref="CliException">The database does not exist, or takes no session.</exception>
    public async Task<NpgsqlConnection> OpenPrimaryAsync(string database, CancellationToken cancellation)
    {
        for (var clock = Stopwatch.StartNew(); ; await Task.Delay(ConnectPause, cancellation))
        {
            await Wake();
            var primary = Primary();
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
                    throw new CliException($"The primary of {Spec().Name} accepts no session ({why})", $"see ./redoubt status {Options}");
                }
            }
        }
    }
}
