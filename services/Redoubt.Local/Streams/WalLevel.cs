using Npgsql;
using Redoubt.Control.Imports;
using Redoubt.Control.Status;
using Redoubt.Local.Children;
using Redoubt.Local.Hosting;

namespace Redoubt.Local.Streams;

/// <summary>Restarts computes for <c>wal_level = logical</c>, which a cluster needs while it has a stream, import or export.</summary>
internal static class WalLevel
{
    private const string Parameter = "wal_level", Logical = "logical";
    private static readonly TimeSpan StopTimeout = TimeSpan.FromSeconds(60), StartTimeout = TimeSpan.FromMinutes(3);
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(20);

    /// <summary>The computes that must restart to get the level: replicas first, because any of them may become the primary.</summary>
    public static async Task<List<ManagedProcess>> BelowAsync(
        ClusterHost host, string database, CancellationToken cancellation, IEnumerable<string>? limits = null)
    {
        var below = new List<ManagedProcess>();
        foreach (var replica in host.Processes.Followers)
        {
            await using var session = SuperuserSessions.ConnectionTo(replica, database);
            try
            {
                await session.OpenAsync(cancellation);
                below.AddRange(await IsLogicalAsync(session, limits, cancellation) ? [] : [replica]);
            }
            catch (NpgsqlException)
            {
                // A starting replica may have read the old parameters, so it restarts too. A stopped one reads the new ones at its start.
                below.AddRange(await replica.IsKeptAliveAsync() ? [replica] : []);
            }
        }

        await using var primary = await host.OpenPrimaryAsync(database, cancellation);
        return await IsLogicalAsync(primary, limits, cancellation) ? below : [.. below, host.Primary];
    }

    /// <summary>Restarts the computes that lack the level or an import's limits. The parameters file must have them already.</summary>
    /// <exception cref="CliException">The primary does not come back with it.</exception>
    public static async Task RaiseAsync(
        ClusterHost host, string database, CancellationToken cancellation, IEnumerable<string>? limits = null)
    {
        using var turn = await host.Changing.EnterAsync(cancellation);
        foreach (var compute in await BelowAsync(host, database, cancellation, limits))
        {
            compute.Note("restarting for wal_level = logical, which logical decoding needs");
            await compute.StopAsync(StopTimeout);
            cancellation.ThrowIfCancellationRequested();
            await compute.StartAsync();
            await AwaitReadyAsync(host, compute, compute == host.Primary ? StartTimeout : StopTimeout, cancellation);
        }

        await using var primary = await host.OpenPrimaryAsync(database, cancellation);
        if (!await IsLogicalAsync(primary, null, cancellation))
        {
            throw new CliException("The primary has restarted without wal_level = logical", $"see ./redoubt status {host.Options}");
        }
    }

    private static async Task<bool> IsLogicalAsync(NpgsqlConnection session, IEnumerable<string>? limits, CancellationToken cancellation)
    {
        var raised = (limits ?? []).Select(name => $" AND current_setting('{name}')::int >= {ImportParameters.Least(name)}");
        await using var show = new NpgsqlCommand($"SELECT current_setting('{Parameter}') = '{Logical}'{string.Concat(raised)}", session);
        return await show.ExecuteScalarAsync(cancellation) is true;
    }

    /// <summary>Waits until a compute is ready or has failed. A replica's failure is harmless; the primary's shows at login.</summary>
    private static async Task AwaitReadyAsync(ClusterHost host, ManagedProcess compute, TimeSpan timeout, CancellationToken cancellation)
    {
        async Task<bool> HasSettledAsync() =>
            await host.Status.SaysAsync(compute) is (_, ProcessStates.Ready or ProcessStates.Sleeping or ProcessStates.Failed)
            || compute.Failure is not null || !await compute.IsKeptAliveAsync();
        _ = await Polling.UntilAsync(HasSettledAsync, PollInterval, timeout, cancellation);
    }
}
