using System.Globalization;
using System.Net.Sockets;
using Npgsql;
using Redoubt.Compute.Postgres;
using Redoubt.Control.Status;

namespace Redoubt.Compute.Copies;

/// <summary>Keeps the list of held subscriptions in the status. A subscription leaves it when its owner reconnects or drops it.</summary>
internal sealed class HeldSubscriptions(HoldRecord record, AgentLogin login, ServerStatus status, ILogger logger)
{
    private const string Query =
        "SELECT s.xmin::text, d.datname::text, s.subname::text, s.subenabled, "
        + $"starts_with(s.subconninfo, '{SubscriptionHold.Marker}') IS TRUE FROM pg_catalog.pg_subscription s "
        + "JOIN pg_catalog.pg_database d ON d.oid = s.subdbid ORDER BY 2, 3";

    private static readonly TimeSpan Period = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan QueryTimeout = TimeSpan.FromSeconds(10);

    /// <summary>Reads the list once. A failure leaves the last one; it costs no session when no hold has disabled anything.</summary>
    public async Task LookAsync(CancellationToken cancellationToken)
    {
        if (!record.Holds.Any(hold => hold.End > hold.First))
        {
            status.HeldSubscriptions = [];
            return;
        }

        using var timeout = cancellationToken.WithTimeout(QueryTimeout);
        try
        {
            var held = await QueryAsync(timeout.Token).ConfigureAwait(false);
            if (held.Count > 0 && status.HeldSubscriptions is null)
            {
                logger.Warn(HeldSubscription.Describe(held));
            }

            status.HeldSubscriptions = held;
        }
        catch (Exception e) when (e is NpgsqlException or IOException or TimeoutException or SocketException or LockedOutException
            or Postgres.PostgresException or Pages.PageUnavailableException or OperationCanceledException)
        {
            // Clients may have taken every connection; the next look tries again.
        }
    }

    /// <summary>Reads the list every second, until it is empty or the server stops.</summary>
    public async Task WatchAsync(CancellationToken stop)
    {
        while (status.HeldSubscriptions is not [])
        {
            await Task.Delay(Period, stop).ConfigureAwait(false);
            await LookAsync(stop).ConfigureAwait(false);
        }
    }

    private async Task<List<HeldSubscription>> QueryAsync(CancellationToken cancellationToken)
    {
        await using var connection = await login.OpenAsync(cancellationToken).ConfigureAwait(false);
        await using var command = new NpgsqlCommand(Query, connection);
        await using var rows = await command.ExecuteReaderAsync(cancellationToken).ConfigureAwait(false);
        var held = new List<HeldSubscription>();
        while (await rows.ReadAsync(cancellationToken).ConfigureAwait(false))
        {
            // The hold of an earlier release only disabled them.
            var (isEnabled, isDetached) = (rows.GetBoolean(3), rows.GetBoolean(4));
            if (isDetached || (!isEnabled && record.Wrote(uint.Parse(rows.GetString(0), CultureInfo.InvariantCulture))))
            {
                held.Add(new HeldSubscription(rows.GetString(1), rows.GetString(2)) { Detached = isDetached });
            }
        }

        return held;
    }
}
