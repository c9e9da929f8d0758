using System.Net.Sockets;
using Npgsql;
using Redoubt.Compute.Postgres;
using Redoubt.Control.Replicas;
using Redoubt.Postgres.Queries;

namespace Redoubt.Compute.Life;

/// <summary>Keeps a replica serving while Kubernetes takes its deleted or evicted pod out of the Services.</summary>
internal static partial class PodDrain
{
    /// <summary>The time for every node's kube-proxy to learn of the deletion. It rewrites its rules at most once a second.</summary>
    private static readonly TimeSpan Settling = TimeSpan.FromSeconds(5);

    /// <summary>Returns when the replica may stop.</summary>
    public static async Task RunAsync(AgentStatus status, ILogger logger, CancellationToken cancellation)
    {
        Draining(logger, ReplicaDrain.Limit.TotalSeconds);
        status.Agent?.Withdraw();
        bool isIdle = await ReplicaDrain.WaitAsync(Settling, end => CountAsync(status.Login, end), TimeProvider.System, cancellation)
            .ConfigureAwait(false);
        if (!isIdle)
        {
            StillBusy(logger);
        }
    }

    private static async Task<long?> CountAsync(AgentLogin? login, CancellationToken cancellation)
    {
        if (login is null)
        {
            return 0;
        }

        try
        {
            await using var connection = await login.OpenAsync(cancellation).ConfigureAwait(false);
            return await connection.ScalarAsync<long?>(ReplicaDrain.BusySessions, cancellation).ConfigureAwait(false);
        }
        catch (Exception e) when (e is NpgsqlException or LockedOutException or IOException or TimeoutException or SocketException)
        {
            return null;
        }
    }

    [LoggerMessage(Level = LogLevel.Information, Message = "Draining: sessions get up to {Seconds} s to finish their transactions")]
    private static partial void Draining(ILogger logger, double seconds);

    [LoggerMessage(Level = LogLevel.Warning, Message = "The drain has ended, and sessions that are still busy are terminated")]
    private static partial void StillBusy(ILogger logger);
}
