using System.Globalization;
using Npgsql;
using Redoubt.Compute.Postgres;
using Redoubt.Control.Status;
using Redoubt.Postgres.Queries;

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

    /// <summary>Refreshes the list once. A failure keeps the old list. Opens no session if no hold has disabled anything.</summary>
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
        catch (Exception e) when (AgentLogin.IsFailure(e) || e is OperationCanceledException)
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
        var rows = await connection.RowsAsync(Query, ReadIfHeld, cancellationToken).ConfigureAwait(false);
        return [.. rows.OfType<HeldSubscription>()];
    }

    private HeldSubscription? ReadIfHeld(NpgsqlDataReader row)
    {
        // The hold of an earlier release only disabled subscriptions, without marking them. Such a row is recognized by its xmin.
        bool isDisabledByHold = !row.GetBoolean(3) && record.Wrote(uint.Parse(row.GetString(0), CultureInfo.InvariantCulture));
        bool isDetached = row.GetBoolean(4);
        return isDetached || isDisabledByHold ? new HeldSubscription(row.GetString(1), row.GetString(2)) { Detached = isDetached } : null;
    }
}
