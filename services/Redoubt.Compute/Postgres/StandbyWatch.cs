using Npgsql;
using Redoubt.Control.Postgres;
using Redoubt.Processes;

namespace Redoubt.Compute.Postgres;

/// <summary>Reports in the status when commits wait for missing synchronous standbys. Opens no session if none is configured.</summary>
internal sealed class StandbyWatch(ServerFiles files, ServerSettings settings, AgentLogin login, ServerStatus status, ILogger logger)
{
    private const string Query = "SELECT (SELECT count(*) FROM pg_stat_replication WHERE sync_state IN ('sync', 'quorum')), "
        + "EXISTS (SELECT FROM pg_stat_activity WHERE wait_event = 'SyncRep')";

    private static readonly TimeSpan Period = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan QueryTimeout = TimeSpan.FromSeconds(10);

    /// <summary>The values of <c>synchronous_commit</c> with which only sessions that ask for it wait.</summary>
    private static readonly string[] WaitForNone = ["local", "off", "false", "no", "0"];

    public async Task LookAsync(CancellationToken cancellation)
    {
        string names = files.StandbyNames;
        string problem = string.IsNullOrWhiteSpace(names) || !await CommitsWaitAsync(names, cancellation).ConfigureAwait(false)
            ? ""
            : $"commits wait for a synchronous standby that is not connected ({SynchronousStandbys.Parameter} = {names}), "
                + "and Redoubt's replicas never count; remove the parameter, or start that standby";
        if (problem != status.StandbyProblem && (status.StandbyProblem = problem).Length > 0)
        {
            logger.Warn(problem);
        }
    }

    public async Task WatchAsync(CancellationToken stop)
    {
        while (true)
        {
            await Cadence.WaitAsync(Period, stop).ConfigureAwait(false);
            await LookAsync(stop).ConfigureAwait(false);
        }
    }

    private async Task<bool> CommitsWaitAsync(string names, CancellationToken cancellation)
    {
        using var timeout = cancellation.WithTimeout(QueryTimeout);
        try
        {
            await using var connection = await login.OpenAsync(timeout.Token).ConfigureAwait(false);
            await using var command = new NpgsqlCommand(Query, connection);
            await using var row = await command.ExecuteReaderAsync(timeout.Token).ConfigureAwait(false);
            await row.ReadAsync(timeout.Token).ConfigureAwait(false);
            string level = settings.InForce.GetValueOrDefault("synchronous_commit", "on");
            return row.GetInt64(0) < SynchronousStandbys.Needed(names)
                && (row.GetBoolean(1) || !WaitForNone.Contains(level, StringComparer.OrdinalIgnoreCase));
        }
        catch (Exception e) when (AgentLogin.IsFailure(e) || e is OperationCanceledException)
        {
            return status.StandbyProblem.Length > 0; // waiting commits may have taken every connection
        }
    }
}
