using Redoubt.Compute.Collations;
using Redoubt.Compute.Copies;
using Redoubt.Compute.Imports;
using Redoubt.Compute.Life;
using Redoubt.Compute.Postgres;
using Redoubt.Compute.Upgrades;
using Redoubt.Migration.Logical;

namespace Redoubt.Compute.Primary;

/// <summary>The agent's background work in a ready PostgreSQL: rebuilds, statistics, imports and periodic checks.</summary>
internal sealed class ServerMaintenance(RunContext run, PreparedServer server, AgentLogin login)
{
    /// <summary>Libraries seldom change during a sleep, so a brief wake skips the check. A branch starts for a waiting client.</summary>
    private static readonly TimeSpan CollationsAfterWake = TimeSpan.FromSeconds(10);

    /// <summary>The check logs in to every database, and all clients are reconnecting.</summary>
    private static readonly TimeSpan CollationsAfterPromotion = TimeSpan.FromSeconds(1);

    private readonly HeldSubscriptions _subscriptions = new(run.Pending.Hold.Record, login, run.Status, run.Logger);
    private readonly StandbyWatch _standbys = new(run.Files, run.Settings, login, run.Status, run.Logger);
    private Task _rebuilding = Task.CompletedTask;
    private Task _analyzing = Task.CompletedTask;
    private ImportRunner? _import;

    /// <summary>Runs the checks whose results the first ready status must include.</summary>
    public async Task CheckBeforeReadyAsync(CancellationToken stop)
    {
        if (!server.Start.IsResumed)
        {
            await _subscriptions.LookAsync(stop).ConfigureAwait(false);
        }

        await _standbys.LookAsync(stop).ConfigureAwait(false);
    }

    public void Start(ReplicasNeeds replicas, AgentLogin statusLogin)
    {
        var (options, status, logger, tasks) = (run.Options, run.Status, run.Logger, server.Background);
        _rebuilding = tasks.Start(new UnloggedIndexes(server.Start.IsResumed ? [] : server.Start.Unlogged, login, logger).RemakeAsync);
        if (options.Import.OrderFile is not null)
        {
            _import = new ImportRunner(new ImportHost(
                options, server.Postmaster.NewLogin(), run.Directory, run.Account, run.Settings.InForce, server.Process.Output,
                report => status.Import = report, logger));
        }

        // A branch does not copy the statistics pages of an upgrade that its parent went through.
        if (options is not { Branch: not null, Upgrade: null })
        {
            _analyzing = tasks.Start(new MissingStatistics(run.Pending.Upgrade, server.Postmaster.NewLogin(), logger).RunAsync);
        }

        tasks.Start(stop => run.Pending.Physical.AnswerAsync(statusLogin, stop));
        tasks.Start(replicas.RunAsync);
        tasks.Start(_subscriptions.WatchAsync);
        tasks.Start(_standbys.WatchAsync);
        if (_import is not null)
        {
            tasks.Start(_import.RunAsync);
        }

        tasks.Start(new CollationWatch(statusLogin, status, logger) { Delay = CollationDelay() }.RunAsync);
    }

    /// <summary>Why PostgreSQL may not sleep now; null if nothing here prevents it.</summary>
    public string? SleepObstacle()
    {
        if (!server.Writer.HasWriteQuorum)
        {
            return "storage has no write quorum";
        }

        if (_import is { IsBusy: true })
        {
            return "an import or export is under way";
        }

        if (!_analyzing.IsCompleted)
        {
            return "tables are being analyzed after an upgrade";
        }

        return _rebuilding.IsCompleted ? null : "unlogged indexes are being rebuilt";
    }

    private TimeSpan CollationDelay()
    {
        if (run.Options.Branch is not null || (server.Start.IsResumed && run.Status.CollationMismatches is not null))
        {
            return CollationsAfterWake;
        }

        return server.Volume.Promoted is null ? TimeSpan.Zero : CollationsAfterPromotion;
    }
}
