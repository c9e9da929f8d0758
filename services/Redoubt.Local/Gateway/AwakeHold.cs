using System.Diagnostics;
using Npgsql;
using Redoubt.Local.Clusters;
using Redoubt.Local.Requests;

namespace Redoubt.Local.Gateway;

/// <summary>Keeps the database from falling asleep between a command's direct sessions.</summary>
internal static class AwakeHold
{
    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(60);

    /// <summary>Wakes the database and opens a direct session, which keeps it awake until it is disposed.</summary>
    /// <returns>Null for a cluster that cannot sleep.</returns>
    /// <exception cref="CliException">It does not wake, or refuses the session.</exception>
    public static async Task<NpgsqlConnection?> OpenAsync(ClusterPaths paths, ClusterStatus status, CancellationToken cancellation)
    {
        for (var clock = Stopwatch.StartNew(); status.Endpoints?.Gateway is not null; await Task.Delay(20, cancellation))
        {
            _ = await ControlClient.AskAsync(paths, new ControlRequest.Wake(), cancellation);
            var session = new NpgsqlConnection(LocalDatabase.ConnectionString(status));
            try
            {
                await session.OpenAsync(cancellation);
                return session;
            }
            catch (NpgsqlException e)
            {
                await session.DisposeAsync();
                if (!e.IsTransient || clock.Elapsed > Deadline)
                {
                    throw new CliException($"The primary of {status.Name} accepts no session ({e.Message})", "see ./redoubt status.");
                }
            }
        }

        return null;
    }
}
